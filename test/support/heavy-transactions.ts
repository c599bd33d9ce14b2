/** The transactions that cost a node most for their work, each with the state that it needs. The bench times them, and a test pins their work. */
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import type { ClusterId, Hash, Height, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Application } from '@baton/shared/core/chain/application'
import type { OwnedAction, PlainAction } from '@baton/shared/core/chain/transactions/actions'
import { withMethods } from '../../node-runtime/src/daemon/chain/application/with-methods.ts'

export interface Stage {
  /** The owner of the member `c1`. */
  readonly owner: PublicKey
  /** Executes a transaction that must succeed, and returns its id. */
  send(sender: PublicKey, actions: readonly OwnedAction[]): Hash
  /** Lets all references expire. */
  age(): void
  /** How many of the heavy transactions are executed at most. */
  readonly turns: number
}

/** A ledger for which `age` lets the time pass that references are kept, without the blocks between. */
export function ageing(ledger: Application): { readonly application: Application; age(): void } {
  let passed = { height: 0, time: 0 }
  const execute: Application['execute'] = (part, context, view) => {
    const height = (context.height + passed.height) as Height
    return ledger.execute(part, { ...context, height, time: context.time + passed.time }, view)
  }
  return {
    application: withMethods(ledger, { execute }),
    age() {
      passed = { height: 2 * LIMITS.transactionHeights, time: 2 * LIMITS.referenceDays * 86_400_000 }
    },
  }
}

export interface Heavy {
  readonly sender: PublicKey
  /** The transaction with so many actions. With each `turn` it is another one that costs as much. */
  actions(count: number, turn: number): readonly OwnedAction[]
}

const UNTIL = 1e9 as Height
const ASSET = 'c1/eur'
const C1 = 'c1' as ClusterId

export function keyOf(number: number): PublicKey {
  const bytes = new Uint8Array(32).fill(200)
  new DataView(bytes.buffer).setUint32(0, Math.imul(number, 0x9e3779b1))
  return toBase64Url(bytes) as PublicKey
}

const many = <Item>(count: number, item: (at: number) => Item) => Array.from({ length: count }, (_, at) => item(at))
const keys = (count: number, from: number) => many(count, (at) => keyOf(from + at))
const put = (key: string, value = ''): PlainAction => ({ kind: 'put', key, value })
/** Nobody ever signs it. */
const WAITS: PlainAction = { kind: 'pay', from: keyOf(0), to: keyOf(1), amount: 1 }

function records(stage: Stage, count: number, value = ''): readonly string[] {
  const names = many(count, (at) => `r${at}`)
  const each = value === '' ? count : 1
  for (let at = 0; at < count; at += each) {
    stage.send(
      stage.owner,
      names.slice(at, at + each).map((name) => put(name, value)),
    )
  }
  return names
}

/** A proposal that 63 strangers have approved. It begins with a record of the owner, so their approvals do nothing. */
function approved(stage: Stage, from: number, actions: readonly PlainAction[]): OwnedAction {
  const [proposer, ...others] = keys(63, from)
  const proposal = stage.send(proposer!, [{ kind: 'propose', actions: [put('gate'), ...actions], until: UNTIL }])
  for (const key of others) stage.send(key, [{ kind: 'approve', proposal }])
  return { kind: 'approve', proposal }
}

function approvals(stage: Stage, actions: readonly PlainAction[]): Heavy {
  stage.send(stage.owner, [put('gate')])
  const approve = approved(stage, 1_000, [...actions, WAITS])
  return { sender: stage.owner, actions: (count) => many(count, () => approve) }
}

function funded(stage: Stage): PublicKey {
  const { owner } = stage
  stage.send(owner, [
    { kind: 'asset', asset: ASSET, limit: 1e12 },
    { kind: 'issue', asset: ASSET, to: owner, amount: 1e12 },
  ])
  return owner
}

const payment = (number: number) => ({ kind: 'pay', asset: ASSET, to: keyOf(10_000 + number), amount: 1 }) as const

const referenced = (number: number) => ({ ...payment(number), reference: number.toString(36) })

export const HEAVY: Readonly<Record<string, (stage: Stage) => Heavy>> = {
  'new records': ({ owner }) => ({
    sender: owner,
    actions: (count, turn) => many(count, (at) => put(`n${turn}/${at}`)),
  }),
  'payments to new accounts': (stage) => ({
    sender: funded(stage),
    actions: (count, turn) => many(count, (at) => payment(1_000 * turn + at)),
  }),
  'payments to new accounts, with references': (stage) => ({
    sender: funded(stage),
    actions: (count, turn) => many(count, (at) => referenced(1_000 * turn + at)),
  }),
  'payments to new accounts, with references that each remove two expired ones'(stage) {
    const sender = funded(stage)
    for (let turn = 0; turn < 2 * stage.turns; turn++) {
      const old = many(1_000, (at) => ({ ...payment(-1), reference: `-${(1_000 * turn + at).toString(36)}` }))
      stage.send(sender, old)
    }
    stage.age()
    return { sender, actions: (count, turn) => many(count, (at) => referenced(1_000 * turn + at)) }
  },
  'entries with the longest names'(stage) {
    const names = (turn: number, at: number) => `${'ü'.repeat(240)}${turn}/${at}`
    return { sender: stage.owner, actions: (count, turn) => many(count, (at) => put(names(turn, at))) }
  },
  'admissions of new keys': ({ owner }) => ({
    sender: owner,
    actions: (count, turn) =>
      keys(count, 10_000 + 1_000 * turn).map((key) => ({ kind: 'admit', member: C1, key, agent: false })),
  }),
  'conditions on the largest records'(stage) {
    const names = records(stage, 100, 'ü'.repeat(16_000))
    const require = (at: number) => ({ kind: 'require', key: names[at % names.length]!, version: 1 }) as const
    return { sender: stage.owner, actions: (count) => many(count, require) }
  },
  'new writers for the largest records'(stage) {
    const names = records(stage, 100, 'ü'.repeat(16_000))
    const writers = { parties: [stage.owner], threshold: 1 }
    return {
      sender: stage.owner,
      actions: (count) => many(count, (at) => ({ kind: 'give', key: names[at % 100]!, writers })),
    }
  },
  'records with 64 writers'(stage) {
    const names = records(stage, 1_000)
    const writers = { parties: [stage.owner, ...keys(63, 100)], threshold: 1 }
    for (const key of names) stage.send(stage.owner, [{ kind: 'give', key, writers }])
    return { sender: stage.owner, actions: (count) => names.slice(0, count).map((name) => put(name)) }
  },
  'approvals that countersign full records'(stage) {
    const signs = records(stage, 4).map((key) => ({ kind: 'countersign', key, version: 1 }) as const)
    const heavy = approvals(stage, signs)
    stage.send(stage.owner, [approved(stage, 2_000, signs)])
    return heavy
  },
  'approvals of a long proposal': (stage) =>
    approvals(
      stage,
      many(998, () => ({ kind: 'require', key: 'none', version: 0 })),
    ),
  'approvals of a long proposal that waits at once': (stage) =>
    approvals(stage, [WAITS, ...many(997, (at) => payment(at))]),
  'approvals of a long proposal with rare values': (stage) =>
    approvals(stage, [
      WAITS,
      put('\ufffd'),
      ...many(996, (at) => ({ ...payment(at), amount: at || Number.MAX_SAFE_INTEGER })),
    ]),
  'approvals of a full proposal'(stage) {
    const { actions } = approvals(
      stage,
      many(100, (at) => put(`f${at}`)),
    )
    stage.send(keyOf(2), [{ kind: 'put', key: 'other', value: '' }])
    stage.send(keyOf(2), actions(1, 0))
    return { sender: stage.owner, actions }
  },
}
