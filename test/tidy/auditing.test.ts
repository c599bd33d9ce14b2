import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { firstColumnOf, page, sectionOf } from './markdown.ts'
import { filesImportedBy, ROOT, sourceFiles } from './source-files.ts'

const { text } = page('shared/AUDITING.md')
const filesUnder = (heading: string) => firstColumnOf(sectionOf(text, heading))

const product = ['shared/src', 'node-runtime/src', 'node-runtime/scripts', 'worker/src'].flatMap((folder) =>
  sourceFiles(folder, /\.tsx?$/),
)
const sources = filesUnder('Sources of the key')
const importers = product
  .filter((file) => filesImportedBy(file).some((imported) => sources.includes(imported)))
  .map(({ path }) => path)

describe('the page for auditors', () => {
  test('names only files and folders that exist', () => {
    expect(firstColumnOf(text).filter((path) => !existsSync(join(ROOT, path)))).toEqual([])
  })

  test('names every file that imports a source of the key or of a share', () => {
    const named = filesUnder('Files that see the key or a share')
    expect(importers.filter((path) => !named.includes(path))).toEqual([])
  })

  test('lists as importers without a secret only files that import such a source', () => {
    const listed = filesUnder('Importers that get no secret')
    expect(listed).not.toEqual([])
    expect(listed.filter((path) => !importers.includes(path))).toEqual([])
  })

  test('names every command and file of the daemon that reads or writes an order or a fork', () => {
    const users = product.filter((file) => filesImportedBy(file).some((path) => /\/(order|fork)-file\.ts$/.test(path)))
    expect(users).not.toEqual([])
    expect(users.map(({ path }) => path).filter((path) => !firstColumnOf(text).includes(path))).toEqual([])
  })

  test('names every file in the folders of the signer and of shares', () => {
    const named = firstColumnOf(text)
    const inFolders = product
      .map(({ path }) => path)
      .filter((path) => /\/(core\/mastership\/signer|daemon\/engines\/shares)\//.test(path))
    expect(inFolders).not.toEqual([])
    expect(inFolders.filter((path) => !named.includes(path))).toEqual([])
  })
})
