import { expect, test } from 'vitest'
import { VERSION } from '../../node-runtime/src/platform/program/version.ts'
import { VERSION as WORKER_VERSION } from '../../worker/src/version.ts'
import { RELEASES } from '../support/released/releases.ts'
import { codeSpansOf, DOCUMENTS, page, sectionOf, shellBlocksOf } from './markdown.ts'
import { sourceFiles } from './source-files.ts'

/** The manifest of the published package. */
const PLACE = 'node-runtime/package.json'

interface Manifest {
  readonly version?: string
  readonly dependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
}

const manifests = sourceFiles('.', /(^|\/)package\.json$/).map(({ path, text }) => {
  return { path, ...(JSON.parse(text) as Manifest) }
})

test('one manifest has the version, and the command and the Worker report it', () => {
  const versions = manifests.flatMap(({ path, version }) => (version === undefined ? [] : [[path, version]]))
  expect(versions).toEqual([[PLACE, VERSION]])
  expect(WORKER_VERSION).toBe(VERSION)
})

test('the Java library has that version, also in its requests and where a sample or a page depends on it', () => {
  const named = sourceFiles('.', /pom\.xml$|\.md$|\.java$/).flatMap(
    ({ text }) => text.match(/(?<=baton-client<\/artifactId>\s*<version>|"baton-java\/)[^<"]+/g) ?? [],
  )
  expect(named).toEqual([VERSION, VERSION, VERSION, VERSION])
})

test('no workspace names the version of another', () => {
  const ranges = manifests
    .flatMap(({ dependencies, devDependencies }) => Object.entries({ ...dependencies, ...devDependencies }))
    .filter(([name]) => name.startsWith('@baton/'))
  expect(new Set(ranges.map(([, range]) => range))).toEqual(new Set(['*']))
})

test('the lockfile has the versions of the manifests', () => {
  const [lock] = sourceFiles('.', /^package-lock\.json$/)
  const { packages } = JSON.parse(lock!.text) as { packages: Record<string, Manifest> }
  for (const { path, version } of manifests) {
    expect(packages[path.replace(/\/?package\.json$/, '')]?.version, path).toBe(version)
  }
})

test('no source of the product has the version as a string', () => {
  const found = ['shared', 'worker', 'node-runtime']
    .flatMap((workspace) => sourceFiles(workspace, /\.(tsx?|mjs)$/))
    .filter(({ text }) => text.includes(`'${VERSION}'`))
  expect(found.map(({ path }) => path)).toEqual([])
})

test('the changelog has this version and every released one, the newest first', () => {
  const versions = [...RELEASES.map(({ version }) => version), VERSION].reverse()
  expect(page('CHANGELOG.md').text.match(/(?<=^## ).+/gm)).toEqual(versions)
})

test('the page on upgrades has the steps from the last release to this version', () => {
  expect(page('docs/upgrade/upgrades.md').text).toContain(`## From ${RELEASES.at(-1)!.version} to ${VERSION}\n`)
})

test('each version in the changelog begins with the action that it needs', () => {
  for (const version of [...RELEASES.map(({ version }) => version), VERSION]) {
    expect(sectionOf(page('CHANGELOG.md').text, version).match(/^### .+/m)?.[0], version).toBe('### Action needed')
  }
})

test('every folder of test/released is a listed release', () => {
  const folders = sourceFiles('test/released', /\/held\.json$/).map(({ path }) => path.split('/')[2])
  expect(folders.sort()).toEqual(RELEASES.map(({ commit }) => commit).sort())
})

test('no command in a document has a version of Baton', () => {
  const versions = [VERSION, ...RELEASES.map(({ version }) => version)]
  const hasVersion = (line: string) => /baton-node-\d/.test(line) || versions.some((version) => line.includes(version))
  const found = DOCUMENTS.flatMap(({ path, text }) => {
    const inline = codeSpansOf(text).filter((code) => /^(baton|npm|npx)\b/.test(code))
    const commands = [...shellBlocksOf(text).flatMap((block) => block.text.split('\n')), ...inline]
    return commands.filter(hasVersion).map((line) => `${path}: ${line}`)
  })
  expect(found).toEqual([])
})
