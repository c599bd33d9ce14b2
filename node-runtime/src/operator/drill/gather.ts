/** Collects the evidence of a drill that has ended. What cannot be had stays null, and counts against the drill. */
import { setTimeout as sleep } from 'node:timers/promises'
import * as id from '@baton/shared/base/id-schemas'
import type { NodeId } from '@baton/shared/base/ids'
import * as z from 'zod'
import type { BatonClient } from '../../client/baton-client.ts'
import { type Access, type NodeAddress, urlsOf } from './access.ts'
import { type ClusterRecord, EVENTS_MAX, type Evidence, eventsSchema, type Step, stepOfKind } from './format.ts'
import type { Journal } from './journal.ts'
import { probeKey } from './probe-chain.ts'

/** For a node to get the last block. */
const CATCH_UP_MS = 10_000
const AGAIN_MS = 250

const versionSchema = z.string().max(64)
const resultSchema = z.object({ result: id.hash })

export async function gatherEvidence(access: Access, journal: Journal): Promise<Evidence> {
  const { plan, key, keyProof, addresses } = journal.beginning
  const records = await Promise.all(plan.parts.map((_, at) => recordOf(access, journal, at)))
  const height = Math.max(...records.map(({ probes }) => probes.at(-1)!.height))
  const nodes = await Promise.all(plan.nodes.map(({ node }) => resultOf(access, node, addresses, height)))
  return { plan, key, keyProof, steps: journal.steps, records, results: { height, nodes } }
}

/** For a proof that has to wait for the next block. */
export const PROOF_TIME = { retryForMs: CATCH_UP_MS }

async function recordOf(access: Access, journal: Journal, at: number): Promise<ClusterRecord> {
  const { plan, steps, beginning } = journal
  const [part, first] = [plan.parts[at]!, beginning.firsts[at]!]
  const { cluster } = part
  const { probes, unanswered } = journal.probesOf(at)
  const client = access.client(urlsOf(plan, part, beginning.addresses))
  const prove = (...[subject, fresh]: Parameters<BatonClient['proof']>) =>
    client.proof(subject, { ...PROOF_TIME, ...fresh }).then(
      ({ text }) => text,
      () => null,
    )
  const lastWithin = (from = Number.POSITIVE_INFINITY, to = Number.POSITIVE_INFINITY) => {
    const probe = probes.findLast((one) => one.at >= from && one.at + one.ms <= to)
    return probe === undefined ? null : prove({ transaction: probe.id })
  }
  const atOf = (kind: Step['kind']) => stepOfKind(steps, kind)?.at
  const movedAt = steps.find((step) => step.kind === 'moved' && step.cluster === cluster)?.at ?? atOf('holding')
  const [away, after, record, events] = await Promise.all([
    lastWithin(movedAt, atOf('returning')),
    lastWithin(atOf('whole')),
    prove({ query: `record/${probeKey(plan, cluster)}` }, { minHeight: probes.at(-1)!.height }),
    first.lastEvent === null ? null : eventsAfter(access, cluster, first.lastEvent).catch(() => null),
  ])
  return { cluster, probes, unanswered, events, proofs: { before: first.proof, away, after, record } }
}

async function eventsAfter(access: Access, cluster: string, last: number): Promise<ClusterRecord['events']> {
  const events = []
  for (let seen = last; events.length < EVENTS_MAX;) {
    const page = await access.arbiter(cluster).events(cluster, seen)
    if (page.length === 0) break
    events.push(...page)
    seen = page.at(-1)!.seq
  }
  return eventsSchema.parse(events.slice(0, EVENTS_MAX))
}

/** The result that this node has computed itself. */
async function resultOf(access: Access, node: NodeId, addresses: readonly NodeAddress[], height: number) {
  const until = performance.now() + CATCH_UP_MS
  try {
    let status = await access.statusOf(node, addresses)
    while (status.height < height && performance.now() < until) {
      await sleep(AGAIN_MS)
      status = await access.statusOf(node, addresses)
    }
    const block = await access.clientOf(node, addresses).block(height, { retryForMs: 0 })
    return { node, version: versionSchema.parse(status.version), result: resultSchema.parse(block).result }
  } catch {
    return { node, version: null, result: null }
  }
}
