import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { admitTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import { type RulesVersion, VOTES_KEY, votesIn } from '@baton/shared/core/chain/execution/rules-votes'
import {
  dropsLastCopy,
  firstUnarchived,
  firstWithoutCopy,
  mayGiveUpBlocks,
  reachOf,
} from '@baton/shared/core/chain/retention/copies'
import { type DropTerms, dropStep } from '@baton/shared/core/chain/retention/dropping'
import { firstBlock, transactionNotHere } from '@baton/shared/core/chain/state/first-block'
import { checkStoredBlock } from '@baton/shared/core/chain/state/stored-block'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import type { Keeping } from '@baton/shared/formats/peer-messages'
import { beforeEach, expect, test } from 'vitest'
import { useLimits } from '../../support/limits.ts'
import { ALICE, APPLICATION, bundle, Ledger, put, signed } from '../ledger/ledger-network.ts'

const SECOND = 1_000
const YEAR = 365 * 86_400_000
const ALL = { excessBytes: Number.POSITIVE_INFINITY }

beforeEach(() => useLimits({ blocksKept: 4, agedBlocks: 16, transactionHeights: 30 }))

class Keeper extends Ledger {
  date = 0

  constructor(rules: RulesVersion = 4) {
    super(undefined, undefined, rules)
  }

  get first(): number {
    return firstBlock(this.store)
  }

  add(blocks: number, everyMs = SECOND, ...transactions: SignedTransaction[]): this {
    for (let left = blocks; left > 0; left--) {
      this.date += everyMs
      this.execute(this.propose(transactions, this.date))
    }
    return this
  }

  drop(terms: Partial<DropTerms>): this {
    const usual = { keepMs: null, excessBytes: 0, needed: Number.POSITIVE_INFINITY, transactions: 3 }
    for (let hasMore = true; hasMore;) {
      const step = finish(
        dropStep(sha256, this.store, { ...usual, heartbeatBlockMs: SECOND, chain: this.chain, ...terms }),
      )
      this.store.apply(step.writes)
      hasMore = step.hasMore
    }
    return this
  }

  record(key: string): SignedTransaction {
    return bundle(ALICE, [{ kind: 'put', key, value: 'v' }], { until: this.chain.tip.height + 31 })
  }
}

test('[RT1] a node drops what is too old or too much, but not the newest blocks, nor those that are needed', () => {
  const node = new Keeper().add(100)
  expect(node.drop({}).first).toBe(1)
  expect(node.drop({ keepMs: 80 * SECOND }).first).toBe(20)
  expect(node.add(5).drop({ keepMs: 80 * SECOND }).first).toBe(25)
  expect(node.drop({ excessBytes: 1 }).first).toBe(26)
  expect(node.drop({ ...ALL, needed: 40 }).first).toBe(40)
  expect(node.drop(ALL).first).toBe(102)
  expect([...node.disk.blocks.keys()]).toEqual([100, 101, 102, 103, 104, 105])
})

test('[RT1] nothing is dropped while execution needs the earlier blocks', () => {
  expect(new Keeper(1).add(20).drop({ ...ALL, keepMs: 1 }).first).toBe(1)
})

test('[RT4] dates that jump years ahead, and back, make no block much older', () => {
  const keepMs = 200 * SECOND
  const node = new Keeper()
    .add(100)
    .add(1, 10 * YEAR)
    .add(10)
  expect(node.drop({ keepMs }).first).toBe(1)
  expect(
    node
      .add(1, -10 * YEAR)
      .add(60)
      .drop({ keepMs }).first,
  ).toBe(1)
  // The blocks with the wrong dates go in their turn.
  expect(node.add(300).drop({ keepMs }).first).toBe(node.chain.tip.height - 200)
})

test('[RT3] a transaction executes once after its block is dropped, and its id goes when it has expired', () => {
  const [node, keepsAll] = [new Keeper(), new Keeper()]
  const [expiring, lasting] = [node.record('a'), signed(ALICE, put('b', 'v'))]
  for (const one of [node, keepsAll]) one.add(1, SECOND, expiring, lasting).add(10)
  node.drop(ALL)
  for (const again of [expiring, lasting]) {
    expect(admitTransaction(sha256, node.chain, again, node.store, APPLICATION)).toMatchObject({ code: 'NOT_HELD' })
    expect(transactionNotHere(node.store, again.id)?.details).toMatchObject({ state: 'decided', height: 1 })
  }
  for (const one of [node, keepsAll]) {
    expect(one.execute(one.blockOf([expiring, lasting])).receipts).toMatchObject([
      { code: 'REPEATED' },
      { code: 'REPEATED' },
    ])
    one.add(19)
  }
  expect(finish(checkStoredBlock(sha256, node.store, 12 as Height)).receipts).toHaveLength(2)
  expect(node.store.transaction(expiring.id)).not.toBeNull()
  for (const one of [node, keepsAll]) one.add(1)
  expect([...node.disk.transactions.keys()]).toEqual([lasting.id])
  expect(keepsAll.disk.transactions.size).toBe(2)
  expect(node.propose([expiring, lasting]).transactions).toEqual([])
  expect(transactionNotHere(node.store, expiring.id)?.details).toMatchObject({ state: 'unknown' })
  expect(node.chain.tip).toEqual(keepsAll.chain.tip)
})

test('[RT2] the rows of a node stop growing, and it starts again from them', () => {
  const node = new Keeper().add(1)
  // Now and then a node stores its count of the votes, and at a start it counts the blocks since.
  node.store.apply([votesIn(node.store.stateValue(VOTES_KEY)!, 1 as Height).write])
  const rows = () => {
    for (let block = 0; block < 50; block++) node.add(1, SECOND, node.record('same')).drop({ keepMs: 10 * SECOND })
    const { blocks, transactions, state } = node.disk
    return [blocks.size, transactions.size, state.size]
  }
  expect(rows()).toEqual(rows())
  expect(node.reloaded().tip).toEqual(node.chain.tip)
})

test('[RT2] a block that goes while it is read is not here, and not damaged', () => {
  const node = new Keeper()
  node.add(1, SECOND, node.record('a'), node.record('b')).add(10)
  const reading = checkStoredBlock(sha256, node.store, 1 as Height)
  reading.next()
  node.drop(ALL)
  expect(() => finish(reading)).toThrow(expect.objectContaining({ code: 'NOT_HERE' }))
})

function keeping(first: number, how: 'keeps' | 'drops' | 'archives', archived?: readonly [number, number]): Keeping {
  const range = archived && { from: archived[0] as Height, to: archived[1] as Height }
  return {
    t: 'keeping',
    first: first as Height,
    height: 100 as Height,
    drops: how !== 'keeps',
    lasts: how !== 'drops',
    archived: range ?? null,
  }
}

const at = (height: number, node: Keeping): Keeping => ({ ...node, height: height as Height })

test('[RT6] a copy lasts at a node that has the block and keeps or archives it, or has archived it', () => {
  const own = keeping(50, 'drops')
  for (const others of [
    [],
    [own],
    [keeping(1, 'drops')],
    [keeping(51, 'keeps')],
    [at(49, keeping(1, 'keeps'))],
    [at(0, keeping(1, 'archives'))],
    [keeping(90, 'archives', [60, 89])],
  ]) {
    expect(dropsLastCopy(own, others)).toBe(true)
  }
  for (const other of [keeping(50, 'keeps'), keeping(10, 'archives'), keeping(90, 'archives', [1, 89])]) {
    expect(dropsLastCopy(own, [own, other])).toBe(false)
  }
  expect(dropsLastCopy(keeping(50, 'archives'), [])).toBe(false)
})

test('[RT6] a copy ends with the last block of the peer that keeps it', () => {
  const [own, keeps] = [keeping(50, 'drops'), keeping(1, 'keeps')]
  expect(firstWithoutCopy(own, [at(60, keeps), at(70, keeps), keeping(90, 'archives', [1, 65])])).toBe(71)
  const fresh = at(0, keeping(1, 'drops'))
  expect([dropsLastCopy(fresh, [at(0, keeps)]), dropsLastCopy(fresh, [fresh])]).toEqual([false, true])
})

test('[RT6] a node that has stood still, or is empty, does not extend the chain of the others across a gap', () => {
  const reach = (height: number) => reachOf([at(height, keeping(1, 'keeps')), keeping(50, 'drops')])
  expect([0, 48, 49].map((height) => reach(height).withArchives)).toEqual([50, 50, 1])
  expect([reach(0).copies, reachOf([at(0, keeping(1, 'keeps'))]).copies]).toEqual([1, 1])
})

test('[RT6] an archive that nodes share is one copy', () => {
  const into = (archive: string, first = 90) => ({ ...keeping(first, 'archives', [1, 95]), archive: archive as never })
  expect([into('a'), into('b'), into('a', 1)].map((other) => reachOf([into('a'), other]).copies)).toEqual([1, 2, 2])
})

test('[RT6] nodes have the chain from where their blocks and archives have no gap', () => {
  const nodes = [keeping(90, 'archives', [40, 95]), keeping(80, 'drops'), keeping(99, 'archives', [1, 38])]
  expect(reachOf(nodes)).toEqual({ first: 80, withArchives: 40, copies: 1 })
  expect(reachOf([...nodes, keeping(39, 'keeps')])).toEqual({ first: 39, withArchives: 1, copies: 1 })
})

test('[AR1] blocks that have arrived below the archived ones are archived, too', () => {
  const range = { from: 40 as Height, to: 95 as Height }
  expect([1, 40, 99].map((first) => firstUnarchived(first as Height, range))).toEqual([1, 96, 99])
})

test('[RT7] to be faster, a node gives up its blocks only if it gets them again, and no peer relies on them', () => {
  const may = (own: Keeping, isNew: boolean, ...others: Keeping[]) =>
    mayGiveUpBlocks({ ...at(10, own), isNew, fetches: true, archives: own.drops && own.lasts }, others)
  const [keeps, drops] = [keeping(1, 'keeps'), keeping(1, 'drops')]
  const allowed = [may(keeps, false), may(keeps, false, keeps), may(keeps, true, drops, keeps), may(drops, true, drops)]
  const refused = [
    may(keeps, false, drops),
    may(keeps, false, drops, keeps),
    may(keeps, false, at(10, keeps)),
    may(drops, false, keeps),
    may(keeping(1, 'archives'), true, keeps),
  ]
  expect([allowed, refused]).toEqual([allowed.map(() => true), refused.map(() => false)])
})

test('[RT7] a node that fetches nothing keeps its blocks for peers that drop theirs', () => {
  const own = { ...keeping(1, 'keeps'), isNew: false, fetches: false, archives: false }
  expect(mayGiveUpBlocks(own, [keeping(50, 'drops')])).toBe(false)
})

test('[RT7] a peer that drops nothing, but lacks the first blocks, gives no block back', () => {
  const own = { ...at(10, keeping(1, 'keeps')), isNew: false, fetches: true, archives: false }
  expect(mayGiveUpBlocks(own, [keeping(500, 'keeps'), keeping(2, 'keeps')])).toBe(false)
})

test('[RT7] a node that archives and fetches nothing never gives up its blocks to be faster', () => {
  const may = (archives: boolean) =>
    mayGiveUpBlocks({ ...keeping(1, 'keeps'), isNew: false, fetches: false, archives }, [keeping(1, 'keeps')])
  expect([may(true), may(false)]).toEqual([false, true])
})
