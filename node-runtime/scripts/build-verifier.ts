/** Builds `node-runtime/verifier` for this host with cargo. Nothing depends on success: without the result, nodes verify with libsodium. */
import { spawnSync } from 'node:child_process'
import { dirname, join } from 'node:path'
import { type Component, crateComponent } from './components.ts'

export interface BuiltVerifier {
  /** The shared library. Node loads it only under a name that ends in `.node`. */
  readonly file: string
  readonly components: readonly Component[]
}

/** A release builds with a compiler of its own, also for another processor. */
interface Toolchain {
  readonly cargo: string
  readonly flags: readonly string[]
  readonly target?: string
}

/** A line of cargo's output. */
interface Artifact {
  readonly reason: string
  readonly manifest_path: string
  readonly filenames: readonly string[]
}

export const CRATE = join(import.meta.dirname, '../verifier')
const BUILD_MS_MAX = 300_000

/**
 * They replace the user's flags, because `target-cpu=native` would end a node on an older processor. Node provides its functions only when it loads the
 * library, and the linker of macOS must be told so.
 */
const FLAGS = process.platform === 'darwin' ? ['-Clink-arg=-undefined', '-Clink-arg=dynamic_lookup'] : []

/** @returns why it could not be built, if so */
export function buildVerifier(
  env = process.env,
  { cargo, flags, target }: Toolchain = { cargo: 'cargo', flags: FLAGS },
): BuiltVerifier | string {
  const { error, status, stdout, stderr } = spawnSync(
    cargo,
    [
      'build',
      '--release',
      '--locked',
      '--color=never',
      '--message-format=json-render-diagnostics',
      ...(target === undefined ? [] : ['--target', target]),
    ],
    {
      cwd: CRATE,
      encoding: 'utf8',
      timeout: BUILD_MS_MAX,
      killSignal: 'SIGKILL',
      env: {
        // A registry that is out of reach costs half a minute at most, and a missing toolchain is not downloaded.
        CARGO_HTTP_TIMEOUT: '10',
        CARGO_NET_RETRY: '1',
        RUSTUP_AUTO_INSTALL: '0',
        ...env,
        CARGO_ENCODED_RUSTFLAGS: flags.join('\x1f'),
      },
    },
  )
  const code = (error as NodeJS.ErrnoException | undefined)?.code
  if (code === 'ENOENT') return 'cargo is not installed'
  if (code === 'ETIMEDOUT') return `cargo did not end within ${BUILD_MS_MAX / 1_000} s`
  const needed = status === 0 ? undefined : /baton-verifier\S* requires rustc (\S+)/.exec(stderr)?.[1]
  if (needed !== undefined) return `the installed Rust is older than ${needed}`
  if (status !== 0) return `cargo failed (${error?.message ?? /^error.*/m.exec(stderr)?.[0] ?? `status ${status}`})`
  const artifacts = stdout
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line) as Artifact)
    .filter(({ reason }) => reason === 'compiler-artifact')
  // The crate itself is built last.
  const own = artifacts.pop()
  const file = own?.filenames.find((name) => /\.(so|dylib)$/.test(name))
  if (file === undefined) return 'cargo made no shared library'
  const crates = new Set(artifacts.map(({ manifest_path }) => dirname(manifest_path)))
  return { file, components: [...crates].map(crateComponent) }
}
