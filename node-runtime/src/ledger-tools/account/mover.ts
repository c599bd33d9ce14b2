/** Signs moves with one key. Holdings with the same approvers share proposals, so that a missing approval holds up no others. */

import type { Hash, Height, PublicKey } from '@baton/shared/base/ids'
import type { OwnedAction, PlainAction } from '@baton/shared/core/chain/transactions/actions'
import type { Proposal } from '@baton/shared/core/ledger/owned/proposals'
import type { BatonClient } from '../../client/baton-client.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import { type Approvers, type Holding, MOST_MEMBERS } from './holdings.ts'
import { admissionsAt, ask, guardedAt } from './session.ts'

export type Outcome =
  | { readonly state: 'moved' }
  /** `proposal` is null while none of the approvers has run the command. */
  | { readonly state: 'waits'; readonly proposal: Hash | null }
  | { readonly state: 'stays'; readonly why: string }

interface OpenProposal extends Proposal {
  readonly id: Hash
}

/** So many fit into a transaction, also with the longest keys of records. */
const MOVES_PER_PROPOSAL = 64
/** People take days to approve, and a busy chain makes a million blocks in hours. A move ends with the freeze anyway. */
const OPEN_HEIGHTS = 100_000_000

export class Mover {
  readonly #client: BatonClient
  readonly #pair: SigningKey
  readonly #from: PublicKey
  readonly #to: PublicKey

  constructor(client: BatonClient, pair: SigningKey, from: PublicKey, to: PublicKey) {
    this.#client = client
    this.#pair = pair
    this.#from = from
    this.#to = to
  }

  /** @param proposals may have moves of these holdings; oldest first */
  async *move(holdings: readonly Holding[], proposals: readonly Hash[]): AsyncGenerator<readonly [Holding, Outcome]> {
    const { height } = await this.#client.status()
    const open = await this.#openAmong(proposals, height)
    const groups = Map.groupBy(holdings, (holding) => this.#whyItStays(holding) ?? JSON.stringify(holding.approvers))
    for (const group of groups.values()) {
      const why = this.#whyItStays(group[0]!)
      if (why === null) yield* this.#moveGroup(group, open, (height + OPEN_HEIGHTS) as Height)
      else yield* each(group, { state: 'stays', why })
    }
  }

  #whyItStays(holding: Holding): string | null {
    if (holding.approvers.length === 0) return 'it names nobody who can move it'
    return holding.kind === 'record' && holding.parties.includes(this.#to) ? 'the successor is a writer already' : null
  }

  async #openAmong(ids: readonly Hash[], height: Height): Promise<readonly OpenProposal[]> {
    const open: OpenProposal[] = []
    for (const id of ids) {
      const proposal = await ask<Proposal | null>(this.#client, `proposal/${id}`)
      if (proposal === null || proposal.until <= height) continue
      if (!(await guardedAt(this.#client, proposal.approved[0]!)).frozen) open.push({ ...proposal, id })
    }
    return open
  }

  async *#moveGroup(group: readonly Holding[], open: readonly OpenProposal[], until: Height) {
    const { approvers } = group[0]!
    const maySign = await this.#isAmong(approvers, this.#pair.publicKey)
    const left = new Map(group.map((holding) => [nameOf(this.#moveOf(holding)), holding]))
    for (const { id, actions, approved } of open) {
      // An approval signs every action of a proposal, whoever wrote it. A stranger could also withdraw its proposal again and again.
      const names = new Set(actions.map(nameOf))
      if (![...names].every((name) => left.has(name)) || !(await this.#isAmong(approvers, approved[0]!))) continue
      const proposed = [...names].map((name) => left.get(name)!)
      for (const name of names) left.delete(name)
      yield* each(proposed, maySign ? await this.#sign({ kind: 'approve', proposal: id }) : waits(id))
    }
    const rest = [...left.values()]
    for (let at = 0; at < rest.length; at += MOVES_PER_PROPOSAL) {
      const some = rest.slice(at, at + MOVES_PER_PROPOSAL)
      const actions = some.map((holding) => this.#moveOf(holding))
      yield* each(some, maySign ? await this.#sign({ kind: 'propose', actions, until }) : waits(null))
    }
  }

  #moveOf(holding: Holding): PlainAction {
    const move = { from: this.#from, to: this.#to }
    if (holding.kind === 'record') return { kind: 'move-record', key: holding.key, ...move }
    return { kind: 'move-balance', ...move, ...(holding.asset === undefined ? {} : { asset: holding.asset }) }
  }

  async #isAmong(approvers: readonly Approvers[], key: PublicKey): Promise<boolean> {
    const member = (await admissionsAt(this.#client, key)).find(({ agent }) => agent)?.member
    return approvers.some((one) =>
      one === MOST_MEMBERS
        ? member !== undefined
        : one.parties.includes(key) || (member !== undefined && one.parties.includes(`member:${member}`)),
    )
  }

  async #sign(action: Extract<OwnedAction, { kind: 'propose' | 'approve' }>): Promise<Outcome> {
    const { id, receipt } = await this.#client.execute(this.#pair, action)
    if (!receipt.ok) return { state: 'stays', why: `${receipt.code}: ${receipt.why}` }
    if ((receipt.data as { readonly executed: boolean }).executed) return { state: 'moved' }
    return waits(action.kind === 'approve' ? action.proposal : id)
  }
}

/** The same for equal actions, whatever the order of their fields. */
function nameOf(action: PlainAction): string {
  return JSON.stringify(Object.entries(action).sort(([a], [b]) => (a < b ? -1 : 1)))
}

function waits(proposal: Hash | null): Outcome {
  return { state: 'waits', proposal }
}

function each(holdings: readonly Holding[], outcome: Outcome): readonly (readonly [Holding, Outcome])[] {
  return holdings.map((holding) => [holding, outcome])
}
