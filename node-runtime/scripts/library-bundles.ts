/** The JavaScript files behind the `exports` of the package. Users may bundle them again. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild'
import { COMMON, EXTERNAL, onlyUndiciPools, REQUIRE, withoutZodLocales } from './program-bundles.ts'

const SOURCES = join(import.meta.dirname, '../src')
export const CLIENT_ENTRY = 'node-runtime/src/client/index.ts'
const APPLICATION_ENTRY = 'node-runtime/src/operator/application/index.ts'
const TESTING_ENTRY = 'node-runtime/src/trial/testing/index.ts'
export const LIBRARY_ENTRIES = [CLIENT_ENTRY, APPLICATION_ENTRY, TESTING_ENTRY]

/** With jsdom, these globals are those of its window, and the bytes that Node makes are no instances of them. */
const OWN_BYTES = 'const Uint8Array = Object.getPrototypeOf(Buffer), ArrayBuffer = Buffer.alloc(0).buffer.constructor;'

/** API33: what needs Node → the file in `client/web` that takes its place. Any other use of Node fails the build. */
const WITHOUT_NODE: Readonly<Record<string, string>> = {
  'transport.ts': 'transport.ts',
  'key-files.ts': 'key-files.ts',
  'hash-node': 'hash.ts',
  'hash-node.ts': 'hash.ts',
  'node:zlib': 'zlib.ts',
}

const withoutNode: Plugin = {
  name: 'without-node',
  setup({ onResolve }) {
    onResolve({ filter: new RegExp(`(^|/)(${Object.keys(WITHOUT_NODE).join('|')})$`) }, ({ path }) => ({
      path: join(SOURCES, 'client/web', WITHOUT_NODE[path.split('/').at(-1)!]!),
    }))
  },
}

/** Imports a source as another file of the package. */
function beside(source: string, file: string): Plugin {
  return {
    name: 'beside',
    setup({ onResolve }) {
      onResolve({ filter: new RegExp(`${source.split('/').at(-1)}$`) }, ({ path, resolveDir }) =>
        relative(SOURCES, join(resolveDir, path)) === source ? { path: `./${file}`, external: true } : undefined,
      )
    },
  }
}

/** Also the sources that do not import the client get its `BatonError`. */
const errorOfClient: Plugin = {
  name: 'error-of-client',
  setup({ onLoad }) {
    onLoad({ filter: /base\/errors\.ts$/ }, ({ path, suffix }) => {
      const contents = `export * from ${JSON.stringify(`${path}?own`)}; export { BatonError } from './client/index.ts'`
      return suffix === '' ? { contents, resolveDir: SOURCES } : undefined
    })
  },
}

async function write(
  entry: string,
  outfile: string,
  { plugins = [], ...options }: BuildOptions,
): Promise<Metafile['inputs']> {
  const all = [withoutZodLocales, onlyUndiciPools, ...plugins]
  return (await build({ ...COMMON, platform: 'node', entryPoints: [entry], outfile, ...options, plugins: all }))
    .metafile!.inputs
}

/** Jest runs CommonJS in a sandbox that cannot load an ES module. The loader of Node, outside that sandbox, can. */
function writeForJest(folder: string, name: string): void {
  const loader =
    "require('node:vm').runInThisContext('process').getBuiltinModule('node:module').createRequire(__filename)"
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, `${name}.cjs`), `module.exports = ${loader}('./${name}.js')\n`)
}

/** @returns the sources of each file */
export function writeClientBundles(folder: string) {
  writeForJest(folder, 'client')
  return Promise.all([
    // A CommonJS bundle has no `import.meta`, and undici requires only Node's own modules.
    write(CLIENT_ENTRY, join(folder, 'client.js'), {
      banner: { js: `const require = process.getBuiltinModule;${OWN_BYTES}` },
    }),
    write(CLIENT_ENTRY, join(folder, 'client-web.js'), {
      platform: 'browser',
      target: 'es2023',
      plugins: [withoutNode],
    }),
  ])
}

export async function writeLibraryBundles(folder: string) {
  const banner = { js: `${REQUIRE}\n${OWN_BYTES}` }
  for (const name of ['application', 'testing']) writeForJest(folder, name)
  const others = Promise.all([
    // A module that imports a helper must not get the test chain into its bundle.
    write(APPLICATION_ENTRY, join(folder, 'application.js'), {
      plugins: [beside('operator/application/test-chain.ts', 'test-chain.js')],
    }),
    write('node-runtime/src/operator/application/test-chain.ts', join(folder, 'test-chain.js'), { banner }),
    // So a test has one `BatonClient` and one `BatonError`.
    write(TESTING_ENTRY, join(folder, 'testing.js'), {
      banner,
      external: EXTERNAL,
      plugins: [beside('client/index.ts', 'client.js'), errorOfClient],
    }),
  ])
  return (await Promise.all([writeClientBundles(folder), others])).flat()
}
