/** Bundles the page, and prints it as the JSON of `BuiltConsole`. `../files.ts` runs this. */

import { readFileSync, statSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { ERROR_CODES } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { ALERTS } from '@baton/shared/insight/alerts'
import { build, type Plugin } from 'esbuild'
import type { BuiltConsole } from '../../../api/console-files.ts'

const ROOT = join(import.meta.dirname, '../../../../..')
const PAGE = join(import.meta.dirname, '../page')

/**
 * The page checks proofs with the code of the client library. Browsers have no `node:crypto`, and withhold WebCrypto on plain http outside loopback,
 * so the modules that use them are replaced.
 */
const ownCryptography: Plugin = {
  name: 'own-cryptography',
  setup({ onResolve }) {
    onResolve({ filter: /\/hash-node(\.ts)?$/ }, () => ({ path: join(PAGE, 'proof/sha256.ts') }))
    onResolve({ filter: /^jose$|\/crypto\/ed25519(\.ts)?$/ }, () => ({
      path: join(PAGE, 'proof/signatures.ts'),
    }))
  },
}

/** Leaves out what the page does not use of zod: its translations, formats of text such as `email`, some methods such as `and`, its compiler, and the conversion to JSON Schema. */
const smallZod: Plugin = {
  name: 'small-zod',
  setup({ onLoad }) {
    onLoad({ filter: /zod.v4.classic.schemas\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8')
        .replace(/(?<=^export const ZodString = [^}]*\}, \{\n).*?(?=^\}\);)/ms, '')
        .replace(
          /^ {4}(?:async )?(?:and|merge|readonly|nonoptional|required|keyof|exactPartial|safeExtend|prefault|exactOptional|multipleOf|step|(?:low|upp)ercase|slugify|safeParseAsync|safe(?:En|De)code\w*|validate\w*)\([\w., ]*\) \{\n.*\n {4}\},\n/gm,
          '',
        )
        .replace(/^ {4}(?:(?:en|de)code\w*|parseAsync): .*\{\n.*\n {4}\},\n/gm, '')
        .replace('import { util } from "../core/index.js"', 'import * as util from "../core/util.js"')
        .replaceAll('core.util.', 'util.')
        // The content security policy forbids compiled parsers, and JSON has no cycles.
        .replace('core.$ZodObjectJIT.init', 'core.$ZodObject.init')
        .replace('core.config({ memoizer: core.memoizer() })', ''),
    }))
    onLoad({ filter: /zod.v4.classic.iso\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8')
        .replace(/^export function (?:date|time|duration)\(.*?^\}/gms, '')
        .replace(/^export \{.*/m, 'export let ZodISODate, ZodISOTime, ZodISODuration\nexport { ZodISODateTime }')
        .replace(/^import \{.*\}/m, 'import { ZodISODateTime }'),
    }))
    onLoad({ filter: /zod.v4.classic.errors\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace(/^ {4}_lazyMethod\(proto, "(?:format|flatten)".*\n/gm, ''),
    }))
    // Only a lying or broken node sends what fails a schema. The path and the kind of the fault are enough then.
    onLoad({ filter: /zod.v4.locales.en\.js$/ }, () => ({
      contents: "export default () => ({ localeError: ({ code }) => code.replaceAll('_', ' ') })",
    }))
    onLoad({ filter: /zod.v4.core.(to-json-schema|json-schema-processors)\.js$/ }, ({ path }) => {
      const names = [...readFileSync(path, 'utf8').matchAll(/^export (?:const|function) (\w+)/gm)].map(
        ([, name]) => `absent as ${name}`,
      )
      return {
        contents: `function absent() { throw new Error('the console has no JSON Schema') }\nexport { ${names} }`,
      }
    })
  },
}

/** esbuild drops unused members of a namespace, but not of an object. So each limit that the page uses becomes a number. A class that keeps its shape could not be dropped either. */
const usedMembers: Plugin = {
  name: 'used-members',
  setup({ onLoad }) {
    const limits: Readonly<Record<string, unknown>> = LIMITS
    onLoad({ filter: /\.tsx?$/ }, ({ path }) => ({
      loader: path.endsWith('x') ? 'tsx' : 'ts',
      contents: readFileSync(path, 'utf8')
        .replace(/static \{\s+keepShape\(.*\)\s+\}/g, '')
        .replace(/\bLIMITS\.(\w+)/g, (all, name) => (typeof limits[name] === 'number' ? String(limits[name]) : all)),
    }))
  },
}

/** The page hashes little, and leaves all CBOR to `cborg`. Canonical CBOR has no floats, so their code is left out, as is its second, faster encoder. */
const smallCbor: Plugin = {
  name: 'small-cbor',
  setup({ onLoad }) {
    onLoad({ filter: /cborg.lib.7float\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8')
        .replace(
          /(function (?:(?:read|encode|decode)Float\d\d|majorSevenBytes)) .*?^\}/gms,
          "$1() { throw new Error('not canonical CBOR') }",
        )
        .replace(/^ +let decoded\n.*?^ {2}\}/ms, 'encodeFloat16() }'),
    }))
    onLoad({ filter: /cborg.lib.encode\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8')
        .replaceAll('if (canDirectEncode(options))', 'if (false)')
        .replace(/^export const rfc8949EncodeOptions = /m, '$&/* @__PURE__ */ '),
    }))
    onLoad({ filter: /plain-cbor\.ts$/ }, () => ({
      contents: 'export const encodePlain = () => null, decodePlain = () => undefined',
    }))
  },
}

const SHOWN_TRAITS = ['of-voting', 'own-problem', 'of-wait', 'holds-up', 'of-safety']

/** The page shows the message of the node and the steps, and none of the texts of a row. Of `notify`, it asks only for the gravest value. */
const shortAlerts: Plugin = {
  name: 'short-alerts',
  setup({ onLoad }) {
    const rows = Object.entries(ALERTS)
      .filter(([, { health }]) => health !== null)
      .map(([code, { health, notify, traits, fix, setting, explains }]) => [
        code,
        {
          health,
          ...(notify === 'page' && { notify }),
          traits: traits?.filter((one) => SHOWN_TRAITS.includes(one)),
          fix,
          setting,
          explains,
        },
      ])
    onLoad({ filter: /insight.alerts\.ts$/ }, ({ path }) => ({
      loader: 'ts',
      contents: readFileSync(path, 'utf8').replace(/(?<=^const TABLE = )\{.*?^\}/ms, () =>
        JSON.stringify(Object.fromEntries(rows)),
      ),
    }))
  },
}

/** The page only asks whether a code exists, and needs neither owners nor statuses. */
const shortErrors: Plugin = {
  name: 'short-errors',
  setup({ onLoad }) {
    const codes = Object.fromEntries(Object.keys(ERROR_CODES).map((code) => [code, null]))
    onLoad({ filter: /base.errors\.ts$/ }, ({ path }) => ({
      loader: 'ts',
      contents: readFileSync(path, 'utf8').replace(
        /(?<=^export const ERROR_CODES = )\{.*?^\}/ms,
        JSON.stringify(codes),
      ),
    }))
  },
}

const { outputFiles, metafile } = await build({
  absWorkingDir: ROOT,
  entryPoints: ['main.tsx', 'style.css', 'icon.svg'].map((name) => join(PAGE, name)),
  entryNames: '[name]-[hash]',
  outdir: 'console',
  loader: { '.svg': 'copy' },
  bundle: true,
  splitting: true,
  minify: true,
  format: 'esm',
  target: 'es2023',
  charset: 'utf8',
  write: false,
  metafile: true,
  logLevel: 'error',
  plugins: [ownCryptography, smallCbor, shortAlerts, shortErrors, usedMembers, smallZod],
})

const files = Object.fromEntries(outputFiles.map(({ path, text }) => [basename(path), text]))
const html = join(PAGE, 'index.html')
// Of the chunks that the first page needs, it loads the largest ones ahead.
const main = Object.entries(files).find(([name]) => name.startsWith('main-'))![1]
const isNeeded = (name: string) => !name.startsWith('chunk-') || main.includes(name)
const bySize = Object.keys(files)
  .filter(isNeeded)
  .sort((a, b) => files[b]!.length - files[a]!.length)
function hashed(_: string, name: string): string {
  const index = bySize.findIndex((file) => file.startsWith(`${name}-`))
  return bySize.splice(index, 1)[0]!
}
files['index.html'] = readFileSync(html, 'utf8').replace(/\{(main|chunk|style|icon)\}/g, hashed)
const paths = [
  ...Object.keys(metafile.inputs),
  'shared/src/base/limits.ts',
  relative(ROOT, html),
  relative(ROOT, import.meta.filename),
]
const sources = Object.fromEntries(paths.map((path) => [path, statSync(join(ROOT, path)).mtimeMs]))
process.stdout.write(JSON.stringify({ files, sources } satisfies BuiltConsole))
