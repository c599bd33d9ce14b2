/** Runs `docs/start/one-machine.md` and `docs/ledger/first-program.md` as a reader does: every command as printed, in order, in two terminals. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { blocksOf, codeSpansOf, page, sectionOf } from '../../tidy/markdown.ts'
import { printedUntil } from '../demo-process.ts'

const ROOT = join(import.meta.dirname, '../../..')
const PAGE = readFileSync(join(ROOT, 'docs/start/one-machine.md'), 'utf8')

let folder: string
let environment: NodeJS.ProcessEnv
let network: ChildProcess | undefined
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-one-machine-'))
  const baton = join(folder, 'baton')
  writeFileSync(baton, `#!/bin/sh\nexec "${process.execPath}" "${batonScript()}" "$@"\n`)
  chmodSync(baton, 0o755)
  environment = { ...process.env, PATH: `${folder}:${process.env.PATH}` }
})
afterEach(stopNetwork)
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('the quickstart begins with a healthy network, and its commands and the first program work as printed', async () => {
  await follow('Start a network', 8)
  expect(bash('baton status').stdout).toSatisfy(isHealthy)
  await follow('Write and read', 8)
  const { text } = page('docs/ledger/first-program.md')
  const library = JSON.stringify(join(ROOT, 'node-runtime/src/client/index.ts'))
  writeFileSync(join(folder, 'pay.mts'), blocksOf(text, 'ts')[0]!.replace("'@baton/node/client'", library))
  expect(bash(`"${process.execPath}" pay.mts`)).toMatchObject({ stderr: '', stdout: blocksOf(text, 'text')[0] })
  await follow('Change the master', 8)
})

test('a network without a control plane is healthy', async () => {
  await follow('Without a control plane', 3)
  expect(bash('baton status').stdout).toSatisfy(isHealthy)
})

test('a network whose member wants no standby becomes ready too', async () => {
  bash('baton network init --network one --out one --layout custom --clusters c1 --sites x --nodes-per-cluster 1')
  await runUntilReady('baton network run one')
})

test('the quickstart runs on other ports with the options of the reference', async () => {
  const init = /^baton network init .*/m.exec(PAGE)![0].replace('data/trade', 'moved')
  const options = fromDetails(/^--base-port .* --authority-url/)
  expect(bash(`${init} ${options}`).status).toBe(0)
  await runUntilReady('baton network run moved')
  expect(bash(`${fromDetails(/^export BATON_URL/)}; baton status`).stdout).toSatisfy(isHealthy)
  expect(bash(`baton control-plane check ${options.split(' ').at(-1)} --genesis moved/genesis.json`).status).toBe(0)
  expect(standing(), 'nodes on the usual ports').toBe(0)
})

test('the network without a control plane runs on other ports with the option of the reference', async () => {
  const [init] = /^baton network init .*/m.exec(sectionOf(PAGE, 'Without a control plane'))!
  expect(bash(`${init.replace('data/alone', 'moved-alone')} ${fromDetails(/^--base-port \d+$/)}`).status).toBe(0)
  await runUntilReady('baton network run moved-alone')
  expect(bash(`${fromDetails(/^export BATON_URL/)}; baton status`).stdout).toSatisfy(isHealthy)
  expect(standing(), 'nodes on the usual ports').toBe(0)
})

test('a control plane with the trial certificate is accepted only with NODE_EXTRA_CA_CERTS', async () => {
  const founding = page('docs/network/founding.md').text
  const url = fromDetails(/^https:\/\/127\.0\.0\.1/, founding)
  expect(bash(fromDetails(/^openssl req/, founding)).status).toBe(0)
  expect(bash(`baton network init --network tls --out tls --authority-url ${url}`).status).toBe(0)
  start(`baton control-plane run tls/control-plane --authority-key tls/authority/authority.key.json \
    --listen ${new URL(url).host} --certificate tls.pem --certificate-key tls.key`)
  const check = `baton control-plane check ${url} --genesis tls/genesis.json`
  await expect
    .poll(() => bash(`NODE_EXTRA_CA_CERTS=$PWD/tls.pem ${check}`), { timeout: 60_000 })
    .toMatchObject({ status: 0 })
  const { status, stdout } = bash(check)
  expect(status).not.toBe(0)
  expect(stdout).toMatch(/self.signed certificate.*NODE_EXTRA_CA_CERTS/s)
})

/** The first inline code of the details of a page that matches. */
function fromDetails(pattern: RegExp, text = PAGE): string {
  const code = codeSpansOf(sectionOf(text, 'Details')).find((span) => pattern.test(span))
  expect(code, pattern.source).toBeDefined()
  return code!
}

function start(command: string): ChildProcess {
  network = spawn('bash', ['-c', `exec ${command}`], { cwd: folder, env: environment })
  return network
}

async function runUntilReady(command: string): Promise<void> {
  expect((await printedUntil(start(command), /^The network is /)).at(-1)).toBe('The network is ready.')
}

function isHealthy(stdout: string): boolean {
  return stdout.includes(' ok\n') && !stdout.includes('To do:')
}

/** @param nodes how many the network has */
async function follow(heading: string, nodes: number): Promise<void> {
  const blocks = blocksOf(sectionOf(PAGE, heading), 'sh')
  expect(blocks.length).toBeGreaterThan(0)
  // A reader keeps the terminal, and so its variables.
  let terminal = ''
  for (const block of blocks) {
    const [before, running] = block.split(/^(?=baton network run)/m) as [string, string?]
    const { status, stdout, stderr } = bash(`${terminal}\n${before}`)
    expect(status, `${before}\n${stdout}${stderr}`).toBe(0)
    terminal += before.match(/^export .*$/gm)?.join('\n') ?? ''
    if (running === undefined) continue
    await runUntilReady(running)
    expect(standing()).toBe(nodes)
  }
}

/** How many nodes run and follow their master, or lead. */
function standing(): number {
  return bash('baton status').stdout.match(/ (master|standby|ordinary) /g)?.length ?? 0
}

function bash(script: string) {
  // Bash takes a socket on its input for a remote login, and may then read the startup files of the machine.
  return spawnSync('bash', ['--norc', '-euo', 'pipefail', '-c', script], {
    cwd: folder,
    encoding: 'utf8',
    env: environment,
  })
}

async function stopNetwork(): Promise<void> {
  if (network === undefined || network.exitCode !== null) return
  const ended = once(network, 'exit')
  network.kill('SIGTERM')
  await ended
}
