/** Builds a release as a maintainer does, and runs the programs that read one. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

export const ROOT = join(import.meta.dirname, '../../..')
export const RELEASE_SCRIPT = 'node-runtime/scripts/release/main.ts'
/** The first build also fetches its inputs, and compiles nfpm. */
export const BUILD_MS_MAX = 12 * 60_000

export interface Ran {
  readonly status: number | null
  readonly stdout: string
  /** Both outputs. */
  readonly said: string
}

export interface Where {
  readonly cwd?: string
  readonly env?: NodeJS.ProcessEnv
  readonly input?: string
}

export function attempt([program, ...args]: readonly string[], where: Where = {}): Ran {
  const limits = { timeout: BUILD_MS_MAX, maxBuffer: 256 * 1024 * 1024 }
  const { status, stdout, stderr, error } = spawnSync(program!, args, { ...limits, ...where, encoding: 'utf8' })
  if (error !== undefined) throw error
  return { status, stdout, said: stdout + stderr }
}

/** @returns the standard output @throws Error when the command fails */
export function done(command: readonly string[], where: Where = {}): string {
  const { status, stdout, said } = attempt(command, where)
  if (status !== 0) throw new Error(`${command.join(' ')}: status ${status}\n${said}`)
  return stdout
}

/** From this checkout as it is. */
export function buildRelease(out: string, ...options: string[]): void {
  done([process.execPath, RELEASE_SCRIPT, '--dirty', '--unchecked', '--quick', '--out', out, ...options], { cwd: ROOT })
}
