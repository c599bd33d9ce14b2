import { expect, test } from 'vitest'
import { importedFile, type SourceFile, sourceFiles } from './source-files.ts'

/** Their exports are used from outside: by programs that use the package, by Cloudflare, or by a bundler in place of another module. */
const ENTRY =
  /\/(client\/(did\/)?index|client\/web\/[\w-]+|setup\/application-module|application\/index|worker\/src\/index|no-console-files|proof\/signatures)\.ts$/
const EXPORTED = /^export (?:async )?(?:function\*?|const|class|interface|type) (\w+)/gm
const NAMED_IMPORT = /^(?:import|export) (?:type )?(?:\w+, )?\{([^}]*)\} from '([^']+)'/gm
/** `import * as name from`, `export * from` and `import()` name no export in the statement itself. */
const MODULE_IMPORT = /(?:^(?:import|export) (?:type )?\*[^']*|\bimport\(\s*)'([^']+)'/gm

const files = sourceFiles('.', /\.(tsx?|mjs)$/)
const product = files.filter(({ path }) => /^(shared|worker|node-runtime)\//.test(path))

const words = (text: string): string[] => text.match(/[A-Za-z_$][\w$]*/g) ?? []

/** What a file takes from other files, each as `path: name`, or as `path` for a whole module. */
function importedNames({ path, text }: SourceFile): (string | null)[] {
  const named = [...text.matchAll(NAMED_IMPORT)].flatMap(([, names, specifier]) =>
    words(names!).map((name) => `${importedFile(path, specifier!)}: ${name}`),
  )
  return [...named, ...[...text.matchAll(MODULE_IMPORT)].map(([, specifier]) => importedFile(path, specifier!))]
}

/** The exports of `exporters` that no file of `users` imports, and that their own file does not use. */
function unusedExports(exporters: readonly SourceFile[], users: readonly SourceFile[]): string[] {
  const imported = new Set(users.flatMap(importedNames))
  return exporters
    .filter(({ path }) => !imported.has(path))
    .flatMap(({ path, text }) => {
      const own = words(text.replace(/\/\*[\s\S]*?\*\//g, ''))
      return [...text.matchAll(EXPORTED)]
        .map(([, name]) => name!)
        .filter((name) => own.indexOf(name) === own.lastIndexOf(name))
        .map((name) => `${path}: ${name}`)
        .filter((name) => !imported.has(name))
    })
}

test('the product uses everything that it exports: code that only tests use lies in test/', () => {
  expect(
    unusedExports(
      product.filter(({ path }) => !ENTRY.test(`/${path}`)),
      product,
    ),
  ).toEqual([])
})

test('every exported function, class and constant is used by another file', () => {
  const sources = files.map(({ path, text }) => {
    return { path, text, words: new Set(text.match(/[A-Za-z_$][\w$]*/g)) }
  })
  const users = new Map<string, number>()
  for (const { words } of sources) for (const word of words) users.set(word, (users.get(word) ?? 0) + 1)
  const unused = sources
    .filter(({ path }) => !ENTRY.test(`/${path}`))
    .flatMap(({ path, text }) =>
      [...text.matchAll(/^export (?:async )?(?:function\*?|const|class) (\w+)/gm)]
        .filter(([, name]) => users.get(name!) === 1)
        .map(([, name]) => `${path}: ${name}`),
    )
  expect(unused).toEqual([])
})
