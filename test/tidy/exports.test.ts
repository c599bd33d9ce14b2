import { expect, test } from 'vitest'
import { sourceFiles } from './source-files.ts'

/** What the package gives to programs that use it. */
const PUBLISHED = /^node-runtime\/src\/(client\/index|setup\/application-module)\.ts$/

test('every exported function, class and constant is used by another file', () => {
  const files = sourceFiles('.', /\.(tsx?|mjs)$/).map(({ path, text }) => {
    return { path, text, words: new Set(text.match(/[A-Za-z_$][\w$]*/g)) }
  })
  const users = new Map<string, number>()
  for (const { words } of files) for (const word of words) users.set(word, (users.get(word) ?? 0) + 1)
  const unused = files
    .filter(({ path }) => !PUBLISHED.test(path))
    .flatMap(({ path, text }) =>
      [...text.matchAll(/^export (?:async )?(?:function\*?|const|class) (\w+)/gm)]
        .filter(([, name]) => users.get(name!) === 1)
        .map(([, name]) => `${path}: ${name}`),
    )
  expect(unused).toEqual([])
})
