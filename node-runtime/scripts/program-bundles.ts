/**
 * The JavaScript files of the `baton` command. Each process and thread reads all of its code at its start (PKG9), because an upgrade may later
 * replace or remove a file. `baton status` and each thread of a node have one file. The other commands share chunks, and each imports only those of its group.
 */
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild'
import { withTakeoverCode } from './takeover-code.ts'

const ROOT = join(import.meta.dirname, '../..')
const SOURCES = join(ROOT, 'node-runtime/src')

/** File in the package → its entry below `node-runtime/src`. */
type Bundles = Readonly<Record<string, string>>

/** All that `baton run` can load, in any thread or child process. */
export const NODE_BUNDLES: Bundles = {
  'main.js': 'cli/main.ts',
  'run.js': 'cli/run/main.ts',
  'api-thread.js': 'daemon/chain/api-thread/main.ts',
  'copy-thread.js': 'daemon/chain/snapshots/copy-thread.ts',
  'flush-thread.js': 'daemon/store/flush-thread.ts',
  'end-command.js': 'daemon/engines/exec/end-command.ts',
  'hsm-process.js': 'daemon/engines/hsm/hsm-process.ts',
  'confine-process.js': 'daemon/engines/cometbft/confine-process.ts',
}

const WHOLE_BUNDLES: Bundles = { ...NODE_BUNDLES, 'status.js': 'cli/inspect/main.ts' }
const SPLIT_BUNDLES: Bundles = {
  'other-commands.js': 'cli/other-commands.ts',
  'silent-host.js': 'operator/status/silent-host.ts',
}

/** They contain native code. Only the commands that run a control plane need the first two, which are large. */
export const EXTERNAL = ['miniflare', 'esbuild', 'sodium-native', 'koffi']

/** Otherwise ws loads the native packages bufferutil and utf-8-validate, if any folder above the installation has them. */
const WITHOUT_WS_ADDONS = { 'process.env.WS_NO_BUFFER_UTIL': 'true', 'process.env.WS_NO_UTF_8_VALIDATE': 'true' }

export const COMMON: BuildOptions = {
  absWorkingDir: ROOT,
  bundle: true,
  format: 'esm',
  target: 'node26',
  sourcemap: false,
  // Some packages name the authors of copied code only there.
  legalComments: 'eof',
  logLevel: 'warning',
  metafile: true,
}

/** Some bundled packages are CommonJS and call `require` for Node's own modules. An ES module has no `require`. */
export const REQUIRE = `import { createRequire as __createRequire } from 'node:module'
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

/** The entry of another bundle is imported as that bundle's file. */
const otherBundles: Plugin = {
  name: 'other-bundles',
  setup({ onResolve }) {
    const files = new Map(
      Object.entries({ ...WHOLE_BUNDLES, ...SPLIT_BUNDLES }).map(([file, entry]) => [join(SOURCES, entry), file]),
    )
    onResolve({ filter: /\/(main|other-commands|silent-host)\.ts$/ }, ({ kind, path, resolveDir }) => {
      const file = kind === 'dynamic-import' ? files.get(join(resolveDir, path)) : undefined
      return file === undefined ? undefined : { path: `./${file}`, external: true }
    })
  },
}

/** Saves reading all translations of zod's messages. Baton uses the English ones, which zod imports directly. */
export const withoutZodLocales: Plugin = {
  name: 'without-zod-locales',
  setup({ onLoad }) {
    onLoad({ filter: /zod.v4.locales.index\.js$/ }, () => ({ contents: "export { default as en } from './en.js'" }))
  },
}

/**
 * esbuild would give each `import()` a chunk that is read late. With `require`, the code is read at once, and still runs late. Only each group of
 * commands is imported: a chunk for each command would cut the shared code into so many files that they load more slowly than all of it in one.
 */
const chunksByGroup: Plugin = {
  name: 'chunks-by-group',
  setup({ onLoad, onResolve }) {
    const late = new RegExp(`\\bimport\\('((?!node:|${EXTERNAL.join('|')})[^']+)'\\)`, 'g')
    const read = (path: string) => readFileSync(resolve(SOURCES, path), 'utf8')
    const importers = globSync('**/*.ts', { cwd: SOURCES }).filter((path) => read(path).search(late) >= 0)
    onLoad({ filter: new RegExp(`node-runtime/src/(${importers.join('|')})$`) }, ({ path }) => {
      const declares = /\/cli\/(\w+\/commands|program)\.ts$/.test(path)
      const rewritten = (_: string, named: string) => {
        if (!declares) return `Promise.resolve().then(() => require('${named}'))`
        const group = basename(dirname(join(path, '..', named)))
        return `import('group:${group}').then((group) => group.default['./${basename(named)}']())`
      }
      return { loader: 'ts', contents: read(path).replace(late, rewritten) }
    })
    onResolve({ filter: /^group:/ }, ({ path }) => ({ path: path.slice('group:'.length), namespace: 'group' }))
    onLoad({ filter: /./, namespace: 'group' }, ({ path }) => {
      const files = new Set(Array.from(read(`cli/${path}/commands.ts`).matchAll(late), ([, file]) => file))
      const loaders = [...files].map((file) => `'${file}': () => require('${file}')`)
      return { contents: `export default { ${loaders.join(', ')} }`, resolveDir: join(SOURCES, 'cli', path) }
    })
  },
}

/** The entry of undici also loads its fetch, WebSocket, caches and mocks, which takes longer than a short command. */
export const onlyUndiciPools: Plugin = {
  name: 'only-undici-pools',
  setup({ onLoad }) {
    onLoad({ filter: /node_modules.undici.index\.js$/ }, () => ({
      contents: `require('./lib/dispatcher/dispatcher').prototype.request = require('./lib/api/api-request')
const [Client, Pool] = [require('./lib/dispatcher/client'), require('./lib/dispatcher/pool')]
const buildConnector = require('./lib/core/connect')
export { Client, Pool, buildConnector }`,
    }))
  },
}

/** Node writes its compile cache when a thread ends, and holds it in memory until then. A node may be killed, and must not write it in a switchover. */
const FLUSH_CACHE = "process.getBuiltinModule('node:module').flushCompileCache();\n"

export function writeWholeBundles(folder: string, sourcemap = false): Promise<Metafile> {
  return writeBundles(folder, WHOLE_BUNDLES, { sourcemap, banner: { js: `${REQUIRE}${FLUSH_CACHE}` } })
}

export function writeSplitBundles(folder: string, sourcemap = false): Promise<Metafile> {
  const chunks = { splitting: true, chunkNames: 'commands-[name]-[hash]', plugins: [chunksByGroup] }
  return writeBundles(folder, SPLIT_BUNDLES, { sourcemap, banner: { js: REQUIRE }, ...chunks })
}

async function writeBundles(folder: string, bundles: Bundles, options: BuildOptions): Promise<Metafile> {
  mkdirSync(folder, { recursive: true })
  const { outputFiles, metafile } = await build({
    ...COMMON,
    ...options,
    platform: 'node',
    entryPoints: Object.entries(bundles).map(([file, entry]) => ({
      in: join(SOURCES, entry),
      out: basename(file, '.js'),
    })),
    outdir: folder,
    write: false,
    sourcesContent: false,
    external: EXTERNAL,
    define: WITHOUT_WS_ADDONS,
    plugins: [httpOnDemand, otherBundles, withoutZodLocales, onlyUndiciPools, ...(options.plugins ?? [])],
  })
  // V8 keeps the source in memory, with two bytes for each character if a single one needs them. esbuild escapes none in comments and regular expressions.
  const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  for (const { path, contents } of outputFiles) if (path.endsWith('.map')) writeFileSync(path, contents)
  for (const { path, text } of outputFiles.filter(({ path }) => path.endsWith('.js'))) {
    const code = withPlainBuiltins(basename(path) === 'run.js' ? withTakeoverCode(text) : text)
    writeFileSync(path, code.replace(/[\u0080-\uffff]/g, escaped), { mode: code.startsWith('#!') ? 0o777 : 0o666 })
  }
  return metafile!
}

/** An import of one of Node's modules reads all its getters, which load further modules. The lines stay where they are, for the source map. */
function withPlainBuiltins(code: string): string {
  return code.replace(
    /^import (\{[^}]*\}|\w+) from ("node:[\w/]+");/gm,
    (_, names: string, module) => `var ${names.replaceAll(' as ', ': ')} = process.getBuiltinModule(${module});`,
  )
}
