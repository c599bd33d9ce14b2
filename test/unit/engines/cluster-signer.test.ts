/** SG3: a cluster signs only when it knows everything that its validator has signed. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Hash, Instant, LogIndex } from '@baton/shared/base/ids'
import { LAST_ROUND, type SignAnswer } from '@baton/shared/core/mastership/signer/sign-gate'
import { FENCED_FOR_MS } from '@baton/shared/core/mastership/signer/sign-orders'
import { NOTHING_SIGNED } from '@baton/shared/core/mastership/signer/sign-rules'
import type { NodeState } from '@baton/shared/core/node/state'
import type { SignPlace, SignRequest, SignState } from '@baton/shared/formats/log/sign-state'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { ClusterSigner } from '../../../node-runtime/src/daemon/engines/cluster-signer.ts'
import { readOrder, writeOrder } from '../../../node-runtime/src/daemon/engines/cometbft/order-file.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-past-'))
  mkdirSync(join(folder, 'data'))
})
afterEach(() => rmSync(folder, { recursive: true }))

const at = (height: number): SignPlace => ({ height, round: 0, step: 'precommit' })
const signedAt = (height: number): SignState => ({
  last: { ...at(height), content: 'a'.repeat(64) as Hash, date: new Uint8Array() },
  lock: null,
  lost: false,
})

/** A master whose log has this state, in a chain that shows these signatures of the validator. */
class Master {
  state: SignState
  chain = { height: 20, signed: 0 }
  behind: string | null = null
  role: 'following' | 'leading' = 'following'
  readonly told: SignPlace[] = []
  readonly warnings: unknown[] = []
  /** What the machine answers to a request. */
  sign = async (): Promise<SignAnswer> => ({ signs: true, date: new Uint8Array() })
  readChain = async () => ({ date: 0, ...this.chain })
  readonly signer: ClusterSigner

  constructor(state: SignState) {
    this.state = state
    this.signer = new ClusterSigner({
      state: () =>
        ({
          config: {},
          restart: { nodes: [] },
          election: { own: null, peers: new Map(), role: { kind: 'follower' } },
          guard: { role: { kind: this.role } },
          log: { signatures: [{ index: 1 as LogIndex, state: this.state }] },
        }) as unknown as NodeState,
      requests: {
        sign: () => this.sign(),
        fork: () => this.sign(),
        refuseAll() {},
        signedBefore: async (place) => {
          this.told.push(place)
          const { last } = this.state
          if (last !== null && place.height <= last.height) return { signs: false, why: 'it has signed more', last }
          this.state = signedAt(place.height)
          return { signs: true, date: new Uint8Array() }
        },
      },
      home: folder,
      dataFolder: folder,
      behind: () => this.behind,
      isStalled: () => false,
      chain: () => this.readChain(),
      committed: async () => {},
      now: () => 0 as Instant,
      log: { warn: (fields) => void this.warnings.push(fields) },
    })
    this.signer.mastershipBegan()
  }

  /** Why the request is refused, or null. */
  async check(place: SignPlace & { readonly chain?: string }): Promise<string | null> {
    const answer = await this.signer.ask(place as SignRequest)
    return answer.signs ? null : answer.why
  }
}

test('[SG3] a new validator signs after its first order, but not while its engine lacks blocks', async () => {
  const master = new Master(NOTHING_SIGNED)
  writeOrder(folder, at(0))
  master.behind = 'it fetches blocks'
  expect(await master.check(at(1))).toContain('it fetches blocks')
  master.behind = null
  expect(await master.check(at(1))).toBeNull()
})

test('[SG3] a validator that signs elsewhere gets no signature until an operator says that this has ended', async () => {
  const master = new Master(NOTHING_SIGNED)
  master.chain = { height: 20, signed: 19 }
  expect(await master.check(at(21))).toContain('has signed height 19 without this cluster: run baton cometbft adopt')
  writeOrder(folder, at(20))
  expect(await master.check(at(21))).toBeNull()
  expect(master.told).toEqual([at(20)])
  expect(readOrder(folder)).toBeNull()
})

test('[SG3] the signer’s own file is no order, and counts after one', async () => {
  writeFileSync(join(folder, 'data/priv_validator_state.json'), '{"height":"19","round":1,"step":3}')
  const master = new Master(NOTHING_SIGNED)
  master.chain = { height: 21, signed: 18 }
  expect(await master.check(at(22))).toContain('run baton cometbft adopt')
  writeOrder(folder, at(18))
  expect(await master.check(at(22))).toBeNull()
  expect(master.told).toEqual([at(18), { height: 19, round: 1, step: 'precommit' }])
})

test('[SG3, RG6] a cluster that has lost its log votes from the second height on, once no other signer is left', async () => {
  const master = new Master({ ...NOTHING_SIGNED, lost: true })
  expect(await master.check(at(21))).toContain('confirm-fenced')
  expect(master.signer.needsOperator()).toBe(true)
  writeOrder(folder, null)
  expect(master.signer.needsOperator()).toBe(false)
  expect(await master.check(at(21))).toBeNull()
  expect(master.told).toMatchObject([{ height: 21, step: 'precommit' }])
})

test('[SG3] the word that no other signer is left counts for a while only, and never for one that the chain shows later', async () => {
  const master = new Master({ ...NOTHING_SIGNED, lost: true })
  writeOrder(folder, null, null, Date.now() - FENCED_FOR_MS - 60_000)
  expect(await master.check(at(21))).toContain('confirm-fenced')
  expect(readOrder(folder)).toBeNull()
  expect(master.told).toEqual([])
  // What an old signer's file says stays true, and what the chain shows counts as well.
  writeOrder(folder, at(20), null, Date.now() - 7 * 24 * FENCED_FOR_MS)
  master.chain = { height: 30, signed: 29 }
  expect(await master.check(at(31))).toContain('has signed height 29')
  expect(master.told).toEqual([at(20)])
})

test('[SG3, RG2] a log from a stale disk lacks signatures that the chain has', async () => {
  const master = new Master(signedAt(15))
  master.chain = { height: 20, signed: 20 }
  expect(await master.check(at(21))).toContain('has signed height 20')
  const current = new Master(signedAt(20))
  current.chain = { height: 20, signed: 20 }
  expect(await current.check(at(21))).toBeNull()
  // It signs nothing for a while, and another signer takes over.
  current.chain = { height: 30, signed: 29 }
  expect(await current.check(at(31))).toContain('has signed height 29')
})

test('[SG3] an order that the cluster has left behind is dropped, and hides no other signer', async () => {
  const master = new Master(signedAt(20))
  writeOrder(folder, at(15))
  master.chain = { height: 31, signed: 30 }
  expect(await master.check(at(32))).toContain('has signed height 30')
  master.chain = { height: 20, signed: 20 }
  expect(await master.check(at(21))).toBeNull()
  expect(master.told).toEqual([])
  expect(readOrder(folder)).toBeNull()
})

test('[SG1, RG2] a request that the new epoch of the same master cuts off goes to the machine again, and that of a deposed master does not', async () => {
  for (const leadsAgain of [true, false]) {
    const master = new Master(signedAt(20))
    const { sign } = master
    master.sign = async () => {
      master.sign = sign
      master.signer.mastershipEnded()
      if (leadsAgain) master.signer.mastershipBegan()
      return { signs: false, why: 'cut off', last: null }
    }
    expect(await master.check(at(21))).toBe(leadsAgain ? null : 'cut off')
    expect(await master.check(at(21))).toBe(leadsAgain ? null : 'this node is not master')
  }
})

test('[SG3] a chain that cannot be read stops the signatures with one warning, and needs no operator', async () => {
  const master = new Master(signedAt(20))
  master.readChain = () => Promise.reject(new Error('no answer'))
  for (const _ of [1, 2]) expect(await master.check(at(21))).toBe('the chain cannot be read: no answer')
  expect([master.warnings.length, master.signer.needsOperator()]).toEqual([1, false])
})

test('[SG3] a cluster that has never signed signs nothing without an order, although the chain shows no vote of the validator', async () => {
  writeFileSync(join(folder, 'data/priv_validator_state.json'), '{"height":"3","round":1,"step":3}')
  const master = new Master(NOTHING_SIGNED)
  expect(await master.check(at(21))).toContain('has not taken over from the old signer: run baton cometbft adopt')
  expect([master.told, master.signer.needsOperator()]).toEqual([[], true])
  writeOrder(folder, at(0))
  expect(await master.check(at(21))).toBeNull()
})

test('[SG11] an order of another chain neither silences the validator nor ends a loss', async () => {
  writeOrder(folder, at(9_000), 'old')
  const master = new Master({ ...signedAt(20), chain: 'new' })
  expect(await master.check({ ...at(21), chain: 'new' })).toBeNull()
  writeOrder(folder, null, 'old')
  const lost = new Master({ ...signedAt(20), chain: 'new', lost: true })
  expect(await lost.check({ ...at(21), chain: 'new' })).toContain('has lost the log')
  expect([lost.signer.isConfirmed(), lost.signer.needsOperator()]).toEqual([false, true])
})

test('[SG9] a confirmation ends when it is old, or when the cluster has signed since', () => {
  const follower = new Master(signedAt(20))
  writeOrder(folder, null, null, Date.now() - FENCED_FOR_MS - 60_000)
  expect(follower.signer.isConfirmed()).toBe(false)
  const confirmedAfter = (...states: readonly SignState[]) =>
    states.map((state) => {
      follower.state = state
      follower.signer.deleteFinishedOrders()
      return follower.signer.isConfirmed()
    })
  writeOrder(folder, null)
  expect(confirmedAfter(signedAt(20), { ...signedAt(21), lost: true }, signedAt(22))).toEqual([true, true, false])
  // The height of an order binds until the log has passed it.
  writeOrder(folder, at(25), null, Date.now() + 1)
  expect(confirmedAfter(signedAt(22), signedAt(25), signedAt(26))).toEqual([true, true, false])
})

test('[SG9] a confirmation on a master that signs already cannot end a later loss of the log', async () => {
  const master = new Master(signedAt(20))
  master.role = 'leading'
  expect(await master.check(at(21))).toBeNull()
  writeOrder(folder, at(20))
  for (const height of [21, 22]) {
    master.state = signedAt(height)
    master.signer.deleteFinishedOrders()
  }
  const restarted = new Master({ ...signedAt(22), lost: true })
  expect(restarted.signer.isConfirmed()).toBe(false)
  expect(await restarted.check(at(23))).toContain('has lost the log')
})

test('[SG6] only a height that counts as signed to its end is closed', () => {
  const master = new Master(signedAt(20))
  expect(master.signer.isHeightClosed(20)).toBe(false)
  master.state = { ...master.state, last: { ...master.state.last!, round: LAST_ROUND } }
  expect([20, 21].map((height) => master.signer.isHeightClosed(height))).toEqual([true, false])
})

test('[SG3, SG11] a fork is no adoption', async () => {
  const master = new Master({ ...NOTHING_SIGNED, chain: 'new', former: [{ ...NOTHING_SIGNED, chain: 'old' }] })
  expect(await master.check({ ...at(21), chain: 'new' })).toContain('has not taken over from the old signer')
})
