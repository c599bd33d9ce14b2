/** The outside programs of a release build. */
import { type SpawnSyncOptions, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

/** The person who builds must act, and needs no stack. */
export class ReleaseError extends Error {}

/** How to get each. */
const TOOLS = {
  git: 'apt install git',
  tar: 'apt install tar',
  cc: 'apt install gcc libc6-dev',
  npm: 'install Node.js',
  micromamba: 'install it as the manual of mamba says; it fetches the pinned JDK and C libraries',
  go: 'install Go 1.27 or later; it builds nfpm, which writes deb and rpm',
  rustup: 'install it as the manual of Rust says; it fetches the pinned compiler of the verifier',
  mvn: 'install Maven 3.10 or later; it fetches what the Java library is compiled against',
  'ssh-keygen': 'apt install openssh-client',
} as const

export type Tool = keyof typeof TOOLS

const RUN_MS_MAX = 20 * 60_000
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024

/** @throws ReleaseError that names all missing ones */
export function needTools(tools: readonly Tool[]): void {
  const folders = (process.env.PATH ?? '').split(delimiter)
  const missing = tools.filter((tool) => !folders.some((folder) => existsSync(join(folder, tool))))
  if (missing.length > 0) throw new ReleaseError(missing.map((tool) => `${tool} is missing: ${TOOLS[tool]}`).join('\n'))
}

/** @returns its standard output @throws ReleaseError */
export function run(program: string, args: readonly string[], options: SpawnSyncOptions = {}): string {
  const limits = { timeout: RUN_MS_MAX, maxBuffer: OUTPUT_BYTES_MAX }
  const { error, status, signal, stdout, stderr } = spawnSync(program, args, {
    ...limits,
    ...options,
    encoding: 'utf8',
  })
  if (status === 0) return stdout
  const why = error?.message ?? signal ?? `status ${status}`
  throw new ReleaseError(`${program} ${args.join(' ')} has failed (${why}):\n${stderr?.trim() || stdout?.trim() || ''}`)
}
