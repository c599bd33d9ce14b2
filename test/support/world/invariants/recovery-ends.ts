/**
 * RC3: what the log of a master has when its recovery ends. After the logs of all nodes of the mark, it has every signed act above its tip. After a
 * fallback it may lack some, and that is the only excuse for a contradiction.
 */

import { type ClusterId, compareTokens, formatToken, sameToken, type Token } from '@baton/shared/base/ids'
import type { RecoveredBy, RegistryInput } from '@baton/shared/core/mastership/registry/messages'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { UnsignedAct } from '@baton/shared/core/node/io'
import type { LogEntry } from '@baton/shared/formats/log/types'
import { contentOf } from '../decoded.ts'
import type { Host } from '../host.ts'
import type { Scene, SignedAct } from './scene.ts'

/** The log of a master that says that its recovery is over. */
interface Ending {
  readonly token: Token
  readonly tip: number
  readonly acts: ReadonlySet<string>
}

export class RecoveryEnds {
  readonly #scene: Scene
  /** By cluster and token. The process may be dead when the registry hears it. */
  readonly #said = new Map<string, Ending>()
  readonly #fallbacks = new Map<ClusterId, readonly Ending[]>()
  /** The acts that the logs of a cluster must still have. */
  readonly #owed = new Map<ClusterId, SignedAct[]>()
  /** The token of the last recovery that ended without all logs. Acts under lower tokens are not owed. */
  readonly #owedFrom = new Map<ClusterId, Token>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** Number of fallbacks that the registries have recorded. */
  get fallbacks(): number {
    return [...this.#fallbacks.values()].flat().length
  }

  signed(act: SignedAct): void {
    const owed = this.#owed.get(act.cluster)
    if (owed === undefined) this.#owed.set(act.cluster, [act])
    else owed.push(act)
  }

  /** The writes of the step are not on the disk yet. They are when its request leaves. */
  stepped({ cluster, disk }: Host, { state, write, send: sent }: NodeStep): void {
    const send = sent.findLast((one) => one.kind === 'recovered')
    if (send?.by.kind !== 'log') return
    const written = write.flatMap((one) => (one.kind === 'entry' ? [one.entry] : []))
    const acts = actsIn(cluster, [...disk.entries, ...written])
    const { token } = send
    this.#said.set(`${cluster} ${formatToken(token)}`, { token, tip: state.chain.tip.height, acts })
  }

  registryStepped(cluster: ClusterId, before: Registry, input: RegistryInput, after: Registry): void {
    if (before.status !== 'founded' || after.status !== 'founded' || !sameToken(before, after)) return
    if (before.recovery === null || after.recovery !== null) return
    const token = { generation: after.generation, epoch: after.epoch }
    const ending = this.#said.get(`${cluster} ${formatToken(token)}`)
    if (input.kind !== 'recovered' || input.by.kind !== 'log' || ending === undefined) {
      this.#owedFrom.set(cluster, token)
    } else if (isFallback(input.by)) {
      this.#fallbacks.set(cluster, [...(this.#fallbacks.get(cluster) ?? []), ending])
      this.#owedFrom.set(cluster, token)
    } else this.#endsByAllLogs(cluster, ending)
  }

  /** No disk of this cluster has its acts any more. */
  lost(cluster: ClusterId): void {
    this.#owed.delete(cluster)
  }

  /** Whether a recorded fallback lies between two acts of a cluster, and lacked the earlier one. */
  excuses(a: SignedAct, b: SignedAct): boolean {
    const [earlier, later] = compareTokens(a.token, b.token) < 0 ? [a, b] : [b, a]
    const fallbacks = this.#fallbacks.get(a.cluster) ?? []
    return fallbacks.some((ending) => lacks(ending, earlier) && compareTokens(ending.token, later.token) <= 0)
  }

  #endsByAllLogs(cluster: ClusterId, ending: Ending): void {
    const from = this.#owedFrom.get(cluster)
    const isOwed = ({ token }: SignedAct) => from === undefined || compareTokens(token, from) >= 0
    const act = this.#owed.get(cluster)?.find((act) => isOwed(act) && lacks(ending, act))
    if (act === undefined) return
    const what = `the recovery under ${formatToken(ending.token)} ends at tip ${ending.tip} without ${textOf(act)}`
    this.#scene.breach('RC3 a recovery that ends by all logs has every signed act', what)
  }
}

export function signedAct(token: Token, unsigned: UnsignedAct): SignedAct {
  const { cluster, height } = unsigned.kind === 'vote' ? unsigned.vote : unsigned.proposal
  const described =
    unsigned.kind === 'vote' ? describeVote(cluster, unsigned.vote) : describeProposal(cluster, unsigned.proposal)
  return { cluster, token, height, ...described }
}

/** The votes and proposals in these entries, as `textOf` describes them. */
export function actsIn(cluster: ClusterId, entries: readonly LogEntry[]): ReadonlySet<string> {
  const acts = new Set<string>()
  for (const entry of entries) {
    const content = entry.kind === 'vote' || entry.kind === 'proposal' ? contentOf(entry) : null
    if (content?.kind === 'vote') acts.add(textOf(describeVote(cluster, content)))
    if (content?.kind === 'proposal') acts.add(textOf(describeProposal(cluster, content)))
  }
  return acts
}

type Described = Pick<SignedAct, 'place' | 'value'>
type Placed = { readonly height: number; readonly round: number; readonly block: string | null }

export function describeVote(cluster: ClusterId, { height, round, type, block }: Placed & { type: string }): Described {
  return { place: `${cluster} ${height}/${round} ${type}`, value: String(block) }
}

export function describeProposal(cluster: ClusterId, proposal: Placed & { validRound: number | null }): Described {
  const { height, round, validRound, block } = proposal
  return { place: `${cluster} ${height}/${round} proposal`, value: `${block} from ${validRound}` }
}

export function textOf({ place, value }: Described): string {
  return `${place} as ${value}`
}

function lacks({ token, tip, acts }: Ending, act: SignedAct): boolean {
  return compareTokens(act.token, token) < 0 && act.height > tip && !acts.has(textOf(act))
}

function isFallback(by: RecoveredBy): boolean {
  return by.kind === 'log' && by.missing !== undefined
}
