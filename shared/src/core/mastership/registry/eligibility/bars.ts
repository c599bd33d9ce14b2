/** RG9: bars, which exclude a node from becoming master, and how they are lifted. */
import { compareTokens, type NodeId, sameToken, type UnixMs, type Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import type { OrderView, RegistryView } from '../../../../formats/registry-view.ts'
import type { Refusal, RegistryInput, RegistryStep } from '../messages.ts'
import { accepted, changed, eventOf } from '../outcome.ts'
import { evidenceOf, refuse } from '../refused-request.ts'
import { type FoundedRegistry, type Hearing, type RegistryState, tokenOf } from '../types.ts'
import { refusal } from './electable.ts'

type Input<Name extends RegistryInput['kind']> = Extract<RegistryInput, { readonly kind: Name }>
type Founded = RegistryState & { readonly registry: FoundedRegistry }

/** The node's results agree with every certificate: lifts its bar, or notes the height if only an operator may lift it. */
export function verified(state: Founded, input: Input<'verified'>): RegistryStep {
  const { registry } = state
  const { node: who, height } = input
  const evidence = evidenceOf(input)
  const wrong = verifiedRefusal(registry, state.hearing, input)
  if (wrong !== null) return refuse(state, input, wrong)
  const known = registry.quarantine.find((quarantine) => quarantine.node === who)?.verified ?? null
  if (!registry.bars.includes(who) || known !== null) {
    const why = known === null ? 'it is not quarantined' : 'already recorded; only an operator can lift this quarantine'
    const event = eventOf('verified-repeated', registry, { who, why, evidence })
    return stepOf(state, { send: [accepted(input.from)], events: [event] })
  }
  const kept = keeper(registry, who)
  const next = kept === null ? withoutBar(registry, who) : withVerified(registry, who, height)
  const { write, send } = changed(next)
  const end = kept === null ? '' : `; the quarantine stays, because ${kept}`
  const about = { who, why: `it has verified the chain up to height ${height}${end}`, evidence }
  const event = eventOf(kept === null ? 'bar-lifted' : 'verified', next, about)
  return stepOf({ ...state, registry: next }, { write: [write], send: [accepted(input.from), send], events: [event] })
}

function verifiedRefusal(registry: FoundedRegistry, hearing: Hearing, input: Input<'verified'>): Refusal | null {
  const { node, token } = input
  if (!registry.nodes.has(node)) return refusal('UNKNOWN_NODE', `${node} has never registered`)
  if (!sameToken(token, tokenOf(registry))) {
    const order = compareTokens(token, tokenOf(registry))
    return refusal(order < 0 ? 'LOWER_TOKEN' : 'TOKEN_CONFLICT', `verified under another token than the recorded one`)
  }
  const report = hearing.reports.get(node)
  if (report === undefined || !sameToken(report.token, registry.lastGrant) || !report.complete) {
    return refusal('NOT_ELECTABLE', `${node} has not shown a complete log under this token`)
  }
  return barRefusal(registry, node)
}

/** Why the quarantine of this node may not be lifted; null when it may. */
export function barRefusal(registry: FoundedRegistry, node: NodeId): Refusal | null {
  const active = registry.orders.find((order) => order.node === node)
  return active === undefined
    ? null
    : refusal('NOT_ELECTABLE', `order ${active.id} against ${node} is active until another node is granted`)
}

/** RG5: whether a bar also keeps this node out of the sync set. One for its errors does not, where the master would stall without a second disk. */
export function isKeptOut(
  { bars, quarantine }: Pick<RegistryView, 'bars' | 'quarantine'>,
  node: NodeId,
  needsSecondDisk: boolean,
): boolean {
  if (!bars.includes(node)) return false
  return !needsSecondDisk || !quarantine.some((one) => one.node === node && one.cause === 'threshold' && !one.evicted)
}

export function withoutBar(registry: FoundedRegistry, node: NodeId): FoundedRegistry {
  return {
    ...registry,
    version: (registry.version + 1) as Version,
    bars: registry.bars.filter((barred) => barred !== node),
    quarantine: registry.quarantine.filter((barred) => barred.node !== node),
  }
}

/** The bars and their reasons after an order. A node that was evicted stays evicted. */
export function withBar(
  registry: FoundedRegistry,
  { id, node, cause, why }: OrderView,
  at: UnixMs,
  evicted: boolean,
): Pick<FoundedRegistry, 'bars' | 'quarantine'> {
  const before = registry.quarantine.find((barred) => barred.node === node)
  const reason = { node, order: id, cause, why, at, evicted: evicted || before?.evicted === true, verified: null }
  return {
    bars: registry.bars.includes(node) ? registry.bars : [...registry.bars, node],
    quarantine: [...registry.quarantine.filter((barred) => barred !== before), reason],
  }
}

/** Why only an operator may lift the quarantine of this node; null when the node lifts it by verifying the chain. */
function keeper({ policy, quarantine }: FoundedRegistry, node: NodeId): string | null {
  if (quarantine.some((barred) => barred.node === node && barred.evicted)) return 'the node was evicted'
  return policy.barsEnd === 'operator' ? 'the policy lets only operators lift bars' : null
}

function withVerified(registry: FoundedRegistry, node: NodeId, verified: number): FoundedRegistry {
  const version = (registry.version + 1) as Version
  const unnamed = registry.quarantine.every((barred) => barred.node !== node)
  // A bar that was entered again in a restore has no reason yet.
  const quarantine = unnamed
    ? withBar(registry, RESTORED_BAR(node), 0 as UnixMs, false).quarantine
    : registry.quarantine
  return {
    ...registry,
    version,
    quarantine: quarantine.map((barred) => (barred.node === node ? { ...barred, verified } : barred)),
  }
}

const RESTORED_BAR = (node: NodeId): OrderView => {
  return { id: 'restored', node, cause: 'operator', why: 'entered again when the registry was restored' }
}
