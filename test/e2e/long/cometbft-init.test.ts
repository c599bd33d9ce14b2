/** From a running validator to a cluster of three hosts without a control plane, by the commands of docs/validator/cometbft.md and those that they print. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import type { NodeStatus } from '../../../node-runtime/src/api/node-service.ts'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { Watchdog } from '../../../node-runtime/src/platform/program/watchdog.ts'
import { CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { NodeProcess } from '../../../node-runtime/src/trial/local-network/node-process.ts'
import { baton } from '../../support/e2e/command.ts'
import { VERSIONS } from '../../support/engines/versions.ts'
import { page, shellBlocksOf } from '../../tidy/markdown.ts'

const SOON = { timeout: 120_000, interval: 1_000 }
/** Before the printed commands that need it. */
const CONTEXT = /BATON_CONTEXT=(\S+) /
const { program } = VERSIONS[1]
const folder = mkdtempSync(join(tmpdir(), 'baton-init-'))
const watchdog = new Watchdog()
const nodes: NodeProcess[] = []
let chain: CometbftChain

afterAll(async () => {
  for (const node of nodes) {
    await node.kill()
    killEngine(node.files.dataFolder)
  }
  chain?.stop()
  watchdog.stop()
  rmSync(folder, { recursive: true, force: true })
})

async function fivePorts(): Promise<number> {
  const ports = await freePorts(5)
  return ports[4]! - ports[0]! === 4 ? ports[0]! : fivePorts()
}

/** The words after `baton` of the line that begins so. */
function wordsOf(text: string, start: string): string[] {
  const lines = text.split('\n').map((line) => line.trim().replace(CONTEXT, ''))
  return lines
    .find((line) => line.startsWith(start))!
    .split(' ')
    .slice(1)
}

test('[CLI27, SG3, SH5] one command writes a cluster with shares that takes over a running validator, and fails over by itself', {
  timeout: 400_000,
}, async () => {
  chain = await CometbftChain.create(
    join(folder, 'chain'),
    { c1: ['old'], v2: ['v2'], v3: ['v3'], v4: ['v4'] },
    1_000,
    program,
  )
  for (const { name } of chain.homes) chain.start(name)
  await chain.reaches('v2', 2)
  const ports = [await fivePorts(), await fivePorts(), await fivePorts()]
  const manual = shellBlocksOf(page('docs/validator/cometbft.md').text)
    .map(({ text }) => text)
    .join('\n')
  const here: Readonly<Record<string, string>> = {
    '~/.gaia': chain.home('old').folder,
    gaiad: program,
    'val1.example.org,val2.example.org,val3.example.org': ports.map((port) => `127.0.0.1:${port}`).join(','),
    cluster: join(folder, 'cluster'),
  }
  const init = await baton(...wordsOf(manual, 'baton cometbft init').map((word) => here[word] ?? word))
  expect(init).toMatchObject({ status: 0, errors: '' })
  vi.stubEnv('BATON_CONTEXT', CONTEXT.exec(init.output)![1])
  const printed = (start: string) => wordsOf(init.output.replaceAll('/var/lib/baton', `${here.cluster}/nodes`), start)

  const key = join(chain.home('old').folder, 'config/priv_validator_key.json')
  const split = printed('baton cometbft split').map((word) => (word.endsWith('.json') ? key : word))
  expect(await baton(...split, '--out', join(folder, 'shares'))).toMatchObject({ status: 0 })

  watchdog.start()
  for (const node of ['n1', 'n2', 'n3']) {
    const own = join(here.cluster!, 'nodes', node)
    const files = { node, folder: own, configFile: join(own, 'baton.toml'), dataFolder: join(own, 'data') } as NodeFiles
    const addShare = printed('baton cometbft add-share').map((word) =>
      word.replace('NODE', node).replace('FILE', join(folder, `shares/${node}.share.json`)),
    )
    expect(await baton(...addShare)).toMatchObject({ status: 0 })
    expect(await baton('config', 'check', files.configFile)).toMatchObject({ status: 0 })
    const options = { logFile: join(own, 'node.log'), environment: {}, watchdog, onEvent() {}, onDeath() {} }
    nodes.push(new NodeProcess(files, options))
  }
  for (const node of nodes) node.start()
  const ask = async (at: number, path: string) => (await fetch(`http://127.0.0.1:${ports[at]! + 1}${path}`)).text()
  const status = async (at: number) => JSON.parse(await ask(at, '/v1/status')) as NodeStatus
  const logOf = (at: number) => readFileSync(join(nodes[at]!.files.folder, 'node.log'), 'utf8')
  await expect.poll(() => nodes.every((_, at) => logOf(at).includes('engine-ready')), SOON).toBe(true)
  const adopted = async () => {
    if ((await status(0)).role !== 'master') await baton(...printed('baton switchover'))
    return baton(...printed('baton cometbft adopt'), '--yes')
  }
  await expect.poll(adopted, SOON).toMatchObject({ status: 0 })
  expect([chain.runs('old'), logOf(0).includes('engine-key-')]).toEqual([false, false])
  await chain.allVote('v2')

  const reasons = async () =>
    (await Promise.all([0, 1, 2].map((at) => ask(at, '/health')))).map((text) => JSON.parse(text).reasons)
  await expect.poll(reasons, SOON).toEqual([[], [], []])
  // SG8 without a control plane.
  const votes = { status: 0, output: expect.stringMatching(/^validator votes in its chain/) }
  await expect.poll(() => baton(...printed('baton status')), SOON).toMatchObject(votes)
  const explained = async () => (await baton('explain', 'validator')).output
  await expect.poll(explained, SOON).toMatch(/^validator votes in its chain.*\nYes: .*The engine of n3 is ready/s)
  expect(await baton(...printed('baton status'))).toMatchObject({ status: 0 })
  expect(await ask(0, '/metrics')).not.toContain('baton_authority_connected')
  // SG10
  const ofLedger = /own chain|chain moves|Votes in the last day|ENGINE HEIGHT|directory|control plane/
  expect((await baton(...printed('baton status'), '--check')).output + (await explained())).not.toMatch(ofLedger)
  expect(await ask(0, '/metrics')).toMatch(
    /^baton_block_due 0$.*^baton_cluster_can_fail_over\{cluster="validator"\} 1$/ms,
  )
  await nodes[0]!.kill()
  await chain.allVote('v2')
  // The first node of the context is dead.
  await expect
    .poll(explained, SOON)
    .toMatch(/^NO: if n. died now.*no majority of the arbiter nodes is left: start n1/ms)
  await expect.poll(() => ask(1, '/metrics'), SOON).toMatch(/^baton_cluster_can_fail_over\{.*\} 0$/m)

  nodes[0]!.start()
  await expect
    .poll(() => baton(...printed('baton switchover')).then(() => status(0)), SOON)
    .toMatchObject({ role: 'master' })
  await chain.allVote('v2')
  expect(await chain.evidence('v2', await chain.height('v2'))).toEqual([])
})
