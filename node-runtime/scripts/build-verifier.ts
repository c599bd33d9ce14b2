/** Builds `node-runtime/verifier` for this host with cargo. Nothing depends on success: without the result, nodes verify with libsodium. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

export interface BuiltVerifier {
  /** The shared library. Node loads it only under a name that ends in `.node`. */
  readonly file: string
  /** The license texts of the crates. */
  readonly licences: string
}

/** A line of cargo's output. */
interface Artifact {
  readonly reason: string
  readonly manifest_path: string
  readonly filenames: readonly string[]
}

const CRATE = join(import.meta.dirname, '../verifier')
const BUILD_MS_MAX = 300_000

/**
 * They replace the user's flags, because `target-cpu=native` would end a node on an older processor. Node provides its functions only when it loads the
 * library, and the linker of macOS must be told so.
 */
const FLAGS = process.platform === 'darwin' ? ['-Clink-arg=-undefined', '-Clink-arg=dynamic_lookup'] : []

/** @returns why it could not be built, if so */
export function buildVerifier(env = process.env): BuiltVerifier | string {
  const { error, status, stdout, stderr } = spawnSync(
    'cargo',
    ['build', '--release', '--locked', '--color=never', '--message-format=json-render-diagnostics'],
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
        CARGO_ENCODED_RUSTFLAGS: FLAGS.join('\x1f'),
      },
    },
  )
  const code = (error as NodeJS.ErrnoException | undefined)?.code
  if (code === 'ENOENT') return 'cargo is not installed'
  if (code === 'ETIMEDOUT') return `cargo did not end within ${BUILD_MS_MAX / 1_000} s`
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
  return { file, licences: [...crates].sort().map(licenceOf).join('\n') }
}

function licenceOf(folder: string): string {
  const files = readdirSync(folder).filter((entry) => /^licen[cs]e/i.test(entry))
  // Where a crate offers a choice, the shorter one.
  const chosen = files.includes('LICENSE-MIT') ? ['LICENSE-MIT'] : files
  const texts = chosen.map((file) => `\n${readFileSync(join(folder, file), 'utf8').trim()}\n`)
  return `==== ${basename(folder)} (crate) ====\n${texts.join('')}`
}
