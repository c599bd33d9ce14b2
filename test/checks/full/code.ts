/** What a key needs to know of a source file, without its comments, types and layout. */
import { hash } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { transformSync, version } from 'esbuild'

export interface Code {
  readonly hash: string
  /** Each string that may be a path: an import, a program, a data file or a folder. `%` stands for a computed part. */
  readonly names: readonly string[]
  /** It names a page, or builds a package, which contains the pages. */
  readonly usesManual: boolean
}

const PATH = /(?<=['"` ])[\w@%-]*[./][\w@%./-]+(?=['"` ?#\\])/g
const COMPUTED = /\$\{[^{}]*\}/g
const SCRIPT_BESIDE = /\bscriptBeside\(import\.meta,"([^"]+)"/g
const USES_MANUAL = /['"`/]docs['"`/]|\.md['"`]|"npm"|npm pack|release\/main\.ts/

const CACHE_FILE = 'node_modules/.cache/baton-keys.json'
/** Parsing fewer files is quicker than writing the cache. */
const PARSED_MIN = 50
const PARSER = version + hash('sha256', readFileSync(import.meta.filename))

/** @param texts by path */
export function readCode(root: string, texts: ReadonlyMap<string, string>): ReadonlyMap<string, Code> {
  const file = join(root, CACHE_FILE)
  const cached = readCache(file)
  const entries = [...texts].map(([path, text]) => {
    const id = hashOf(PARSER, path, text)
    return { path, id, code: cached[id] ?? parse(path, text) }
  })
  if (entries.filter(({ id }) => !(id in cached)).length >= PARSED_MIN)
    writeCache(file, Object.fromEntries(entries.map(({ id, code }) => [id, code])))
  return new Map(entries.map(({ path, code }) => [path, code]))
}

export function hashOf(...parts: readonly string[]): string {
  return hash('sha256', parts.join('\0')).slice(0, 16)
}

function parse(path: string, text: string): Code {
  // JavaScript keeps its comments, because the ledger identifies a module by its bytes.
  const code = /\.tsx?$/.test(path) ? strip(path, text) : text
  const paths = `${code}\n${code.replace(COMPUTED, '%')}`.match(PATH) ?? []
  const scripts = [...code.matchAll(SCRIPT_BESIDE)].map(([, name]) => `./${name}.ts`)
  return { hash: hashOf(code), names: [...new Set([...paths, ...scripts])], usesManual: USES_MANUAL.test(code) }
}

function strip(path: string, text: string): string {
  try {
    return transformSync(text, {
      loader: path.endsWith('x') ? 'tsx' : 'ts',
      minifyWhitespace: true,
      legalComments: 'none',
      // As in Node, an unused import still loads its module.
      tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
    }).code
  } catch (error) {
    // The units that run the file report its syntax errors.
    if (error instanceof Error && 'errors' in error) return text
    throw error
  }
}

function readCache(file: string): Record<string, Code> {
  try {
    return JSON.parse(readFileSync(file, 'utf8'))
  } catch {
    return {}
  }
}

function writeCache(file: string, cache: Record<string, Code>): void {
  try {
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(`${file}.${process.pid}`, JSON.stringify(cache))
    renameSync(`${file}.${process.pid}`, file)
  } catch {
    // A read-only checkout is only slower.
  }
}
