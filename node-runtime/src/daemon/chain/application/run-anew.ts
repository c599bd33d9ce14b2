/**
 * LE56: runs the file of a module any number of times. Node never frees what it has imported, so all instances but the first two come from one import, in
 * which the code of the file is the body of a function. The garbage collector frees those.
 */

import { randomUUID } from 'node:crypto'
import { registerHooks, stripTypeScriptTypes } from 'node:module'
import { Script } from 'node:vm'

export type RunAnew = () => Promise<{ readonly default?: unknown }>
type Wrapped = { readonly default?: unknown; readonly $batonRun?: () => Promise<object> }

/** These do all the work until a call is stopped, and the optimizer does more for code that has only one instance. */
const IMPORTED = 2

const COMMENT = String.raw`//.*(?!.)|/\*(?:[^*]|\*(?!/))*\*/`
const GAP = String.raw`(?:\s|${COMMENT})*`
const TEXT = String.raw`(?:"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')`
const LIST = String.raw`\{(?:${COMMENT}|${TEXT}|[^}'"/])*\}`
const NAMES = String.raw`(?:${COMMENT}|${LIST}|[\s\p{IDC}$*,])*from${GAP}`
const LINK = String.raw`(?:import(?![\w$])${GAP}(?:${NAMES})?|export${GAP}(?:${LIST}${GAP}from${GAP}|\*${NAMES}))${TEXT}(?:${GAP}with${GAP}${LIST})?`
const EXPORT = String.raw`export(?![\w$])${GAP}(?:(?<expression>default\b)|(?<list>${LIST})|(?=(?:const|let|var|function|async|class)\b))`
const STATEMENT = String.raw`(?<![\p{IDC}$])(?:(?<link>${LINK})|${EXPORT})`
const AS_DEFAULT = /([^\s{,]+)\s+as\s*(['"]?)default\2\s*[,}]/

/** @param checkFile throws if the file must not be read again */
export function runsOf(url: string, checkFile = () => {}): RunAnew {
  let runs = 0
  let wrapping: Promise<Wrapped | null> | undefined
  return async () => {
    if (runs++ === 0) return import(/* @vite-ignore */ url)
    if (runs > IMPORTED && wrapping === undefined) {
      checkFile()
      // The plain import below then has the error in the words of the file.
      wrapping = importWrapped(`${url}#${randomUUID()}`).catch(() => null)
    }
    const wrapped = await wrapping
    const run = wrapped?.$batonRun
    if (wrapped) return { default: wrapped.default, ...(await run?.()) }
    checkFile()
    return import(/* @vite-ignore */ `${url}#${randomUUID()}`)
  }
}

async function importWrapped(url: string): Promise<Wrapped> {
  const hooks = registerHooks({
    load(asked, context, next) {
      const loaded = next(asked, context)
      if (asked !== url || loaded.format?.startsWith('module') !== true) return loaded
      const text = Buffer.from(loaded.source as Uint8Array).toString()
      return { format: 'module', source: asFunction(loaded.format === 'module' ? text : stripTypeScriptTypes(text)) }
    },
  })
  return await import(/* @vite-ignore */ url).finally(() => hooks.deregister())
}

/** Moves the imports behind the function, which returns the default export. Every other line keeps its number. */
function asFunction(file: string): string {
  const source = file.replace(/^\uFEFF?#!/, '//')
  const statements = new RegExp(STATEMENT, 'gu')
  let [body, piece, links, exported, from] = ['', '', '', '', 0]
  for (let found = statements.exec(source); found !== null; found = statements.exec(source)) {
    const before = piece + source.slice(from, found.index)
    if (!endsAtTopLevel(before)) {
      statements.lastIndex = found.index + 1
      continue
    }
    const { link, expression, list = '' } = found.groups!
    const name = expression ? '$batonDefault' : AS_DEFAULT.exec(list.replace(new RegExp(COMMENT, 'g'), ' '))?.[1]
    if (name) exported = `default: ${name}`
    if (link) links += `\n${link};`
    body += before
    piece = `;${expression ? `const ${name} =` : ''}${found[0].replace(/./g, '')}`
    from = statements.lastIndex
  }
  return `export async function $batonRun() {${body}${piece}${source.slice(from)}\n;return { ${exported} } }${links}`
}

/** The parser of V8 tells a statement from the same words in a comment, a string or a pattern. */
function endsAtTopLevel(code: string): boolean {
  try {
    new Script(`async () => {${code.replaceAll('import.meta', 'import_meta')};(\n0) }`)
    return true
  } catch {
    return false
  }
}
