import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { importsOf, sourceFiles } from './source-files.ts'

/** The workspaces from the bottom up: nothing imports upward, and the two on top never import each other. */
const MAY_IMPORT: Record<string, readonly string[]> = {
  shared: ['shared'],
  worker: ['worker', 'shared'],
  'node-runtime': ['node-runtime', 'shared'],
}

const WORKSPACE_OF_PACKAGE: Record<string, string> = {
  '@baton/shared': 'shared',
  '@baton/node': 'node-runtime',
  '@baton/authentication-node': 'worker',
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

test('no file of core imports itself over others at run time', () => {
  const files = sourceFiles('shared/src/core', /\.ts$/)
  const imports = new Map(
    files.map(({ path, text }) => [
      path,
      importsOf(text)
        .filter(({ typeOnly, specifier }) => !typeOnly && specifier.startsWith('.'))
        .map(({ specifier }) => posix.join(posix.dirname(path), specifier)),
    ]),
  )
  expect(circlesIn(imports)).toEqual([])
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
