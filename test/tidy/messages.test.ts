import { expect, test } from 'vitest'
import { sourceFiles } from './source-files.ts'

const MATCHES =
  /\b(why|message|resync|\w+Why)\??\.(includes|startsWith|endsWith|match)\(|\.(test|exec)\([\w.?]*\b(why|message)\)/
/** They read the errors of Cloudflare, V8, OpenSSL, kubectl, zod or the reader of zip files. */
const OF_OTHERS =
  /\/(platform-limit|module-bound|authority-http|explain-error|pods|prepare-line|read-workbook|config\/problems)\.ts$/

test("only shared/src/formats/messages.ts reads Baton's own sentences", () => {
  const files = ['shared/src', 'worker/src', 'node-runtime/src'].flatMap((folder) => sourceFiles(folder, /\.tsx?$/))
  expect(files.filter(({ path, text }) => !OF_OTHERS.test(path) && MATCHES.test(text)).map(({ path }) => path)).toEqual(
    [],
  )
})
