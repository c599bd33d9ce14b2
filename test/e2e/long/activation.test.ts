/** The members of a network with earlier ledger rules activate later ones, under load. */

import { generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import type { Height } from '@baton/shared/base/ids'
import { KNOWN_RULES } from '@baton/shared/core/chain/execution/rules-votes'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import type { Action, Receipt } from '@baton/shared/core/chain/types'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { loadKey, type ReadyTransaction, signAction } from '../../../node-runtime/src/client/index.ts'
import { nowMs } from '../../../node-runtime/src/trial/local-network/now.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { signBundle } from '../../support/e2e/bundle.ts'
import { baton } from '../../support/e2e/command.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { verifiedFolder } from '../../support/e2e/verified-folder.ts'

/** Blocks between the votes and the height. */
const AHEAD = 30

let network: E2eNetwork

beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [2, 2], preset: 'metro', rules: 1 })
})
afterAll(() => network?.stop())

async function submit(transaction: Promise<ReadyTransaction>): Promise<Receipt> {
  return (await network.client().submit((await transaction).bytes)).receipt
}

/** A transaction of format 1. */
function send(pair: KeyPair, action: Action): Promise<Receipt> {
  return submit(signAction({ network: network.files.genesis.network, pair }, action))
}

/** A transaction of format 2. */
function sendBundle(pair: KeyPair, ...actions: readonly OwnedAction[]): Promise<Receipt> {
  return submit(signBundle(network.files.genesis, pair, network.timeline.height + 1_000, ...actions))
}

test('[LE14, LE16, LE19] a network with version 1 of the ledger rules begins version 2 without a stop', async () => {
  const owners = await Promise.all(network.files.owners.map(({ keyFile }) => loadKey(keyFile)))
  const [owner] = owners as [KeyPair]
  const people = await Promise.all([1, 2, 3].map(() => generateKeyPair()))
  const load = await SteadyLoad.start(network, { perSecond: 30 })
  const records = people.map((creator, i) => ({ creator, other: people[(i + 1) % 3]!, key: `old/${i}` }))
  for (const { creator, other, key } of records) {
    for (const writer of [creator, other])
      expect(await send(writer, { kind: 'put', key, value: '' })).toMatchObject({ ok: true })
  }
  expect(await send(owner, { kind: 'mint', to: people[0]!.publicKey, amount: 100 })).toMatchObject({ ok: true })

  const votedAt = nowMs()
  const start = network.timeline.height + AHEAD
  for (const [i, pair] of owners.entries())
    await send(pair, { kind: 'put', key: `rules/2/c${i + 1}`, value: `${start}` })
  for (const { files } of network.nodes) {
    const begun = async () => (await network.status(files.node))?.rules?.version === 2
    await waitFor(`version 2 on ${files.node}`, 60_000, begun)
    expect((await network.status(files.node))?.rules).toMatchObject({ version: 2, from: { 2: start } })
  }
  await load.more(100)
  // As long as a master that is silent for a moment may take.
  const { masterTtlMs } = network.files.genesis.clusters[0]!.policy
  expect(network.timeline.longestGapMs(votedAt, nowMs())).toBeLessThan(masterTtlMs)

  for (const { creator, other, key } of records) {
    const put = { kind: 'put', key, value: 'new' } as const
    expect(await send(other, put)).toMatchObject({ code: 'NOT_AUTHORIZED' })
    expect(await sendBundle(other, put)).toMatchObject({ code: 'NOT_AUTHORIZED' })
    expect(await sendBundle(creator, put, { kind: 'put', key: `${key}/2`, value: '' })).toMatchObject({ ok: true })
  }
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})

test('[LE9, LE16] afterwards, transactions of another network or time and minting beyond the limit are refused', async () => {
  const owners = await Promise.all(network.files.owners.map(({ keyFile }) => loadKey(keyFile)))
  const [owner, other] = owners as [KeyPair, KeyPair]
  const { genesis } = network.files
  const put = { kind: 'put', key: 'new', value: '' } as const
  const { height } = (await network.status('c1-n1'))!
  const foreign = submit(signBundle({ ...genesis, createdAt: '' }, owner, height + 100, put))
  await expect(foreign).rejects.toMatchObject({ code: 'TRANSACTION_NETWORK' })
  const late = submit(signBundle(genesis, owner, height, put))
  await expect(late).rejects.toMatchObject({
    code: 'TRANSACTION_REJECTED',
    message: expect.stringContaining('EXPIRED'),
  })

  const mint = (amount: number) => send(owner, { kind: 'mint', to: other.publicKey, amount })
  expect(await mint(50)).toMatchObject({ ok: true })
  const actions = [{ kind: 'set', setting: 'units', value: 200 }] as const
  const { id } = await sendBundle(owner, { kind: 'propose', actions, until: (height + 100) as Height })
  expect(await sendBundle(other, { kind: 'approve', proposal: id })).toMatchObject({
    ok: true,
    data: { executed: true },
  })
  expect(await mint(51)).toMatchObject({ code: 'ABOVE_LIMIT' })
  expect(await mint(50)).toMatchObject({ ok: true })
})

test('[BK3] a folder that has both versions of the ledger rules verifies', async () => {
  expect(await verifiedFolder(network, 'c1-n1')).toMatchObject({ lacks: null })
})

test.each([1, 2, 3] as const)('[LE19] a network with version %i goes straight to the newest rules', async (rules) => {
  const own = await E2eNetwork.start({ clusters: [1, 1], preset: 'metro', rules })
  onTestFinished(() => own.stop())
  const { genesisFile, nodes, owners } = own.files
  // An idle chain makes a block in ten seconds, so this height is still ahead after both commands.
  const start = (await own.agreed()) + AHEAD
  for (const { keyFile } of owners) {
    const options = ['--genesis', genesisFile, '--owner-key', keyFile, '--url', nodes[0]!.apiAddress, '--yes']
    expect(await baton('rules', 'vote', `${KNOWN_RULES}`, '--at', `${start}`, ...options)).toMatchObject({ status: 0 })
  }
  const load = await SteadyLoad.start(own, { perSecond: 30 })
  for (const { node } of nodes) {
    const inForce = async () => (await own.status(node))?.rules
    await expect
      .poll(inForce, { timeout: 60_000 })
      .toMatchObject({ version: KNOWN_RULES, from: { [KNOWN_RULES]: start } })
  }
  await load.more(30)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})
