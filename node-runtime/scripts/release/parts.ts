/** What a release consists of. Paths begin at the folder of the installation, such as /usr/lib/baton. */
import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import manifest from '../../package.json' with { type: 'json' }
import { DALEK_FILE } from '../../src/daemon/chain/verifier/libraries.ts'
import { bundlePackage, COPIED, DEMO_FILES, LICENCES_FILE, ROOT } from '../bundle.ts'
import {
  type Component,
  licenceFiles,
  licenceTexts,
  manifestsOf,
  npmComponent,
  npmPurl,
  sha256Of,
  standardText,
} from '../components.ts'
import { packagedPage } from '../package-readme.ts'
import { type Build, below, type Entry, filesIn } from './files.ts'
import { inlinedInMiniflare, inlinedInNode } from './inlined.ts'
import * as inputs from './inputs.ts'
import { checkLibc } from './libc.ts'
import { run } from './run.ts'
import { sbom } from './sbom.ts'
import { RUST_NOTICES, releaseVerifier } from './verifier.ts'

export interface Part {
  readonly files: readonly Entry[]
  readonly components: readonly Component[]
}

/** The same on every processor. */
export interface Bundled extends Part {
  readonly demo: readonly Entry[]
}

/** `baton-control-plane` adds to `baton`. */
export type Parts = Readonly<Record<'baton' | 'baton-control-plane', Part>>

export const INSTALLED = 'usr/lib/baton'
export const NODE = 'libexec/node'
export const COMMAND = 'dist/baton.js'

/** miniflare needs these only for types, and for a binding to images that Baton does not use. sharp would bring libvips, under the LGPL. */
const UNUSED_PACKAGES = /^(sharp|@types\/.*|@cloudflare\/workers-types)$/
/** Also the second copy of workerd, and a web page of miniflare that Baton never turns on. */
const UNUSED_FILES = /^(node_modules|bin|docs|prebuilds|dist\/local-explorer-ui)\/|\.(map|d\.[cm]?ts|md)$/

export async function bundled({ work }: Build): Promise<Bundled> {
  const dist = join(work, 'dist')
  const components = await bundlePackage(dist)
  const all = below('dist', filesIn(dist)).map((entry) => ({ ...entry, isProgram: entry.path === COMMAND }))
  const isDemo = ({ path }: Entry) => DEMO_FILES.some((file) => path === `dist/${basename(file)}`)
  return { files: [...all.filter((entry) => !isDemo(entry)), ...trackedFiles()], demo: all.filter(isDemo), components }
}

/** As `npm pack` makes it on amd64. */
export function npmPart(program: Bundled): Part {
  const { files, components } = withVerifier(program, inputs.ARCHITECTURES.amd64)
  return {
    files: [...files, ...program.demo, { path: `dist/${LICENCES_FILE}`, text: licenceTexts(components) }],
    components,
  }
}

/** The same package without miniflare, which would bring workerd to a host that only runs a node. */
export function forHosts({ files, components }: Part): Part {
  const { miniflare: _, ...optionalDependencies } = manifest.optionalDependencies
  const own = { path: 'package.json', text: `${JSON.stringify({ ...manifest, optionalDependencies }, null, 2)}\n` }
  return { files: files.map((file) => (file.path === own.path ? own : file)), components }
}

export function partsFor(arch: inputs.Architecture, program: Bundled, build: Build): Parts {
  const baton = together([withVerifier(program, arch), nodeRuntime(arch), sodium(arch), koffi(arch)])
  const controlPlane = together([{ files: program.demo, components: [] }, miniflare(arch)])
  return {
    baton: withNotices('baton', baton, build),
    'baton-control-plane': withNotices('baton-control-plane', controlPlane, build),
  }
}

export function together(parts: readonly Part[]): Part {
  return { files: parts.flatMap(({ files }) => files), components: parts.flatMap(({ components }) => components) }
}

export function withNotices(name: string, { files, components }: Part, build: Build, folder = 'legal'): Part {
  const notices = [
    { path: `${folder}/${name}.licenses.txt`, text: licenceTexts(components) },
    { path: `${folder}/${name}.cdx.json`, text: sbom(name, components, build) },
  ]
  return { files: [...files, ...notices], components }
}

/** At their fixed place, from the root, with the command in PATH. It needs neither a shell nor `env`. */
export function installed(files: readonly Entry[]): Entry[] {
  return files.flatMap((entry) => {
    const path = join(INSTALLED, entry.path)
    if (entry.path !== COMMAND || !('from' in entry)) return { ...entry, path }
    const text = readFileSync(entry.from, 'utf8').replace(/^#!.*/, `#!/${INSTALLED}/${NODE}`)
    return [
      { path, text, isProgram: true },
      { path: 'usr/bin/baton', link: relative('usr/bin', path) },
    ]
  })
}

/** The manual, samples and manifest. git lists them, so that nothing is packed that only lies in their folders. */
function trackedFiles(): Entry[] {
  const own = ['package.json', ...manifest.files.filter((name) => name !== 'dist' && !COPIED.includes(name))]
  const names = [...COPIED, ...own.map((name) => `node-runtime/${name}`)]
  const lines = run('git', ['ls-files', '--stage', '-z', '--', ...names], { cwd: ROOT })
    .split('\0')
    .slice(0, -1)
  const files = lines.map((line) => {
    const tracked = line.slice(line.indexOf('\t') + 1)
    const [path, from] = [tracked.replace(/^node-runtime\//, ''), join(ROOT, tracked)]
    const content = path.endsWith('.md') ? { text: packagedPage(path, readFileSync(from, 'utf8')) } : { from }
    return { path, isProgram: line.startsWith('100755'), ...content }
  })
  return files
}

function withVerifier(program: Part, arch: inputs.Architecture): Part {
  const { file, components } = releaseVerifier(arch)
  const notices = { path: RUST_NOTICES, from: join(inputs.rust(), 'share/doc/rust/COPYRIGHT-library.html') }
  return together([program, { files: [native(`dist/${DALEK_FILE}`, file), notices], components }])
}

function native(path: string, from: string): Entry {
  checkLibc(path, readFileSync(from))
  return { path, from, isProgram: true }
}

function nodeRuntime(arch: inputs.Architecture): Part {
  const [folder, version] = [inputs.node(arch), inputs.NODE_VERSION]
  const names = { purl: `pkg:generic/node@${version}`, cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*` }
  const content = { sha256: sha256Of(join(folder, 'bin/node')), contains: inlinedInNode() }
  // Node's own file lacks this license.
  const libffi = `---- libffi ----\n\n${standardText('MIT', 'Anthony Green, Red Hat, Inc and others')}`
  return {
    files: [native(NODE, join(folder, 'bin/node'))],
    components: [
      { name: 'node', version, ...names, ...content, license: 'MIT', text: `${licenceFiles(folder)}\n\n${libffi}` },
    ],
  }
}

/** It needs glibc 2.33. A node runs without it, so it is exempt from `checkLibc`. */
function sodium({ ofNode }: inputs.Architecture): Part {
  const path = `node_modules/sodium-native/prebuilds/linux-${ofNode}/sodium-native.node`
  const version = /\0(1\.\d+\.\d+)\0/.exec(readFileSync(join(ROOT, path), 'latin1'))![1]!
  const libsodium = {
    name: 'libsodium',
    version,
    purl: `pkg:generic/libsodium@${version}`,
    license: 'ISC',
    text: standardText('ISC', 'Frank Denis'),
  }
  return together([
    ...withDependencies('sodium-native'),
    { files: [{ path, from: join(ROOT, path) }], components: [libsodium] },
  ])
}

function koffi({ ofNode }: inputs.Architecture): Part {
  const name = `@koromix/koffi-linux-${ofNode}`
  const [folder, to, addon] = [inputs.lockedPackage(name), `node_modules/${name}`, `linux_${ofNode}/koffi.node`]
  const { files, components } = together(withDependencies('koffi'))
  const scripts = ['package.json', 'index.js'].map((file) => ({ path: `${to}/${file}`, from: join(folder, file) }))
  // The rest of the package is the source of the addon.
  const loader = files.filter(({ path }) => /\.(cjs|json|txt)$/.test(path))
  // The package of the addon has no license file of its own.
  const ofAddon = { ...components[0]!, name, purl: npmPurl(name, components[0]!.version) }
  return {
    files: [...loader, ...scripts, native(`${to}/${addon}`, join(folder, addon))],
    components: [...components, ofAddon],
  }
}

function miniflare(arch: inputs.Architecture): Part {
  const [folder, to] = [inputs.lockedPackage(arch.workerd), `node_modules/${arch.workerd}`]
  const workerd = [
    { path: `${to}/package.json`, from: join(folder, 'package.json') },
    native(`${to}/bin/workerd`, join(folder, 'bin/workerd')),
  ]
  const inlined = inlinedInMiniflare()
  return together([
    ...withDependencies('miniflare'),
    { files: workerd, components: [npmComponent(folder)] },
    { files: below('node_modules/miniflare', manifestsOf(inlined)), components: inlined },
  ])
}

/** An installed npm package and all that it must have, at the same places below `node_modules`. */
function withDependencies(name: string, user = ROOT, seen = new Set<string>()): Part[] {
  const folder = join(user, 'node_modules', name)
  if (!existsSync(folder) && user !== ROOT) return withDependencies(name, dirname(user), seen)
  if (seen.has(folder)) return []
  seen.add(folder)
  const { dependencies = {} } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
    dependencies?: object
  }
  const files = filesIn(folder).filter(({ path }) => !UNUSED_FILES.test(path))
  return [
    { files: below(relative(ROOT, folder), files), components: [npmComponent(folder)] },
    ...Object.keys(dependencies)
      .filter((one) => !UNUSED_PACKAGES.test(one))
      .flatMap((one) => withDependencies(one, folder, seen)),
  ]
}
