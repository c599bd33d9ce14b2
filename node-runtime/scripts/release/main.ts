/** `npm run release`: builds every form of a release from this checkout (PKG5). README.md describes it. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { messageOf } from '@baton/shared/base/errors'
import { VERSION } from '../../src/platform/program/version.ts'
import { ROOT } from '../bundle.ts'
import { writeClientPackage } from '../client-package.ts'
import { sha256Of } from '../components.ts'
import { stemOf, writeArchive, writeNpmPackage } from './archives.ts'
import { type Build, filesIn } from './files.ts'
import { writeImages } from './images.ts'
import { ARCHITECTURES, type Architecture, NODE_VERSION, needsRustup } from './inputs.ts'
import { writeJavaLibrary } from './java.ts'
import { type Bundled, bundled, forHosts, npmPart, type Parts, partsFor, together } from './parts.ts'
import { needTools, ReleaseError, run } from './run.ts'
import { sbom } from './sbom.ts'
import { writeSystemPackage } from './system-packages.ts'

const FORMS = ['archive', 'deb', 'rpm', 'image', 'npm', 'java'] as const
type Form = (typeof FORMS)[number]

const USAGE = `Usage: npm run release -- [OPTIONS]

  --key FILE     sign SHA256SUMS with this key of ssh-keygen
  --out FOLDER   a new or empty folder (default: dist/release)
  --only FORMS   some of ${FORMS}
  --arch NAMES   some of ${Object.keys(ARCHITECTURES)}
  --quick        compress quickly, which gives other bytes
  --dirty        also build with changes that are not committed
  --unchecked    also build a tree that has not passed .ci/full; the files then say so`

const UNCHECKED =
  'These files were built with --unchecked: nothing shows that their code has passed its checks (.ci/full).\n'

const OPTIONS = {
  key: { type: 'string' },
  out: { type: 'string' },
  only: { type: 'string' },
  arch: { type: 'string' },
  quick: { type: 'boolean' },
  dirty: { type: 'boolean' },
  unchecked: { type: 'boolean' },
  help: { type: 'boolean' },
} as const

async function release(): Promise<void> {
  const options = readOptions()
  if (options.help) return console.log(USAGE)
  const forms = chosen('--only', options.only, FORMS)
  const architectures = chosen('--arch', options.arch, ['amd64', 'arm64'] as const).map((name) => ARCHITECTURES[name])
  // npm runs a script in the root of the checkout, and says where it was called.
  const given = (path: string) => resolve(process.env.INIT_CWD ?? '.', path)
  const out = options.out === undefined ? join(ROOT, 'dist/release') : given(options.out)
  const key = options.key === undefined ? null : given(options.key)
  checkHost(forms, key)
  if (existsSync(out) && (!statSync(out).isDirectory() || readdirSync(out).length > 0))
    throw new ReleaseError(`${out} is not an empty folder: remove it, or name another one with --out`)
  const source = readCommit(options.dirty === true)
  const checks = options.unchecked ? UNCHECKED : checkGreen()
  const commit = options.unchecked ? `${source.commit}-unchecked` : source.commit

  // Inside the folder, which may be a volume. The files appear only when all are whole.
  mkdirSync(out, { recursive: true })
  const work = mkdtempSync(join(out, 'unfinished-'))
  process.once('exit', () => rmSync(work, { recursive: true, force: true }))
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
  const build: Build = {
    version: VERSION,
    ...source,
    commit,
    level: options.quick ? 1 : 6,
    out: join(work, 'out'),
    work,
  }
  mkdirSync(build.out)
  writeFileSync(join(build.out, options.unchecked ? 'UNCHECKED.txt' : 'CHECKS.txt'), checks)

  console.error(`bundling Baton ${VERSION}, commit ${build.commit}`)
  const program = await bundled(build)
  if (forms.includes('npm')) {
    await writeNpmPackage('node', npmPart(program), build)
    await writeNpmPackage('host', forHosts(npmPart({ ...program, demo: [] })), build)
    const client = join(work, 'client')
    const components = await writeClientPackage(client)
    await writeNpmPackage('client', { components, files: filesIn(client) }, build)
  }
  if (forms.includes('java')) writeJavaLibrary(program, build)
  if (forms.some((form) => form !== 'npm' && form !== 'java'))
    for (const arch of architectures) await writeForms(forms, arch, program, build)
  const sums = writeChecksums(build.out)
  if (key !== null)
    run('ssh-keygen', ['-q', '-Y', 'sign', '-n', 'baton-release', '-f', key, sums], { stdio: 'inherit' })

  for (const file of readdirSync(build.out).sort()) {
    renameSync(join(build.out, file), join(out, file))
    console.log(join(out, file))
  }
  if (options.unchecked) console.error('the files are UNCHECKED: a release for others needs a green .ci/full')
  else console.error(checks.trimEnd())
  if (key === null) console.error('SHA256SUMS is NOT signed: a release for others needs --key')
}

async function writeForms(forms: readonly Form[], arch: Architecture, program: Bundled, build: Build): Promise<void> {
  console.error(`building for ${arch.name}`)
  const parts = partsFor(arch, program, build)
  if (forms.includes('image')) await writeImages(parts, arch, build)
  for (const name of Object.keys(parts) as (keyof Parts)[]) {
    const whole = name === 'baton' ? parts.baton : together(Object.values(parts))
    if (forms.includes('archive')) await writeArchive(name, whole, arch, build)
    for (const format of ['deb', 'rpm'] as const)
      if (forms.includes(format)) writeSystemPackage(format, name, parts[name], arch, build)
    writeFileSync(join(build.out, `${stemOf(name, arch, build)}.cdx.json`), sbom(name, whole.components, build))
  }
}

function readOptions() {
  try {
    return parseArgs({ options: OPTIONS }).values
  } catch (error) {
    throw new ReleaseError(`${messageOf(error)}\n\n${USAGE}`)
  }
}

function chosen<Name extends string>(option: string, list: string | undefined, all: readonly Name[]): readonly Name[] {
  const names = list?.split(',') ?? all
  const unknown = names.find((name) => !all.includes(name as Name))
  if (unknown !== undefined) throw new ReleaseError(`${option} has no "${unknown}": give some of ${all}`)
  return all.filter((name) => names.includes(name))
}

/** Before any work, so that nobody waits minutes for these errors. */
function checkHost(forms: readonly Form[], key: string | null): void {
  if (process.platform !== 'linux' || process.arch !== 'x64')
    throw new ReleaseError('a release is built on Linux on amd64. `npm pack -w node-runtime` works everywhere')
  // Its zlib and its certificate authorities shape the result.
  if (process.versions.node !== NODE_VERSION)
    throw new ReleaseError(
      `this is Node ${process.versions.node}: \`npm run release\` takes the pinned ${NODE_VERSION}`,
    )
  const packages = forms.includes('deb') || forms.includes('rpm')
  needTools([
    'git',
    'tar',
    'cc',
    'npm',
    'micromamba',
    ...(packages ? ['go' as const] : []),
    ...(forms.some((form) => form !== 'java') && needsRustup() ? ['rustup' as const] : []),
    ...(forms.includes('java') ? ['mvn' as const] : []),
    ...(key === null ? [] : ['ssh-keygen' as const]),
  ])
  if (key !== null) run('ssh-keygen', ['-l', '-f', key])
}

function readCommit(mayBeDirty: boolean): Pick<Build, 'commit' | 'time'> {
  const git = (...args: string[]) => run('git', args, { cwd: ROOT }).trimEnd()
  const [commit, time] = git('log', '-1', '--no-show-signature', '--format=%H %ct').split(' ') as [string, string]
  // A file that git does not track is never packed, so it may be the key or an earlier result.
  const changes = git('status', '--porcelain', '--untracked-files=no')
  if (changes !== '' && !mayBeDirty)
    throw new ReleaseError(`the checkout differs from its commit. Commit the changes, or give --dirty:\n${changes}`)
  return { commit: changes === '' ? commit : `${commit}-dirty`, time: Number(time) }
}

/** @returns which results are from which commit */
function checkGreen(): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, ['test/checks/main.ts', 'full', '--status'], {
    cwd: ROOT,
    encoding: 'utf8',
  })
  if (status === 0) return stdout
  const remedy =
    'Run .ci/full, fix what has failed or is flaky, and commit .ci/results.jsonl. Or give --unchecked, which the files then say'
  throw new ReleaseError(`this tree has not passed its checks. ${remedy}:\n${`${stdout}${stderr}`.trimEnd()}`)
}

/** @returns the file, as `sha256sum` writes it */
function writeChecksums(folder: string): string {
  const lines = readdirSync(folder)
    .sort()
    .map((file) => `${sha256Of(join(folder, file))}  ${file}\n`)
  writeFileSync(join(folder, 'SHA256SUMS'), lines.join(''))
  return join(folder, 'SHA256SUMS')
}

try {
  await release()
} catch (error) {
  if (!(error instanceof ReleaseError)) throw error
  console.error(`no release: ${error.message}`)
  process.exitCode = 1
}
