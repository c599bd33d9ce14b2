/** Members, observers, former members and strangers who send every action, and push the bounds of the ledger. For the property test and the simulator. */
import type { ClusterId, Hash, Height, PublicKey, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { ChainState } from '@baton/shared/core/chain/chain'
import type { BundleAction, PlainAction, Writers } from '@baton/shared/core/chain/transactions/actions'
import type { Motion } from '@baton/shared/formats/members/change'
import { keysOf, memberIn, newestSet, nextChange, presentIn } from '@baton/shared/formats/members/member-list'
import { keyOf } from './heavy-transactions.ts'
import type { Random } from './world/random.ts'

export interface RivalPorts {
  readonly chain: () => ChainState
  /** Hands a transaction to a proposer, past any admission. Returns its id. */
  readonly send: (sender: PublicKey, actions: readonly BundleAction[]) => Hash
}

/** The records of the rivals. */
export const RIVAL_PREFIX = 'rival/'
/** A transaction with so many approvals is one of `overwork`. */
export const OVERWORK = 40

const UNTIL = 1e9 as Height
const STRANGERS = [1, 2, 3, 4].map(keyOf)
const many = <Item>(count: number, item: (at: number) => Item) => Array.from({ length: count }, (_, at) => item(at))

export class Rival {
  readonly #random: Random
  readonly #ports: RivalPorts
  readonly #members: readonly ClusterId[]
  readonly #proposals: Hash[] = []
  #made = 1_000

  /** @param members whose owner keys it has: too few to change the members. The first one replaces its key again and again */
  constructor(random: Random, members: readonly ClusterId[], ports: RivalPorts) {
    this.#random = random
    this.#members = members
    this.#ports = ports
  }

  /** One transaction with random actions. */
  act(): void {
    const random = this.#random
    const sender = this.#key()
    const plain = () => many(random.pick([1, 1, 1, 3]), () => this.#plain())
    const proposal = random.pick([...this.#proposals.slice(-4), '0'.repeat(64) as Hash])
    const cluster = random.pick(this.#members)
    const draws: readonly (() => unknown)[] = [
      ...many(8, () => () => this.#ports.send(sender, plain())),
      () => this.#proposals.push(this.#ports.send(sender, [{ kind: 'propose', actions: plain(), until: UNTIL }])),
      () => this.#ports.send(sender, [{ kind: random.pick(['approve', 'approve', 'withdraw'] as const), proposal }]),
      () => this.#ports.send(sender, [{ kind: random.pick(['keep-owner', 'replace-owner'] as const), cluster }]),
      () =>
        this.#ports.send(sender, [
          { kind: 'call', name: 'a', arguments: { a: many(LIMITS.transactionActions, () => 1) } },
        ]),
      // No two votes name the same height, and the vote of a single voter would be an agreement.
      () =>
        newestSet(this.#ports.chain().members).voters.length > 2 &&
        this.#ports.send(sender, [
          { kind: 'vote-application', module: proposal, from: (UNTIL + this.#made++) as Height },
        ]),
      () => this.#ports.send(sender, [{ kind: 'activate', cluster, height: this.#ports.chain().tip.height }]),
    ]
    random.pick(draws)()
  }

  /** Opens changes that all its members sign and that never get enough signatures. Then the first member takes a new key. */
  openChanges(): void {
    const { members } = this.#ports.chain()
    const present = presentIn(newestSet(members)).map(({ cluster }) => cluster)
    // An observer is asked only when it leaves itself, and then the voters are too few.
    const observer = newestSet(members).observers.find((one) => this.#members.includes(one))
    const cluster = observer ?? present.find((one) => !this.#members.includes(one))
    const keys = this.#members.map((member) => this.#ownerOf(member))
    if (cluster === undefined) return
    const what: Motion = { kind: 'remove', cluster, reason: 'leaves' }
    const signatures = keys.map((key) => ({ key, signature: new Uint8Array(64) }))
    for (let sent = 0; sent <= LIMITS.openChanges; sent++) {
      const change = { ...nextChange(members, what), expiresAt: (4e12 + this.#made++) as UnixMs }
      this.#ports.send(keys[0]!, [{ kind: 'sign-change', change, signatures }])
    }
    this.#ports.send(keys[0]!, [{ kind: 'replace-minter', to: this.#newKey() }])
  }

  /** More keys approve a proposal, and sign a record, than one entry keeps. */
  crowd(): void {
    const key = `${RIVAL_PREFIX}crowded/${this.#made++}`
    this.#ports.send(STRANGERS[0]!, [{ kind: 'put', key, value: '' }])
    const proposal = this.#waiting([])
    for (const signer of many(LIMITS.approvals + 2, () => this.#newKey())) {
      this.#ports.send(signer, [{ kind: 'countersign', key, version: 1 }])
      this.#ports.send(signer, [{ kind: 'approve', proposal }])
    }
  }

  /** More keys follow each other than a successor remembers. The first of them is frozen when it sends. */
  succeed(): void {
    const member = this.#members.at(-1)!
    const keys = many(LIMITS.earlierKeys + 3, () => this.#newKey())
    const admissions = keys.map((key) => ({ kind: 'admit', member, key, agent: false }) as const)
    const freezes = keys.slice(1).map((successor, at) => ({ kind: 'freeze', key: keys[at]!, successor }) as const)
    this.#ports.send(this.#ownerOf(member), [...admissions, ...freezes])
    this.#ports.send(keys[0]!, [this.#plain()])
  }

  /** A short transaction approves a long proposal again and again. */
  overwork(): void {
    const proposal = this.#waiting(many(998, () => ({ kind: 'require', key: 'none', version: 0 })))
    this.#ports.send(
      this.#newKey(),
      many(OVERWORK, () => ({ kind: 'approve', proposal })),
    )
  }

  #waiting(actions: readonly PlainAction[]): Hash {
    const unsigned = { kind: 'pay', from: keyOf(0), to: STRANGERS[0]!, amount: 1 } as const
    return this.#ports.send(this.#newKey(), [{ kind: 'propose', actions: [...actions, unsigned], until: UNTIL }])
  }

  /** Values are often the largest that the decoder of a transaction takes. */
  #plain(): PlainAction {
    const random = this.#random
    const [account, other, member] = [this.#key(), this.#key(), random.pick(this.#members)]
    const key = `${RIVAL_PREFIX}${random.pick(['a', 'b'])}`.padEnd(random.pick([0, LIMITS.recordKeyCharacters]), '€')
    const asset = `${member}/a`.padEnd(random.pick([0, 0, LIMITS.assetCharacters]), 'a')
    const amount = random.pick([1, 1, 7, Number.MAX_SAFE_INTEGER])
    const reference = `${random.integer(50)}`.padEnd(LIMITS.referenceCharacters, '€')
    const parties = [
      account,
      `member:${member}` as const,
      ...many(random.pick([0, LIMITS.writers - 2]), (at) => keyOf(100 + at)),
    ]
    const writers: Writers = { parties, threshold: 1 }
    const actions: { readonly [Kind in PlainAction['kind']]: Omit<Extract<PlainAction, { kind: Kind }>, 'kind'> } = {
      put: { key, value: random.chance(0.05) ? 'x'.repeat(LIMITS.recordValueBytes / 2) : '\u0000' },
      give: { key, writers, recovery: writers },
      countersign: { key, version: 1 + random.integer(2) },
      require: { key, version: random.integer(2) },
      pay: { to: account, amount, asset, reference },
      asset: { asset, limit: Number.MAX_SAFE_INTEGER, decimals: LIMITS.assetDecimals, recovery: writers },
      issue: { asset, to: account, amount, reference },
      redeem: { asset, amount, reference },
      once: { reference, content: 'f'.repeat(64) as Hash },
      admit: { member, key: account, agent: random.chance(0.5) },
      expel: { member, key: account },
      'replace-minter': { to: this.#newKey() },
      reserve: { namespace: `${member}.`.padEnd(LIMITS.recordKeyCharacters, '€'), member },
      set: { setting: 'member-units', value: amount },
      freeze: { key: account, ...(random.chance(0.5) ? { successor: other } : {}) },
      unfreeze: { key: account },
      entrust: { key: account, member },
      'move-balance': { from: account, to: other, asset },
      'move-record': { key, from: account, to: other },
    }
    const [kind, fields] = random.pick(Object.entries(actions))
    return { kind, ...fields } as PlainAction
  }

  #key(): PublicKey {
    return this.#random.chance(0.5) ? this.#ownerOf(this.#random.pick(this.#members)) : this.#random.pick(STRANGERS)
  }

  #newKey(): PublicKey {
    return keyOf(this.#made++)
  }

  #ownerOf(member: ClusterId): PublicKey {
    return ownerKeyOf(this.#ports.chain(), member)
  }
}

/** The key that signs for a voter or an observer, or that once did for a former member. */
export function ownerKeyOf({ votes, members }: ChainState, member: ClusterId): PublicKey {
  const minter = [...votes.minters].find(([, of]) => of === member)
  return minter?.[0] ?? keysOf(memberIn(newestSet(members), member)!)[0]!
}
