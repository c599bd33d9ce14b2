/** Tests the published package: packed, installed without scripts and without a registry, and run from there. It needs cargo. */

import { isAscii } from 'node:buffer'
import { spawn } from 'node:child_process'
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import manifest from '../../node-runtime/package.json' with { type: 'json' }
import { NODE_BUNDLES } from '../../node-runtime/scripts/program-bundles.ts'
import { ENV, installPackage, run } from '../support/e2e/installed-package.ts'
import { expectConsole } from '../support/e2e/served-console.ts'
import { sheetData, workbookOf } from '../support/tables/workbook.ts'
import { linksOf } from '../tidy/markdown.ts'

const ROOT = join(import.meta.dirname, '../..')

let folder: string
let baton: string
let tarball: string

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'baton-package-'))
  const installed = await installPackage(folder, ['--ignore-scripts', '--offline', '--cache', join(folder, 'cache')])
  baton = installed.baton
  tarball = installed.tarball
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

describe('the package', () => {
  it('[PKG1] contains bundled JavaScript and the native verifier: no install scripts, and no dependency that must be there', () => {
    const installed = join(folder, 'prefix/lib/node_modules/@baton/node')
    const packed = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8')) as Record<string, unknown>
    expect(packed).toMatchObject({ name: '@baton/node', engines: { node: '>=26' } })
    expect(packed.dependencies).toBeUndefined()
    expect(Object.keys(packed.optionalDependencies as object)).toEqual(['koffi', 'miniflare', 'sodium-native'])
    const scripts = Object.keys((packed.scripts ?? {}) as object)
    expect(scripts.filter((name) => /^(pre|post)?install$|^prepare$/.test(name))).toEqual([])
    const pages = ['CHANGELOG.md', 'LICENSE', 'README.md', 'SECURITY.md']
    expect(readdirSync(installed).sort()).toEqual([
      ...pages,
      'dist',
      'docs',
      'java',
      'monitoring',
      'package.json',
      'samples',
      'shared',
    ])
    expect(readdirSync(join(installed, 'monitoring')).sort()).toEqual(['alerts.yml', 'grafana.json'])
    expect(
      readdirSync(join(installed, 'dist'))
        .filter((name) => !/^commands-.*\.js$/.test(name))
        .sort(),
    ).toEqual([
      'THIRD-PARTY-LICENSES.txt',
      'api-thread.js',
      'application.cjs',
      'application.js',
      'authentication-node.js',
      'baton.js',
      'bundled',
      'client-web.js',
      'client.cjs',
      'client.js',
      'confine-process.js',
      'console.json',
      'copy-thread.js',
      'end-command.js',
      'faulty-application.mjs',
      'flush-thread.js',
      'hsm-process.js',
      'main.js',
      'other-commands.js',
      'run.js',
      'silent-host.js',
      'status.js',
      'test-chain.js',
      'testing.cjs',
      'testing.js',
      'types',
      'verifier.node',
    ])
    expect(readFileSync(join(installed, 'dist/THIRD-PARTY-LICENSES.txt'), 'utf8')).toMatch(
      /^==== curve25519-dalek.*\n\nCopyright/m,
    )
  })

  it('contains every page and file that one of its pages links to', () => {
    const installed = join(folder, 'prefix/lib/node_modules/@baton/node')
    const targets = globSync(['*.md', '{docs,java,samples,shared}/**/*.md'], { cwd: installed })
      .flatMap((path) => linksOf({ path, text: readFileSync(join(installed, path), 'utf8') }))
      .map(({ target }) => target)
    expect(targets).toEqual(
      expect.arrayContaining([
        'CHANGELOG.md',
        'docs/operate/console.png',
        'samples/reference.toml',
        'samples/raft-store/wal.go',
        'samples/raft-store/go.mod',
        'samples/slot-signer/signer.ts',
        'shared/formats/signing-vectors.json',
      ]),
    )
    expect(targets.filter((target) => target.startsWith('../') || !existsSync(join(installed, target)))).toEqual([])
  })

  it.each(['run.js', 'api-thread.js'])(
    'has only ASCII in %s, so that a node keeps its source in half the memory',
    (file) => {
      expect(isAscii(readFileSync(join(folder, 'prefix/lib/node_modules/@baton/node/dist', file)))).toBe(true)
    },
  )

  it('[PKG2] prints its version', async () => {
    const { stdout, stderr } = await run(baton, ['--version'], { cwd: folder, env: ENV })
    expect({ stdout, stderr }).toEqual({ stdout: `${manifest.version}\n`, stderr: '' })
  })

  it('[PKG2, CLI15] reads a workbook', async () => {
    const rows = sheetData(['No', '到期日'], ['<c s="1"><v>7</v></c>', '<c s="2"><v>46086</v></c>'])
    writeFileSync(join(folder, 'in.xlsx'), workbookOf({ sheets: { One: rows }, formats: ['000', 14] }))
    const { stdout } = await run(baton, ['submit', 'in.xlsx', '--record', 'r/{No}', '--preview'], {
      cwd: folder,
      env: ENV,
    })
    expect(stdout).toContain('{"key":"r/007","value":{"No":"007","到期日":"2026-03-05"}}')
  })

  it('[PKG2] explains errors as the sources do', async () => {
    await expect(run(baton, ['run', '--config', 'nothing.toml'], { cwd: folder, env: ENV })).rejects.toMatchObject({
      code: 78,
      stderr: expect.stringContaining('error CONFIG_UNREADABLE'),
    })
  })

  it('[PKG2] installed without a registry, it says what `demo` needs', async () => {
    await expect(run(baton, ['demo', '--once'], { cwd: folder, env: ENV })).rejects.toMatchObject({
      code: 78,
      stderr: expect.stringContaining('npm install -g miniflare@'),
    })
  })

  it('[LE37] has a sample application whose test passes', async () => {
    const sample = join(folder, 'prefix/lib/node_modules/@baton/node/samples/shipments/shipments.test.mjs')
    expect((await run(process.execPath, ['--test-reporter=tap', sample], { env: ENV })).stdout).toContain('# pass 1')
  })

  it('[PKG2, PKG3, CF3] creates a network and runs a node with a custom application, for a typed client program', async () => {
    const port = await createNetwork('net')
    const config = join(folder, 'net/nodes/c1-n1/baton.toml')
    writeFileSync(config, `application = "./mine.mjs"\n${readFileSync(config, 'utf8')}`)
    writeFileSync(join(folder, 'net/nodes/c1-n1/mine.mjs'), APPLICATION)

    await withNode(baton, config, port, async (status) => {
      expect(status).toMatchObject({ network: 'trade', cluster: 'c1', node: 'c1-n1', version: manifest.version })
      expect(status).toMatchObject({ verifier: 'curve25519-dalek' })
      expect(await runProgram(join(folder, 'net/genesis.json'), `127.0.0.1:${port + 1}`)).toEqual({
        node: 'c1-n1',
        masters: [],
        answer: 'mine: a question',
        id: expect.stringMatching(/^[0-9a-f]{64}$/),
        code: 'UNREACHABLE',
      })
      await expectConsole(`http://127.0.0.1:${port + 1}`, 'node')
      expect(readFileSync(join(folder, 'net/control-plane/baton.js'), 'utf8').includes('data-place')).toBe(true)
      await run(baton, ['backup', '--config', config, '--out', 'copy'], { cwd: folder, env: ENV })
      const verified = await run(baton, ['verify', 'copy', '--genesis', 'net/genesis.json'], { cwd: folder, env: ENV })
      expect(verified.stdout).toContain('valid: backup')
    })
  })

  it('[PKG8, PKG9] a node starts from its own bundles alone, and serves and stops after the package is removed', async () => {
    const port = await createNetwork('removed')
    const dist = join(folder, 'only-node/dist')
    for (const file of ['../package.json', 'baton.js', ...Object.keys(NODE_BUNDLES)])
      cpSync(join(folder, 'prefix/lib/node_modules/@baton/node/dist', file), join(dist, file))
    const config = join(folder, 'removed/nodes/c1-n1/baton.toml')
    // The node must then make a TLS certificate, with a library that it imports late.
    rmSync(join(config, '../node.certificate.x509.pem'))
    await withNode(join(dist, 'baton.js'), config, port, async () => {
      rmSync(join(dist, '..'), { recursive: true })
      // The code of these routes is imported at their first request.
      const api = `http://127.0.0.1:${port + 1}`
      expect((await fetch(`${api}/openapi.json`)).status).toBe(200)
      expect(await (await fetch(`${api}/v1/blocks/7`)).json()).toMatchObject({ error: 'NOT_FOUND' })
      const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' }
      expect(await (await fetch(`${api}/v1/transactions`, post)).json()).toMatchObject({ error: 'BAD_REQUEST' })
    })
  })
})

/** Writes a network whose control plane does not run. Returns the first port of the node c1-n1. */
async function createNetwork(out: string): Promise<number> {
  const port = await freePortPair()
  const init = ['network', 'init', '--network', 'trade', '--out', out, '--nodes-per-cluster', '1']
  const authority = ['--authority-url', 'http://127.0.0.1:9', '--base-port', String(port)]
  await run(baton, [...init, ...authority], { cwd: folder, env: ENV })
  return port
}

/** Runs a node during `use`, and expects it to stop with status 0 afterwards. */
async function withNode(
  command: string,
  config: string,
  port: number,
  use: (status: unknown) => Promise<void>,
): Promise<void> {
  const node = spawn(command, ['run', '--config', config], { cwd: folder, env: ENV })
  let output = ''
  node.stdout.on('data', (data: Buffer) => (output += data.toString()))
  node.stderr.on('data', (data: Buffer) => (output += data.toString()))
  const exited = new Promise<number | null>((resolve) => node.once('exit', resolve))
  try {
    await use(await untilAnswered(`http://127.0.0.1:${port + 1}/v1/status`, exited, () => output))
    node.kill('SIGTERM')
    expect(await exited, output).toBe(0)
  } finally {
    node.kill('SIGKILL')
  }
}

/** The built-in application with one answer changed. */
const APPLICATION = `export default {
  interface: 1,
  create: ({ builtIn }) => Object.assign(builtIn(), { query: (path) => ({ ok: true, value: 'mine: ' + path, key: null }) }),
}`

const TYPED_APPLICATION = `
import { APPLICATION_INTERFACE, type ApplicationModule } from '@baton/node/application'
export default { interface: APPLICATION_INTERFACE, create: ({ builtIn }) => builtIn() } satisfies ApplicationModule
`

/** A TypeScript program of a user, which has only the package. */
const PROGRAM = `
import { readFileSync } from 'node:fs'
import { BatonClient, BatonError, type BatchResult, generateKeyPair, readGenesis, signPut } from '@baton/node/client'
import { getResolver } from '@baton/node/did'

const [file, node] = process.argv.slice(2) as [string, string]
const genesis = readGenesis(readFileSync(file, 'utf8'))
const client = new BatonClient({ urls: [node], route: 'masters', genesis, retryForMs: 500 })
const pair = await generateKeyPair()
const transaction = await signPut({ network: genesis.network, pair }, { key: 'a', value: 'b' })
const status = await client.status()
const masters = await client.masters()
const answer = (await client.query('a question', { allowStale: true })).value
const nobody = new BatonClient({ urls: ['127.0.0.1:1'], attemptMs: 500, retryForMs: 0 })
const failed: unknown = await nobody.submitBatch([transaction.bytes]).catch((error: unknown) => error)
const code = failed instanceof BatonError ? failed.code : (failed as readonly BatchResult[])
const { didResolutionMetadata } = await getResolver(client).baton('', { didUrl: 'did:baton:x' })
if (!('error' in didResolutionMetadata) || didResolutionMetadata.error !== 'invalidDid') throw new Error('resolved')
console.log(JSON.stringify({ node: status.node, masters, answer, id: transaction.id, code }))
await Promise.all([client.close(), nobody.close()])
`

/** Installs the tarball as a dependency, checks the program's types in strict mode, and runs it. */
async function runProgram(...args: string[]): Promise<unknown> {
  const program = join(folder, 'program')
  mkdirSync(program)
  writeFileSync(join(program, 'package.json'), JSON.stringify({ name: 'program', type: 'module', private: true }))
  writeFileSync(join(program, 'main.ts'), PROGRAM)
  writeFileSync(join(program, 'application.ts'), TYPED_APPLICATION)
  const { include: _, exclude: __, ...tsconfig } = JSON.parse(readFileSync(join(ROOT, 'tsconfig.json'), 'utf8'))
  const compilerOptions = {
    ...tsconfig.compilerOptions,
    skipLibCheck: false,
    typeRoots: [join(ROOT, 'node_modules/@types')],
  }
  writeFileSync(
    join(program, 'tsconfig.json'),
    JSON.stringify({ compilerOptions, files: ['main.ts', 'application.ts'] }),
  )
  const install = ['install', '--ignore-scripts', '--offline', '--no-audit', '--no-fund', tarball]
  await run('npm', install, { cwd: program, env: ENV })
  await run(process.execPath, [join(ROOT, 'node_modules/typescript/bin/tsc'), '-p', '.'], { cwd: program, env: ENV })
  const { stdout } = await run(process.execPath, ['main.ts', ...args], { cwd: program, env: ENV })
  return JSON.parse(stdout)
}

/** A free port whose next port is free too. */
async function freePortPair(): Promise<number> {
  for (;;) {
    const port = await listenOnce(0)
    if (port < 65_535 && (await listenOnce(port + 1).catch(() => 0)) !== 0) return port
  }
}

function listenOnce(port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', reject)
    server.listen(port, '127.0.0.1', () => {
      const taken = (server.address() as { port: number }).port
      server.close(() => resolve(taken))
    })
  })
}

const START_MS_MAX = 20_000

async function untilAnswered(url: string, exited: Promise<number | null>, output: () => string): Promise<unknown> {
  const deadline = performance.now() + START_MS_MAX
  let ended = false
  void exited.then(() => {
    ended = true
  })
  while (performance.now() < deadline) {
    if (ended) throw new Error(`the node ended: ${output()}`)
    const answer = await fetch(url).catch(() => null)
    if (answer?.ok) return answer.json()
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
  throw new Error(`no answer from ${url} in ${START_MS_MAX} ms: ${output()}`)
}
