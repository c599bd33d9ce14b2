/** The current master and the registry, from the newest source that this node has. */
import { compareTokens, type Epoch, type Generation, type Instant, type NodeId, type Token } from '../../../base/ids.ts'
import type { RegistryView } from '../../../formats/registry-view.ts'
import type { ElectionState, KnownRegistry } from './types.ts'

/** The token of a node that has seen none. */
export const NO_TOKEN: Token = { generation: 0 as Generation, epoch: 0 as Epoch }

export function nextToken(token: Token): Token {
  return { generation: token.generation, epoch: (token.epoch + 1) as Epoch }
}

export function latest(...instants: readonly (Instant | null)[]): Instant {
  let last = Number.NEGATIVE_INFINITY as Instant
  for (const at of instants) if (at !== null && at > last) last = at
  return last
}

export function viewToken(view: RegistryView): Token {
  return { generation: view.generation, epoch: view.epoch }
}

/** True when `next` is a later state of the registry: a restored one has a higher generation (RG8). */
export function isNewer(next: Pick<RegistryView, 'generation' | 'version'>, known: typeof next | null): boolean {
  return (
    known === null ||
    next.generation > known.generation ||
    (next.generation === known.generation && next.version > known.version)
  )
}

/**
 * The registry as far as this node knows it; null if it knows none at its highest token. A view does not count if its grant is not verified
 * yet, or is older than the token on disk. A restored registry has a higher generation and no grant yet (RG8), so its view counts as it is.
 */
export function registry(state: ElectionState): KnownRegistry | null {
  const master = state.own
  if (master === null) return null
  const { view, grant } = state
  const { bars, orders } = view ?? { bars: [], orders: [] }
  const isOfIt = view !== null && view.master === master.node && isAt(view, master.token)
  // An operator may have accepted an incomplete restore, which names an older master than this node knows. The next token is claimed from
  // it all the same.
  if (view !== null && (isOfIt || isRestored(view, master.token))) {
    const { version, syncSet } = view
    return { token: viewToken(view), version, master: view.master, syncSet, bars, orders }
  }
  if (grant === null) return null
  // An order ends with the next grant (RG9), so the orders of an older view are void.
  const { version, syncSet } = grant
  return { token: master.token, version, master: master.node, syncSet, bars, orders: [] }
}

function isAt(view: RegistryView, token: Token): boolean {
  return compareTokens(viewToken(view), token) === 0
}

/** RG8: a restore has raised the generation above that of the token on disk. */
export function isRestored(view: RegistryView, token: Token): boolean {
  return view.generation > token.generation
}

/** RG2: the other nodes of the cluster that have a log, or that a peer has stored, as the heartbeats say. Revoked ones do not count. */
export function heardOf({ peers, revoked, config }: ElectionState): readonly NodeId[] {
  const named = [...peers].flatMap(([peer, { heartbeat }]) =>
    heartbeat === null ? [] : [...(heartbeat.durableIndex > 0 ? [peer] : []), ...heartbeat.nodes],
  )
  return named.filter((node) => node !== config.node && !revoked.has(node))
}

/** EL5: unique to this process and the token that it claims, since no other process has the seed. */
export function formatNonce(seed: string, asked: Token): string {
  return `${seed}-${asked.generation}-${asked.epoch}`
}

/** Whether a grant with this nonce answers the claim of this process. */
export function isAsked({ asked }: ElectionState, nonce: string): boolean {
  return nonce === asked?.nonce
}

/** RG13: this node has promised a later generation. It claims nothing in this one, and a decision that arrives now was not shown, so it has no effect. */
export function isPromisedAway({ log }: ElectionState, decided: Pick<Token, 'generation'> | null): boolean {
  return decided !== null && decided.generation < (log.promised ?? 0)
}
