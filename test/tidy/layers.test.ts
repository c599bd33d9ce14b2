import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { importsOf, type SourceFile, sourceFiles } from './source-files.ts'

/** The workspaces from the bottom up: nothing imports upward, and the two on top never import each other. */
const MAY_IMPORT: Record<string, readonly string[]> = {
  shared: ['shared'],
  worker: ['worker', 'shared'],
  'node-runtime': ['node-runtime', 'shared'],
}

/** The folders of `node-runtime/src` from the bottom up. */
const RUNTIME_FOLDERS = [
  'text',
  'program',
  'config',
  'http',
  'input',
  'identity',
  'adapters',
  'relay',
  'application',
  'engines',
  'api',
  'client',
  'console',
  'control-plane',
  'network',
  'daemon',
  'backup',
  'drill',
  'local-network',
  'demo',
  'cli',
]

const WORKSPACE_OF_PACKAGE: Record<string, string> = {
  '@baton/shared': 'shared',
  '@baton/node': 'node-runtime',
  '@baton/control-plane': 'worker',
}

test('shared imports neither side, and worker and node-runtime never import each other', () => {
  const found = Object.entries(MAY_IMPORT).flatMap(([workspace, allowed]) =>
    sourceFiles(`${workspace}/src`, /\.tsx?$/).flatMap(({ path, text }) =>
      importsOf(text)
        .map(({ specifier }) => ({ specifier, target: workspaceOf(path, specifier) }))
        .filter(({ target }) => target !== undefined && !allowed.includes(target))
        .map(({ specifier }) => `${path} imports ${specifier}`),
    ),
  )
  // The version is written in one manifest only.
  expect(found).toEqual(['worker/src/version.ts imports ../../node-runtime/package.json'])
})

test('the product never imports tests', () => {
  const found = ['shared/src', 'worker/src', 'node-runtime/src'].flatMap((folder) =>
    sourceFiles(folder, /\.tsx?$/)
      .filter(({ text }) => importsOf(text).some(({ specifier }) => /(^|\/)test\//.test(specifier)))
      .map(({ path }) => path),
  )
  expect(found).toEqual([])
})

test('the folders of the runtime import only those before them', () => {
  const folderOf = (path: string) => /^node-runtime\/src\/([^/]+)\//.exec(path)?.[1]
  const files = sourceFiles('node-runtime/src', /\.(tsx?|mjs)$/)
  expect(new Set(files.map(({ path }) => folderOf(path)))).toEqual(new Set(RUNTIME_FOLDERS))
  const rank = (path: string) => RUNTIME_FOLDERS.indexOf(folderOf(path) ?? '')
  const upward = files.flatMap((file) =>
    filesImportedBy(file)
      .filter((target) => rank(target) > rank(file.path))
      .map((target) => `${file.path} imports ${target}`),
  )
  expect(upward).toEqual([])
})

test('no file of shared imports itself over others, also not through types', () => {
  const files = sourceFiles('shared/src', /\.ts$/)
  expect(circlesIn(new Map(files.map((file) => [file.path, filesImportedBy(file)])))).toEqual([])
})

test('the search for circles finds one', () => {
  const imports = new Map([
    ['a', ['b']],
    ['b', ['c', 'd']],
    ['c', []],
    ['d', ['a']],
  ])
  expect(circlesIn(imports)).toEqual([['a', 'b', 'd', 'a']])
})

function filesImportedBy({ path, text }: SourceFile): string[] {
  return importsOf(text)
    .filter(({ specifier }) => specifier.startsWith('.'))
    .map(({ specifier }) => posix.join(posix.dirname(path), specifier))
}

/** Each as a walk that ends where it began. */
function circlesIn(imports: ReadonlyMap<string, readonly string[]>): string[][] {
  const circles: string[][] = []
  const done = new Set<string>()
  const walk = (path: string, way: readonly string[]): void => {
    const before = way.indexOf(path)
    if (before >= 0) circles.push([...way.slice(before), path])
    if (before >= 0 || done.has(path)) return
    for (const next of imports.get(path) ?? []) walk(next, [...way, path])
    done.add(path)
  }
  for (const path of imports.keys()) walk(path, [])
  return circles
}

function workspaceOf(from: string, specifier: string): string | undefined {
  if (specifier.startsWith('.')) return posix.join(posix.dirname(from), specifier).split('/')[0]
  return Object.entries(WORKSPACE_OF_PACKAGE).find(([name]) => specifier.startsWith(`${name}/`))?.[1]
}
