/** The native verifier of a release: built by a pinned compiler, linked against the oldest glibc, and without a path of this host. */
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { type BuiltVerifier, buildVerifier, CRATE } from '../build-verifier.ts'
import { type Component, standardText } from '../components.ts'
import { type Architecture, imageLibraries, oldestGlibc, RUST_VERSION, rust } from './inputs.ts'
import { ReleaseError, run } from './run.ts'

export function releaseVerifier(arch: Architecture): BuiltVerifier {
  const [bin, sysroot] = [join(rust(), 'bin'), oldestGlibc(arch)]
  const targets = join(CRATE, 'target/for-releases')
  const own = Object.entries(process.env).filter(
    ([name]) => !/^(CARGO_(PROFILE|BUILD|TARGET|INCREMENTAL)|RUST)/.test(name),
  )
  const env = { ...Object.fromEntries(own), RUSTC: join(bin, 'rustc'), CARGO_TARGET_DIR: targets }
  const cargo = join(bin, 'cargo')
  run(cargo, ['fetch', '--locked'], { cwd: CRATE, env })

  // The file of this name in conda's package also asks for the static library of GCC.
  const unwinder = join(targets, `libgcc-${arch.name}`)
  rmSync(unwinder, { recursive: true, force: true })
  mkdirSync(unwinder, { recursive: true })
  symlinkSync(join(imageLibraries(arch), 'lib/libgcc_s.so.1'), join(unwinder, 'libgcc_s.so'))

  // Messages of panics name source files. Each registry and each mirror has a folder of its own.
  const sources = join(process.env.CARGO_HOME ?? join(homedir(), '.cargo'), 'registry/src')
  const flags = [
    ...readdirSync(sources).map((registry) => `--remap-path-prefix=${join(sources, registry)}=crates`),
    '-Clinker=rust-lld',
    '-Clinker-flavor=ld.lld',
    ...[`--sysroot=${sysroot}`, `-L${sysroot}/usr/lib64`, `-L${unwinder}`].map((option) => `-Clink-arg=${option}`),
  ]
  const built = buildVerifier(env, { cargo, flags, target: `${arch.machine}-unknown-linux-gnu` })
  if (typeof built === 'string') throw new ReleaseError(`the verifier for ${arch.name} was not built: ${built}`)
  if (readFileSync(built.file).includes(sources)) throw new ReleaseError(`${built.file} names the folder ${sources}`)
  return { ...built, components: [...built.components, STANDARD_LIBRARY] }
}

/** The licenses of all that Rust's standard library contains. */
export const RUST_NOTICES = 'dist/RUST-LICENSES.html'

const STANDARD_LIBRARY: Component = {
  name: 'rust-std',
  version: RUST_VERSION,
  purl: `pkg:generic/rust-std@${RUST_VERSION}`,
  cpe: `cpe:2.3:a:rust-lang:rust:${RUST_VERSION}:*:*:*:*:*:*:*`,
  license: 'MIT OR Apache-2.0',
  text: `${standardText('MIT', 'The Rust Project Contributors')}\n\nFor the code of others in it, see ${RUST_NOTICES}.`,
}
