/**
 * A network of 0.3.0 with many records is upgraded, votes for version 4 of the ledger rules, and gets the new state tree under load (LE51). Measures what
 * its writers notice. Fails if a write fails, a master changes, the nodes disagree, or a full bucket has not split.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { BatonClient, loadKey } from '../../node-runtime/src/client/index.ts'
import { signPut } from '../../node-runtime/src/client/sign.ts'
import { batonWithin } from '../support/e2e/command.ts'
import { lengthen } from '../support/e2e/longer-chain.ts'
import type { E2eNetwork } from '../support/e2e/network.ts'
import { CROWD } from '../support/reference-tree.ts'
import { startReleasedNetwork } from '../support/released/programs.ts'
import { RELEASES } from '../support/released/releases.ts'
import { bulkKey, plantRecords } from './bulk-state.ts'
import { round, type Summary, summarize } from './statistics.ts'

export interface NewTreeFigures {
  readonly records: number
  readonly members: number
  /** What the dry run of the vote says of the size. */
  readonly estimate: number
  /** From the agreed height until every bucket has had its turn. */
  readonly seconds: number
  readonly latencyMs: { readonly before: Summary; readonly meanwhile: Summary }
  /** Of `SAMPLES` records. */
  readonly splitPercent: number
}

const RELEASE = RELEASES.find(({ version }) => version === '0.3.0')!
const CHANGE_BLOCKS = 4_096
/** Blocks between the votes and the agreed height. */
const AHEAD = 500
const WRITERS = 4
const SAMPLES = 200
const COMMAND_MS_MAX = 120_000

export async function measureNewTree(records: number, members: number): Promise<NewTreeFigures> {
  const released = await startReleasedNetwork(RELEASE, { clusters: Array.from({ length: members }, () => 1) })
  const { network } = released
  try {
    const { genesis, nodes, owners } = network.files
    const client = network.client()
    await client.execute(
      await generateKeyPair(),
      CROWD.map((key) => ({ kind: 'put', key, value: key }) as const),
    )
    await addRecords(network, records)
    await released.upgradeControlPlane()
    for (const { node } of nodes) await released.upgradeNode(node)
    const at = (await client.status()).height + AHEAD
    const estimate = await dryRun(network, at)
    for (const { cluster, keyFile } of owners) {
      await client.execute(await loadKey(keyFile), [{ kind: 'put', key: `rules/4/${cluster}`, value: String(at) }])
    }
    const epochs = JSON.stringify(await network.epochs())
    const writes = await writeUpTo(network, at + CHANGE_BLOCKS)
    await network.agreed()
    if (JSON.stringify(await network.epochs()) !== epochs) throw new Error('a master has changed')
    const depthOf = async (key: string) => (await client.query(`record/${key}`)).proof!.state.siblings.length
    if ((await depthOf(CROWD[0]!)) === 4) throw new Error('a full bucket has not split')
    const proving = new BatonClient({ urls: nodes.map(({ apiAddress }) => apiAddress), genesis })
    await proving.provenQuery(`record/${CROWD[0]}`).finally(() => proving.close())
    let split = 0
    for (let sample = 0; sample < SAMPLES; sample++) if ((await depthOf(bulkKey(sample))) > 4) split++
    const { before = [], meanwhile = [] } = Object.groupBy(writes, ({ height }) =>
      height < at ? 'before' : 'meanwhile',
    )
    return {
      records,
      members,
      estimate,
      seconds: round((meanwhile.at(-1)!.ended - meanwhile[0]!.ended) / 1_000),
      latencyMs: { before: summarize(before.map(({ ms }) => ms)), meanwhile: summarize(meanwhile.map(({ ms }) => ms)) },
      splitPercent: round((100 * split) / SAMPLES),
    }
  } finally {
    await network.stop()
  }
}

/** Afterwards 0.3.0 runs with them. */
async function addRecords(network: E2eNetwork, records: number): Promise<void> {
  const { genesis, nodes } = network.files
  // The block that certifies the last write must be executed everywhere.
  await sleep(2_000)
  await network.agreed()
  for (const { node } of nodes) await network.node(node).kill()
  const plant = (folder: string) => plantRecords(folder, { records, model: CROWD[0]!, splits: false })
  await lengthen(genesis, nodes, { blocks: 2, records: 1, plant })
  for (const { node } of nodes) network.start(node)
  await network.whole()
  await network.client().execute(await generateKeyPair(), [{ kind: 'put', key: 'running', value: '' }])
}

async function dryRun({ files }: E2eNetwork, at: number): Promise<number> {
  const options = ['--at', String(at), '--genesis', files.genesisFile, '--url', files.nodes[0]!.apiAddress]
  const { status, output, errors } = await batonWithin(
    COMMAND_MS_MAX,
    'rules',
    'vote',
    '4',
    ...options,
    '--dry-run',
    '--json',
  )
  if (status !== 0) throw new Error(errors)
  return JSON.parse(output).oldClients.entries
}

/** Each writer sends one record after the other. */
async function writeUpTo(network: E2eNetwork, last: number) {
  const client = network.client()
  const signer = { network: network.files.genesis.network, pair: await generateKeyPair() }
  const writes: { readonly height: number; readonly ms: number; readonly ended: number }[] = []
  const writer = async (_: unknown, own: number) => {
    for (let number = 0; (writes.at(-1)?.height ?? 0) < last; number++) {
      const { bytes } = await signPut(signer, { key: `load/${own}/${number}`, value: '' })
      const began = performance.now()
      const { height, receipt } = await client.submit(bytes)
      if (!receipt.ok) throw new Error(`a write has failed: ${receipt.why}`)
      writes.push({ height, ms: performance.now() - began, ended: performance.now() })
    }
  }
  await Promise.all(Array.from({ length: WRITERS }, writer))
  return writes
}
