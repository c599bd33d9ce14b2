/** DR6: what the proofs in the evidence show, from genesis alone. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { Hash } from '@baton/shared/base/ids'
import { resultHash } from '@baton/shared/core/chain/chain'
import * as z from 'zod'
import { verifyProofFile } from '../../../client/anchor.ts'
import type { Trusted } from '../access.ts'
import type { ClusterRecord, Evidence, Plan } from '../format.ts'
import { hashAfter, hashOfPlan, probeKey, probeValue } from '../probe-chain.ts'

/** The master of a cluster in the block of a probe. */
export interface Moment {
  readonly probe: string
  readonly height: number
  readonly master: string | null
  readonly epoch: number
}

export interface ProvenCluster {
  readonly before: Moment
  readonly away: Moment | null
  readonly after: Moment | null
  /** How many of the probes are in the chain; null without a proof. */
  readonly executed: number | null
}

/** The block of a probe. */
export interface ProbeBlock {
  /** Of the probe, from 1. */
  readonly number: number
  readonly height: number
  readonly time: number
  readonly result: Hash
}

export interface Proven {
  /** Those that had admitted the key at `keyState`, which the signer has chosen. */
  readonly members: readonly string[]
  readonly keyState: { readonly height: number; readonly time: number }
  /** By the id of a probe. Apart from the moments, which are part of the findings in a file. */
  readonly blocks: ReadonlyMap<string, ProbeBlock>
  /** In the order of the parts of the plan. */
  readonly clusters: readonly ProvenCluster[]
}

const putSchema = z.object({ key: z.string(), value: z.string() })
const probeShown = z.object({
  id: id.hash,
  height: id.count,
  time: z.number(),
  transaction: z.object({ sender: z.string(), action: putSchema.optional(), actions: z.tuple([putSchema]).optional() }),
  receipt: z.object({ ok: z.literal(true) }),
  votes: z.array(z.object({ cluster: z.string(), node: z.string().nullable(), epoch: id.count })),
})
const recordShown = z.object({
  path: z.string(),
  height: id.count,
  value: z.object({ version: id.count, value: z.string(), transaction: id.hash }).nullable(),
})
const keyShown = z.object({
  path: z.string(),
  height: id.count,
  time: z.number(),
  value: z.array(z.object({ member: z.string() })),
})

/** @throws BatonError PROOF_INVALID */
export async function openProofs(evidence: Evidence, trusted: Trusted): Promise<Proven> {
  const { plan, key, records } = evidence
  const isInOrder =
    records.length === plan.parts.length && records.every(({ cluster }, at) => cluster === plan.parts[at]!.cluster)
  if (!isInOrder || plan.network !== trusted.genesis.network)
    throw invalid('it is of other clusters, or of another network')
  const admitted = await shown(keyShown, evidence.keyProof, trusted)
  if (admitted.path !== `key/${key}`) throw invalid('it has the proof of another key')
  const clusters: ProvenCluster[] = []
  const blocks = new Map<string, ProbeBlock>()
  for (const record of records) {
    const { before, away, after } = record.proofs
    const moment = async (proof: string) => {
      const { block, ...found } = await momentOf(proof, evidence, record, trusted)
      blocks.set(found.probe, block)
      return found
    }
    clusters.push({
      before: await moment(before),
      away: away === null ? null : await moment(away),
      after: after === null ? null : await moment(after),
      executed: await executedOf(plan, record, trusted),
    })
  }
  const keyState = { height: admitted.height, time: admitted.time }
  return { members: admitted.value.map(({ member }) => member), keyState, clusters, blocks }
}

/** The probe binds the plan and the key of the report to the chain: another key cannot sign a changed report again. */
async function momentOf(
  proof: string,
  { plan, key }: Evidence,
  record: ClusterRecord,
  trusted: Trusted,
): Promise<Moment & { readonly block: ProbeBlock }> {
  const { id: probe, height, time, transaction, votes } = await shown(probeShown, proof, trusted)
  const put = transaction.action ?? transaction.actions?.[0]
  const number = record.probes.findIndex((one) => one.id === probe) + 1
  if (transaction.sender !== key) throw invalid('another key has signed its probes')
  if (number === 0 || put?.key !== probeKey(plan, record.cluster) || put.value !== valueAt(plan, record, number)) {
    throw invalid('its plan or its list of probes differs from what the chain has')
  }
  const { node: master = null, epoch = 0 } = votes.find(({ cluster }) => cluster === record.cluster) ?? {}
  // The check of the proof has compared these parts with the header of the next block.
  const { parts } = JSON.parse(proof.replace(/^\uFEFF/, '')).evidence.transactions[probe].proof
  return { probe, height, master, epoch, block: { number, height, time, result: resultHash(sha256, parts) } }
}

async function executedOf(plan: Plan, record: ClusterRecord, trusted: Trusted): Promise<number | null> {
  const { cluster, probes, proofs } = record
  if (proofs.record === null) return null
  const { path, height, value } = await shown(recordShown, proofs.record, trusted)
  if (path !== `record/${probeKey(plan, cluster)}` || height < probes.at(-1)!.height) {
    throw invalid(`it has the proof of another record than that of ${cluster}, or of an earlier state`)
  }
  if (value === null) return 0
  const { version } = value
  // A probe may have executed without an answer. Several have, if the host of the drill lost the end of its journal.
  if (version > probes.length + 1) return version
  const isListed =
    value.value === valueAt(plan, record, version) &&
    value.transaction === (probes[version - 1]?.id ?? value.transaction)
  if (!isListed) throw invalid(`the chain has other probes of ${cluster} than the report`)
  return version
}

function valueAt(plan: Plan, { probes }: ClusterRecord, number: number): string {
  return probeValue(number, probes.slice(0, number - 1).reduce(hashAfter, hashOfPlan(plan)))
}

async function shown<Shown>(schema: z.ZodType<Shown>, proof: string, trusted: Trusted): Promise<Shown> {
  const { data } = schema.safeParse((await verifyProofFile(proof, trusted)).shows)
  if (data === undefined) throw invalid('one of its proofs is about something else')
  return data
}

export function invalid(why: string): BatonError {
  return new BatonError('PROOF_INVALID', `the report is not valid: ${why}`, {
    remedy: 'do not rely on this file; ask for the report as `baton drill` has written it',
  })
}
