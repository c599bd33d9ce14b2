/** A module that is not deterministic splits the masters, and the operators do what `baton status` says. */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Remedy, Step } from '@baton/shared/formats/remedy'
import { expect, onTestFinished, test, vi } from 'vitest'
import { generateKeyPair, ownAction } from '../../../node-runtime/src/client/index.ts'
import { readModuleFile } from '../../../node-runtime/src/daemon/chain/application/module-file.ts'
import { install } from '../../../node-runtime/src/daemon/chain/application/module-folder.ts'
import { agreedHeight, readStatuses } from '../../../node-runtime/src/trial/local-network/node-status.ts'
import { baton } from '../../support/e2e/command.ts'
import { follow } from '../../support/e2e/follow.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const MODULE = join(import.meta.dirname, '../../support/samples/caching-module.mjs')
const SLOWLY = { timeout: 90_000, interval: 500 }
/** More than the log of a master has. */
const BLOCKS = 200

type Problem = { readonly code: string; readonly evidence: readonly string[]; readonly remedy: Remedy }

test('[LE55] status names the transaction at which two members differ from two, and its remedy ends the stall, with a retention', async () => {
  const network = await E2eNetwork.start({
    clusters: [2, 2, 2, 2],
    preset: 'metro',
    module: MODULE,
    prepare({ nodes }) {
      for (const { dataFolder, configFile } of nodes) {
        install(dataFolder, readModuleFile(MODULE))
        appendFileSync(configFile, '\n[consensus]\ngatherMs = 0\n[history]\nkeep = "10s"\nlastCopy = "drop"\n')
      }
    },
  })
  onTestFinished(() => network.stop())
  const names = network.nodes.map(({ files }) => files.node)
  const statuses = () => Promise.all(names.map((name) => network.status(name)))
  const [client, ann] = [network.client(), await generateKeyPair()]
  const put = () => client.execute(ann, { kind: 'put', key: 'r', value: 'v' })
  await client.execute(ann, [ownAction('rate', { rate: 1 }), ownAction('charge', {})])
  await client.execute(ann, ownAction('rate', { rate: 2 }))
  await network.agreed()
  const restarted = names.filter((name) => name < 'c3')
  for (const some of [restarted.filter((name) => name.endsWith('2')), restarted.filter((name) => name.endsWith('1'))]) {
    for (const name of some) network.signal(name, 'SIGTERM')
    for (const name of some) await network.ended(name).then(() => network.start(name))
    await network.whole()
  }
  while ((await put()).height < BLOCKS);
  await vi.waitUntil(async () => (await statuses()).every((status) => (status?.blocks?.first ?? 0) > 10), SLOWLY)

  const { id, height } = await client.execute(ann, ownAction('charge', {}))
  async function firstProblem(): Promise<Problem | undefined> {
    const { output } = await baton('status', '--json', '--url', network.node('c1-n1').files.apiAddress)
    return JSON.parse(output.split('\n')[0]!).network.diagnosis.problems[0]
  }
  await expect.poll(firstProblem, SLOWLY).toMatchObject({
    code: 'results-differ',
    evidence: expect.arrayContaining([`block ${height}, first in transaction ${id}`]),
  })
  /** Empty when all nodes have one later result. */
  async function nextSteps(): Promise<readonly Step[] | false> {
    if ((agreedHeight(await readStatuses(network.files.nodes)) ?? 0) > height) return []
    const steps = (await firstProblem())?.remedy.steps ?? []
    return steps.some((step) => step.kind === 'run' && step.command.includes('rebuild')) && steps
  }
  for (let rebuilt = 0, steps = await vi.waitUntil(nextSteps, SLOWLY); steps.length > 0; rebuilt++) {
    expect(rebuilt).toBeLessThan(names.length)
    for (const step of steps) await follow(network, step)
    await vi.waitUntil(async () => (await statuses()).every((status) => (status?.height ?? 0) >= height), SLOWLY)
    steps = await vi.waitUntil(nextSteps, SLOWLY)
  }
  expect((await put()).receipt.ok).toBe(true)
  const taken = names.flatMap((name) => network.events(name)).filter(({ event }) => event === 'state-taken')
  expect(Math.min(...taken.map((event) => Number(event.height))), 'the first state is the certified one').toBe(
    height - 1,
  )
}, 600_000)
