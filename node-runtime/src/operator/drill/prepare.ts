/** DR1: plans a drill, and asks the arbiters and nodes whether it can run. Changes nothing. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { ClusterFacts } from '@baton/shared/insight/overview'
import { switchesIn } from '@baton/shared/insight/switches'
import type { Access, NodeAddress } from './access.ts'
import type { Part, Plan } from './format.ts'
import { type Planned, planDrill, type Wish } from './plan.ts'

export interface Prepared extends Planned {
  readonly addresses: readonly NodeAddress[]
  /** For each part, the number of the last event before the drill. Null: there is no event log. */
  readonly lastEvents: readonly (number | null)[]
}

const HOUR_MS = 3_600_000

/** @throws BatonError as `planDrill`; UNREACHABLE, UNAUTHENTICATED, GENESIS_INVALID */
export async function prepareDrill(access: Access, wish: Wish): Promise<Prepared> {
  const overview = await access.look()
  const { plan, stallMs, refusals } = planDrill(overview, wish)
  const addresses = await access.addresses(overview)
  const facts = plan.parts.map((part) => overview.clusters.find(({ cluster }) => cluster === part.cluster)!)
  const prepared = { plan, stallMs, addresses, lastEvents: facts.map(({ lastEvent }) => lastEvent) }
  // What follows would only repeat these in other words.
  if (refusals.length > 0) return { ...prepared, refusals }
  const asked = await Promise.all(
    plan.parts.flatMap((part, at) => [
      arbiterRefusal(access, plan, part),
      switchLimitRefusal(access, plan, facts[at]!, overview.at),
      ...facts[at]!.nodes.filter(({ up }) => up).map(({ node }) => nodeRefusal(access, node, addresses)),
    ]),
  )
  return { ...prepared, refusals: asked.filter((refusal) => refusal !== null) }
}

/** Also shows that the arbiter accepts the token. */
async function arbiterRefusal(access: Access, plan: Plan, part: Part): Promise<string | null> {
  try {
    await access.switchover(plan, part, (part.heir ?? part.home).node, { dryRun: true })
    return null
  } catch (error) {
    return `The arbiter of ${part.cluster} refuses: ${messageOf(error)}.`
  }
}

/** EL8: the way back must be within `switchesPerHour` too, also when the drill gives up at once. */
async function switchLimitRefusal(
  access: Access,
  plan: Plan,
  facts: ClusterFacts,
  now: number,
): Promise<string | null> {
  const { cluster, policy, lastEvent } = facts
  if (lastEvent === null || plan.parts.some((part) => part.cluster === cluster && part.heir === null)) return null
  const { events } = await access.arbiter(cluster).eventsBefore(cluster, lastEvent + 1)
  const made = switchesIn((events as readonly ChainedEvent[]).toReversed()).filter(
    ({ at, cause }) => now - at < HOUR_MS && (cause === 'planned' || cause === 'resigned'),
  ).length
  const needed = plan.crash === null ? 2 : 1
  if (made + needed <= policy.switchesPerHour) return null
  return `${cluster} has used ${made} of its ${policy.switchesPerHour} switches an hour (switchesPerHour), and the drill needs ${needed}.`
}

/** Each node of a cluster takes probes, and is asked for its result. @throws BatonError GENESIS_INVALID */
async function nodeRefusal(access: Access, node: string, addresses: readonly NodeAddress[]): Promise<string | null> {
  const status = await access.statusOf(node, addresses).catch(messageOf)
  if (typeof status === 'string') {
    return `This command does not reach the API of ${node}: ${status}. If it asks for a token, set BATON_API_TOKEN_FILE and name the node with --url.`
  }
  if (status.genesis === genesisHash(sha256, access.trusted.genesis)) return null
  throw new BatonError('GENESIS_INVALID', `${node} has another genesis document than the one of --genesis`, {
    remedy: 'give genesis.json of the network that you drill',
  })
}
