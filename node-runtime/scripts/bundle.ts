/**
 * Builds the published package in `node-runtime/dist`: the command, each library entry with its types, the
 * authentication node, the console, the native verifier, the sample input and the licenses of the bundled packages. `npm pack -w node-runtime` runs it
 * (prepack).
 */

import { copyFileSync, cpSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { builtConsole } from '../src/api/console-files.ts'
import { DALEK_FILE } from '../src/daemon/chain/verifier/libraries.ts'
import { withConsole } from '../src/operator/control-plane/bundled-worker.ts'
import { buildVerifier } from './build-verifier.ts'
import { bundleTypes } from './bundle-types.ts'
import { bundledComponents, type Component, licenceTexts, manifestsOf } from './components.ts'
import { packagedPage } from './package-readme.ts'

export const ROOT = join(import.meta.dirname, '../..')
const PACKAGE = join(ROOT, 'node-runtime')

const COMMON: BuildOptions = {
  absWorkingDir: ROOT,
  bundle: true,
  format: 'esm',
  target: 'node24',
  sourcemap: false,
  // Some packages name the authors of copied code only there.
  legalComments: 'eof',
  logLevel: 'warning',
  metafile: true,
}

/** Some bundled packages are CommonJS and call `require` for Node's own modules. An ES module has no `require`. */
const REQUIRE = `import { createRequire as __createRequire } from 'node:module'
const require = __createRequire(import.meta.url)
`

/** A bundle imports Node's modules at its start, also for code that runs late or never. See `http/node-http.ts` for what that costs. */
const httpOnDemand: Plugin = {
  name: 'http-on-demand',
  setup({ onResolve, onLoad }) {
    const namespace = 'on-demand'
    onResolve({ filter: /^node:http2?$/ }, ({ path }) => ({ path, namespace }))
    onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}')`,
    }))
  },
}

/** Library entries of the package (`exports` in its manifest): source → file in `dist`. */
const LIBRARIES = {
  'node-runtime/src/client/index.ts': 'client.js',
  'node-runtime/src/operator/application/index.ts': 'application.js',
} as const

/** Only the demo reads these. */
export const DEMO_FILES = ['trial/local-network/load/receivables.jsonl', 'trial/local-network/faulty-application.mjs']
export const LICENCES_FILE = 'THIRD-PARTY-LICENSES.txt'

/** Writes all of `dist` that is the same on every host. @returns the packages that are bundled in it */
export async function bundlePackage(dist: string): Promise<Component[]> {
  rmSync(dist, { recursive: true, force: true })
  mkdirSync(dist, { recursive: true })
  const program = await bundleProgram(dist)
  await build({
    ...COMMON,
    platform: 'node',
    entryPoints: ['node-runtime/src/cli/launch.ts'],
    outfile: join(dist, 'baton.js'),
    external: ['./main.js'],
  })
  const libraries = await Promise.all(
    Object.entries(LIBRARIES).map(([entry, file]) =>
      build({ ...COMMON, platform: 'node', entryPoints: [entry], outfile: join(dist, file), banner: { js: REQUIRE } }),
    ),
  )
  bundleTypes(Object.keys(LIBRARIES), join(dist, 'types'))
  const worker = await build({
    ...COMMON,
    platform: 'neutral',
    conditions: ['workerd', 'worker', 'browser'],
    mainFields: ['module', 'main'],
    external: ['cloudflare:*', 'node:*'],
    entryPoints: ['worker/src/packaged.ts'],
    outfile: join(dist, 'authentication-node.js'),
    plugins: [withConsole],
  })
  for (const file of DEMO_FILES) copyFileSync(join(PACKAGE, 'src', file), join(dist, basename(file)))
  const components = bundledComponents([...program, ...[worker, ...libraries].map(({ metafile }) => metafile!.inputs)])
  for (const { path, text } of manifestsOf(components)) {
    mkdirSync(dirname(join(dist, path)), { recursive: true })
    writeFileSync(join(dist, path), text)
  }
  return components
}

/** Puts the native verifier beside the bundled program, if cargo can build it, and says so. Returns its crates. */
export function addVerifier(folder: string): readonly Component[] {
  const built = buildVerifier()
  // The standard output of `npm pack` is the name of the package.
  if (typeof built === 'string') {
    console.error(
      `baton: no curve25519-dalek, because ${built}. Nodes verify signatures with libsodium, which is slower.`,
    )
    return []
  }
  copyFileSync(built.file, join(folder, DALEK_FILE))
  console.error(`baton: built curve25519-dalek for ${process.platform} on ${process.arch}`)
  return built.components
}

/** Writes `main.js` and the files that a node loads beside it. Returns the sources of each. */
async function bundleProgram(folder: string): Promise<Readonly<Record<string, unknown>>[]> {
  const [{ files, sources }, command, threads, ending] = await Promise.all([
    builtConsole(),
    bundleCommand(join(folder, 'main.js')),
    bundleThreads(folder),
    bundleThread('node-runtime/src/daemon/engines/exec/end-command.ts', join(folder, 'end-command.js'), []),
  ])
  writeFileSync(join(folder, 'console.json'), JSON.stringify(files))
  return [sources, ...[command, ...threads, ending].map(({ metafile }) => metafile!.inputs)]
}

/** The program for the nodes of the demo, in a folder outside the checkout. It finds libsodium through a link. */
async function bundleForDemo(folder: string): Promise<void> {
  await bundleProgram(folder)
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction')
}

export function bundleCommand(outfile: string): ReturnType<typeof build> {
  // They contain native code. Only `baton demo` needs the first two, which are large.
  const external = ['miniflare', 'esbuild', 'sodium-native']
  return bundleThread('node-runtime/src/cli/main.ts', outfile, external)
}

/** The other threads of a node, into the folder of the bundled command. */
export function bundleThreads(folder: string): Promise<Awaited<ReturnType<typeof build>>[]> {
  return Promise.all([
    bundleThread('node-runtime/src/daemon/chain/api-thread/main.ts', join(folder, 'api-thread.js'), []),
    bundleThread('node-runtime/src/daemon/chain/snapshots/copy-thread.ts', join(folder, 'copy-thread.js'), []),
    bundleThread('node-runtime/src/daemon/store/flush-thread.ts', join(folder, 'flush-thread.js'), []),
  ])
}

async function bundleThread(entry: string, outfile: string, external: string[]): ReturnType<typeof build> {
  const built = await build({
    ...COMMON,
    platform: 'node',
    entryPoints: [entry],
    outfile,
    external,
    banner: { js: REQUIRE },
    plugins: [httpOnDemand],
  })
  // V8 keeps the source in memory, with two bytes for each character if a single one needs them. esbuild escapes none in comments and regular expressions.
  const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  writeFileSync(outfile, readFileSync(outfile, 'utf8').replace(/[\u0080-\uffff]/g, escaped))
  return built
}

/** npm packs only files of the package's own folder, so these are copied there while it packs. */
export const COPIED = ['README.md', 'LICENSE', 'SECURITY.md', 'CHANGELOG.md', 'docs']

function copyManual(): void {
  for (const file of COPIED) cpSync(join(ROOT, file), join(PACKAGE, file), { recursive: true })
  for (const page of globSync(['*.md', 'docs/**/*.md'], { cwd: PACKAGE }))
    writeFileSync(join(PACKAGE, page), packagedPage(page, readFileSync(join(PACKAGE, page), 'utf8')))
}

if (import.meta.main) {
  if (process.argv[2] === '--clean')
    for (const file of COPIED) rmSync(join(PACKAGE, file), { recursive: true, force: true })
  else if (process.argv[2] === '--program') await bundleForDemo(process.argv[3]!)
  else {
    const dist = join(PACKAGE, 'dist')
    const components = [...(await bundlePackage(dist)), ...addVerifier(dist)]
    writeFileSync(join(dist, LICENCES_FILE), licenceTexts(components))
    copyManual()
  }
}
