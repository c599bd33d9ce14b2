/**
 * The JavaScript files of the `baton` command. Each process and thread has one file with all of its code (PKG9). There are no shared chunks: a
 * process would import one late, when an upgrade may have replaced or removed it.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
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

export const ALL_BUNDLES: Bundles = { ...NODE_BUNDLES, 'other-commands.js': 'cli/other-commands.ts' }

/** They contain native code. Only the commands that run a control plane need the first two, which are large. */
const EXTERNAL = ['miniflare', 'esbuild', 'sodium-native', 'koffi']

/** Otherwise ws loads the native packages bufferutil and utf-8-validate, if any folder above the installation has them. */
const WITHOUT_WS_ADDONS = { 'process.env.WS_NO_BUFFER_UTIL': 'true', 'process.env.WS_NO_UTF_8_VALIDATE': 'true' }

export const COMMON: BuildOptions = {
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
    const files = new Map(Object.entries(ALL_BUNDLES).map(([file, entry]) => [join(SOURCES, entry), file]))
    onResolve({ filter: /^\..*\.ts$/ }, ({ kind, path, resolveDir }) => {
      const file = kind === 'dynamic-import' ? files.get(join(resolveDir, path)) : undefined
      return file === undefined ? undefined : { path: `./${file}`, external: true }
    })
  },
}

/** The object `z` refers to all translations of zod's messages, so esbuild cannot drop them. Baton uses the English ones, which zod imports directly. */
const withoutZodLocales: Plugin = {
  name: 'without-zod-locales',
  setup({ onLoad }) {
    onLoad({ filter: /zod.v4.locales.index\.js$/ }, () => ({ contents: "export { default as en } from './en.js'" }))
  },
}

/** @returns the metafile of each bundle */
export function writeBundles(folder: string, bundles: Bundles): Promise<Metafile[]> {
  mkdirSync(folder, { recursive: true })
  return Promise.all(Object.entries(bundles).map(([file, entry]) => writeBundle(entry, join(folder, file))))
}

async function writeBundle(entry: string, outfile: string): Promise<Metafile> {
  const { outputFiles, metafile } = await build({
    ...COMMON,
    platform: 'node',
    entryPoints: [join(SOURCES, entry)],
    outfile,
    write: false,
    external: EXTERNAL,
    define: WITHOUT_WS_ADDONS,
    banner: { js: REQUIRE },
    plugins: [httpOnDemand, otherBundles, withoutZodLocales],
  })
  // V8 keeps the source in memory, with two bytes for each character if a single one needs them. esbuild escapes none in comments and regular expressions.
  const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  const text = withTakeoverCode(outputFiles[0]!.text).replace(/[\u0080-\uffff]/g, escaped)
  writeFileSync(outfile, text, { mode: text.startsWith('#!') ? 0o777 : 0o666 })
  return metafile!
}
