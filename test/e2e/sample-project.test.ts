/** Both packed files in a copy of `samples/vitest`. Its tools and miniflare are those of this checkout, so no registry is asked. */
import {
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { format, join } from 'node:path'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, test } from 'vitest'
import manifest from '../../node-runtime/package.json' with { type: 'json' }
import { ENV, run } from '../support/e2e/installed-package.ts'
import { blocksOf, page, sectionOf } from '../tidy/markdown.ts'
import { ROOT } from '../tidy/source-files.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-sample-'))
const project = join(folder, 'project')
const PACKAGES = ['node', 'client']
const tarballOf = (name: string) => join(folder, `baton-${name}-${manifest.version}.tgz`)
const tool = (name: string) => join(ROOT, 'node_modules/.bin', name)

/** These tools report on their standard output, which the error of `run` leaves out. */
function outputOf(command: string, words: readonly string[], cwd = project): Promise<string> {
  return run(command, words, { cwd, env: { ...ENV, NO_COLOR: '1' } }).then(
    ({ stdout }) => stdout,
    ({ message, stdout }) => Promise.reject(new Error(`${message}\n${stdout}`)),
  )
}

beforeAll(async () => {
  await Promise.all([
    outputOf('npm', ['pack', '-w', 'node-runtime', '--pack-destination', folder], ROOT),
    outputOf('npm', ['run', 'pack:client', '--', folder], ROOT),
  ])
  mkdirSync(project)
  writeFileSync(join(project, 'package.json'), '{}')
  await outputOf('npm', ['install', '--offline', '--no-audit', '--cache', '../cache', ...PACKAGES.map(tarballOf)])
  cpSync(join(project, 'node_modules/@baton/node/samples/vitest'), project, { recursive: true })
  const { devDependencies } = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8'))
  mkdirSync(join(folder, 'node_modules/@types'), { recursive: true })
  for (const name of ['.bin', ...Object.keys({ ...devDependencies, ...manifest.optionalDependencies })])
    symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name))
}, 300_000)
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('the sample passes its `npm test`, which also compiles the examples of the manual under strict', async () => {
  const texts = {
    applications: page('docs/ledger/applications.md').text,
    testing: page('docs/ledger/testing.md').text,
    'web-client': sectionOf(page('docs/ledger/client.md').text, 'The client in a Worker or a browser'),
  }
  for (const [name, text] of Object.entries(texts)) {
    const examples = blocksOf(text, 'ts')
    expect(examples, name).not.toEqual([])
    for (const [at, code] of examples.entries())
      writeFileSync(format({ dir: project, name: `${name}-${at}`, ext: 'ts' }), code)
  }
  writeFileSync(join(project, 'mistakes.ts'), MISTAKES)
  expect(await outputOf('npm', ['test'])).toMatch(/Test Files +2 passed \(2\)/)
})

const MISTAKES = `import { type ApplicationModule, defineAction } from '@baton/node/application'
// @ts-expect-error a spread loses the methods
export default { interface: 1, create: ({ builtIn }) => ({ ...builtIn(), name: 'mine' }) } satisfies ApplicationModule
defineAction({
  arguments: { note: 'text?', sizes: 'count[]' },
  execute({ note, sizes }) {
    sizes satisfies readonly number[]
    // @ts-expect-error it may be missing
    note satisfies string
    return { ok: true, writes: [] }
  },
})`

test.each(PACKAGES)('@baton/%s passes publint and attw', async (name) => {
  await Promise.all([
    outputOf(tool('publint'), ['--strict', tarballOf(name)]),
    outputOf(tool('attw'), [tarballOf(name), '--profile', 'esm-only', '--no-definitely-typed']),
  ])
})

test('[API33] @baton/client has no dependency, and is below 5 MB', () => {
  const installed = join(project, 'node_modules/@baton/client')
  expect(readFileSync(join(installed, 'package.json'), 'utf8')).not.toMatch(/dependencies|"scripts"/i)
  expect(globSync(`${installed}/**`).reduce((sum, file) => sum + statSync(file).size, 0)).toBeLessThan(5e6)
})

test('[API33] @baton/client names the versions of Node that it needs', () => {
  const { engines } = JSON.parse(readFileSync(join(project, 'node_modules/@baton/client/package.json'), 'utf8'))
  expect(engines).toEqual({ node: manifest.engines.node })
})

/** Jest resolves without `module-sync`, and runs CommonJS in a context with a copy of `process`. With jsdom, it resolves for a browser. */
test.each(['node', 'browser'])('[API33] the libraries load in a sandbox as in Jest, for %s', async (condition) => {
  const program = `const [{ readFileSync }, { resolve }, vm] = ['fs', 'path', 'vm'].map(require)
    const pick = (to) => typeof to === 'string' ? to : pick(Object.entries(to).find(([key]) => ['${condition}', 'require', 'default'].includes(key))[1])
    function load(name, path) {
      const [root, module] = [resolve('node_modules/@baton', name), {}]
      const file = resolve(root, pick(require(root + '/package.json').exports[path]))
      const builtIn = (name) => process.getBuiltinModule(name)
      vm.runInNewContext(readFileSync(file, 'utf8'), { module, require: builtIn, __filename: file, process: {} })
      return module.exports
    }
    const [client, application, testing] = ['./client', './application', './testing'].map((path) => load('node', path))
    const signer = (pair) => ({ network: 'test', pair })
    const alone = load('client', '.')
    alone.generateKeyPair().then((pair) => alone.signPut(signer(pair), { key: 'a', value: '1' })).then(({ id }) =>
      console.log(id.length, typeof client.BatonClient, typeof application.defineAction, typeof testing.testNetwork))`
  expect(await outputOf(process.execPath, ['--input-type=commonjs', '-e', program])).toBe(
    '64 function function function\n',
  )
})

test('[API33] the types of @baton/client need none of Node', async () => {
  writeFileSync(join(project, 'page.ts'), "export * from '@baton/client'")
  const compilerOptions = { strict: true, noEmit: true, module: 'preserve', lib: ['es2023', 'dom'], types: [] }
  writeFileSync(join(project, 'page.json'), JSON.stringify({ compilerOptions, files: ['page.ts'] }))
  await outputOf(tool('tsc'), ['-p', 'page.json'])
})

test('[API33] a CommonJS bundle of the client runs, and does not use fetch', async () => {
  const contents = `const { BatonClient } = require('@baton/client')
    delete globalThis.fetch
    const server = require('node:http').createServer((_, response) => response.end('{"node":"mock"}'))
    server.listen(0, '127.0.0.1', async () => {
      const client = new BatonClient({ urls: ['127.0.0.1:' + server.address().port] })
      console.log((await client.status()).node)
      await client.close()
      server.close()
    })`
  const outfile = join(folder, 'program.cjs')
  await build({ stdin: { contents, resolveDir: project }, bundle: true, platform: 'node', format: 'cjs', outfile })
  expect(await outputOf(process.execPath, [outfile])).toBe('mock\n')
})

test('an error of testNetwork is a BatonError of the client', async () => {
  const program = `import { BatonError } from '@baton/node/client'
    import { testNetwork } from '@baton/node/testing'
    console.log(await testNetwork({ members: 0 }).catch((error) => String(error instanceof BatonError)))`
  expect(await outputOf(process.execPath, ['--input-type=module', '-e', program])).toBe('true\n')
})
