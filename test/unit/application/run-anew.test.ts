/** In a process of its own, because vitest has its own loader of files. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const SOURCES = new URL('../../../node-runtime/src/daemon/chain/application/', import.meta.url)
const WORDS = 'import a from "b"; export default 1; export { c as default }; export const d = 2'
const COUNT = 'let calls = 0\nconst count = () => ++calls'

/** Each exports a `count` of its calls, and what it `shows`. */
const FILES = {
  'plain.mjs': `#!/usr/bin/env node\n${COUNT}\nexport default { count, shows: new Error().stack.match(/:\\d+:/)[0] }\n// the end`,
  'minified.mjs': `import{a as b}from"./other.mjs";import*as o from'./other.mjs';import"node:assert";let c=0;var d={count:()=>++c,shows:[b,o.a]};export{c as e,d as default};`,
  'words.mjs': `${COUNT}\n// ${WORDS}\n/*\n${WORDS}\n*/\nconst shows = ['${WORDS}', \`\n${WORDS}\${\`${WORDS}\`}\`, /${WORDS}/.source]
    const reexport = { export: 1, import: 2 }
    reexport.export
    const own = { count, shows }
    export /* all */ {
      own /* it's } */ as 'default', // shows as default,
    }`,
  'kinds.mjs': `import other, {
      a, // it's "a"
    } from './other.mjs'
    import json from './data.json' with { type: 'json' }
    export * from './other.mjs'
    export { a as b } from './other.mjs'
    ${COUNT}
    export const early = hoisted()
    export function hoisted() { return typeof this }
    export class Late {}
    export async function later() { return (await import('./other.mjs')).a }
    export default {
      count,
      shows: [other, a, json, early, Late.name, await later(), import.meta.filename, new Error().stack.match(/:\\d+:/)[0]],
    }
    export let last`,
  'typed.mts': `import type { A } from './none.ts'\n${COUNT}\nexport type B = A\nexport default { count, shows: 1 as number }`,
}

/** Of 20 runs: the results of `count` and `shows`, and how many instances stay in memory. */
function runsOfFiles(files: Record<string, string>): unknown {
  const folder = temporaryFolder()
  const all = { ...files, 'other.mjs': 'export const a = 7\nexport default 8', 'data.json': '9' }
  for (const [name, text] of Object.entries(all)) writeFileSync(join(folder, name), text)
  const script = `
    import { importModule, readModuleFile } from '${SOURCES}module-file.ts'
    import { runsOf } from '${SOURCES}run-anew.ts'
    const results = {}
    for (const name of ${JSON.stringify(Object.keys(files))}) {
      let checks = 0
      const url = new URL(name, '${pathToFileURL(folder)}/')
      const run = name === 'agreed.mjs' ? () => importModule(readModuleFile(url)) : runsOf(url.href, () => checks++)
      const [counts, shown, instances] = [new Set(), new Set(), []]
      const use = ({ default: one }) => {
        counts.add(one.count())
        shown.add(JSON.stringify(one.shows))
        instances.push(new WeakRef(one))
      }
      for (let turn = 0; turn < 20; turn++) await run().then(use)
      await new Promise(setImmediate)
      gc()
      results[name] = { counts: counts.size, shown: shown.size, kept: new Set(instances.flatMap((one) => one.deref() ?? [])).size, checks }
    }
    console.log(JSON.stringify(results))`
  return JSON.parse(
    `${execFileSync(process.execPath, ['--no-warnings', '--expose-gc', '--input-type=module', '-e', script])}`,
  )
}

test('[LE56] each run of a file is new and does the same; only two stay in memory, and only three read the file', () => {
  const shared = {
    'common.cjs': `${COUNT}\nmodule.exports = { count }`,
    'passed.mjs': "export { default } from './common.cjs'",
  }
  const agreed = `import { hash } from 'node:crypto'\n${COUNT}\nexport default { count, shows: hash('sha256', '') }`
  expect(runsOfFiles({ ...FILES, ...shared, 'agreed.mjs': agreed })).toEqual({
    'agreed.mjs': { counts: 1, shown: 1, kept: 2, checks: 0 },
    ...Object.fromEntries(Object.keys(FILES).map((name) => [name, { counts: 1, shown: 1, kept: 2, checks: 2 }])),
    ...Object.fromEntries(Object.keys(shared).map((name) => [name, { counts: 20, shown: 1, kept: 1, checks: 2 }])),
  })
})
