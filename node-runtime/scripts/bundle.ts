/**
 * Builds the published package in `node-runtime/dist`: the command, each library entry with its types, the
 * authentication node, the console, the native verifier, the sample input and the licenses of the bundled packages. `npm pack -w node-runtime` runs it
 * (prepack).
 */

import {
  copyFileSync,
  cpSync,
  globSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { build, type Metafile, type Plugin } from 'esbuild'
import { type BuiltConsole, builtConsole } from '../src/api/console-files.ts'
import { DALEK_FILE } from '../src/daemon/chain/verifier/libraries.ts'
import { buildVerifier } from './build-verifier.ts'
import { bundleTypes } from './bundle-types.ts'
import { bundledComponents, type Component, licenceTexts, manifestsOf } from './components.ts'
import { LIBRARY_ENTRIES, writeLibraryBundles } from './library-bundles.ts'
import { packagedPage } from './package-readme.ts'
import { COMMON, withoutZodLocales, writeSplitBundles, writeWholeBundles } from './program-bundles.ts'

export const ROOT = join(import.meta.dirname, '../..')
const PACKAGE = join(ROOT, 'node-runtime')

/** Only the demo reads these. */
export const DEMO_FILES = ['trial/local-network/faulty-application.mjs']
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
  const libraries = await writeLibraryBundles(dist)
  bundleTypes(LIBRARY_ENTRIES, join(dist, 'types'))
  const components = bundledComponents([...program, ...libraries])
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

/** Writes `main.js` and the files that it loads beside it. Returns the sources of each. */
export async function bundleProgram(folder: string, sourcemap = false): Promise<Readonly<Record<string, unknown>>[]> {
  const pages = builtConsole()
  const [{ files, sources }, ...bundles] = await Promise.all([
    pages,
    bundleWorker(folder, pages),
    writeWholeBundles(folder, sourcemap),
    writeSplitBundles(folder, sourcemap),
  ])
  writeFileSync(join(folder, 'console.json'), JSON.stringify(files))
  for (const file of DEMO_FILES) copyFileSync(join(PACKAGE, 'src', file), join(folder, basename(file)))
  return [sources, ...bundles.map(({ inputs }) => inputs)]
}

async function bundleWorker(folder: string, pages: Promise<BuiltConsole>): Promise<Metafile> {
  // The alias in wrangler.toml does the same.
  const withConsole: Plugin = {
    name: 'with-console',
    setup({ onLoad }) {
      onLoad({ filter: /no-console-files\.ts$/ }, async () => ({
        loader: 'json',
        contents: JSON.stringify({ files: (await pages).files }),
      }))
    },
  }
  const { metafile } = await build({
    ...COMMON,
    platform: 'neutral',
    conditions: ['workerd', 'worker', 'browser'],
    mainFields: ['module', 'main'],
    external: ['cloudflare:*', 'node:*'],
    entryPoints: ['worker/src/packaged.ts'],
    outfile: join(folder, 'authentication-node.js'),
    plugins: [withConsole, withoutZodLocales],
  })
  return metafile!
}

/** For `checkout-build.ts`: the program with source maps, in the layout of the package. */
async function bundleCheckout(folder: string): Promise<void> {
  await bundleProgram(join(folder, 'dist'), true)
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  symlinkSync(relative(realpathSync(folder), join(PACKAGE, 'monitoring')), join(folder, 'monitoring'))
}

/** npm packs only files of the package's own folder, so these are copied there while it packs. */
export const COPIED = [
  'README.md',
  'LICENSE',
  'SECURITY.md',
  'CHANGELOG.md',
  'docs',
  'shared/AUDITING.md',
  'shared/RULES.md',
  'shared/formats',
]

function copyManual(): void {
  for (const file of COPIED) cpSync(join(ROOT, file), join(PACKAGE, file), { recursive: true })
  for (const page of globSync(['*.md', '{docs,shared}/**/*.md'], { cwd: PACKAGE }))
    writeFileSync(join(PACKAGE, page), packagedPage(page, readFileSync(join(PACKAGE, page), 'utf8')))
}

if (import.meta.main) {
  if (process.argv[2] === '--clean')
    for (const file of COPIED) rmSync(join(PACKAGE, file.split('/')[0]!), { recursive: true, force: true })
  else if (process.argv[2] === '--checkout') await bundleCheckout(process.argv[3]!)
  else {
    const dist = join(PACKAGE, 'dist')
    const components = [...(await bundlePackage(dist)), ...addVerifier(dist)]
    writeFileSync(join(dist, LICENCES_FILE), licenceTexts(components))
    copyManual()
  }
}
