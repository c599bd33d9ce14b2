/** SG11: the gate and the machines of a cluster, with an engine whose chain forks. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { LIMITS } from '@baton/shared/base/limits'
import { afterFork, afterLoss } from '@baton/shared/core/mastership/signer/sign-chains'
import { type SignAnswer, SignGate, type SignTask } from '@baton/shared/core/mastership/signer/sign-gate'
import { FENCED_FOR_MS, type SignedUpTo } from '@baton/shared/core/mastership/signer/sign-orders'
import { NOTHING_SIGNED } from '@baton/shared/core/mastership/signer/sign-rules'
import type { NodeInput } from '@baton/shared/core/node/io'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import type { Fork, SignPlace, SignState } from '@baton/shared/formats/log/sign-state'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { epochOf, settledWorld } from '../../support/world/settled.ts'

const NOW = 100 * FENCED_FOR_MS
const at = (height: number): SignPlace => ({ height, round: 0, step: 'precommit' })

class Validator {
  readonly world = settledWorld({ clusters: 1, nodes: 3, signs: true })
  fork: Fork | null = null
  /** SG3: the first signature needs an order. */
  order: SignedUpTo | null = { place: at(0), at: NOW }
  inFile: SignPlace | null = null
  /** The last block with a vote of the validator, in whichever chain. */
  signedInChain = 0
  #gate = this.#newGate()
  #requests = 0
  readonly #answered = new Set<number>()

  constructor() {
    this.world.engines = {
      signed: (_, request) => {
        this.#answered.add(request)
        return null
      },
    }
  }

  get state(): SignState {
    return signStateOf(this.world.masterOf('c1')!.state)
  }

  /** Why a prevote for this block is refused, or null. @param chain null: leaves a sign state as it may be stored, without a chain id */
  ask(chain: string | null, height: number, block = 'x'): string | null {
    const hash = sha256(Buffer.from(`${chain} ${height} ${block}`))
    const work = this.#gate.answer({
      ...(chain !== null && { chain }),
      height,
      round: 0,
      step: 'prevote',
      content: hash,
      block: hash,
      date: Uint8Array.of(1),
    })
    let next = work.next()
    while (next.done !== true) next = work.next(this.#perform(next.value, height))
    return next.value.signs ? null : next.value.why
  }

  /** Past the gate, as an earlier version has done it. */
  record(place: SignPlace, corrects: boolean): void {
    this.#perform({ kind: 'signedBefore', place, corrects }, 0)
  }

  failOver(): void {
    const { world } = this
    const [epoch, { node }] = [epochOf(world, 'c1'), world.masterOf('c1')!]
    world.kill(node)
    expect(world.run(10_000, () => epochOf(world, 'c1') > epoch && world.masterOf('c1') !== null)).toBe(true)
    world.start(node)
    world.run(5_000)
    this.#gate = this.#newGate()
  }

  #perform(task: SignTask, height: number): unknown {
    const request = ++this.#requests
    if (task.kind === 'readChain') return { height: height - 1, date: 0, signed: this.signedInChain }
    if (task.kind === 'deleteOrder') this.order = null
    if (task.kind === 'sign') return this.#feed({ kind: 'signRequest', request, ask: task.request })
    if (task.kind === 'fork') return this.#feed({ ...task, request })
    if (task.kind === 'signedBefore') return this.#feed({ ...task, request, lock: null })
    return undefined
  }

  #feed(input: NodeInput): SignAnswer {
    this.world.masterOf('c1')!.feed(input)
    const signs = this.world.run(200, () => this.#answered.has(this.#requests))
    return signs ? { signs, date: Uint8Array.of(1) } : { signs, why: 'the machine refuses', last: null }
  }

  #newGate(): SignGate {
    const gate = new SignGate({
      signState: () => this.state,
      isTakingOver: () => false,
      hasFenced: () => null,
      isStalled: () => false,
      behind: () => null,
      order: () => this.order,
      fork: () => this.fork,
      signedInFile: () => this.inFile,
      wallClock: () => NOW,
    })
    gate.mastershipBegan()
    return gate
  }
}

test('[SG11] another chain gets no signature until a fork opens it, and the old chain keeps what was signed in it', () => {
  const validator = new Validator()
  validator.inFile = at(499)
  expect(validator.ask('a', 500)).toBeNull()
  for (const height of [1, 501]) expect(validator.ask('b', height)).toContain('run baton cometbft fork --from a --to b')
  validator.fork = { from: 'z', to: 'b' }
  expect(validator.ask('b', 1)).toContain('--from a --to b')
  validator.fork = { from: 'a', to: 'b' }
  expect(validator.ask('b', 1)).toBeNull()

  validator.failOver()
  expect([validator.ask('b', 1, 'y'), validator.ask('b', 2)]).toEqual(['the machine refuses', null])
  expect(validator.ask('a', 501)).toContain('--from b --to a')
  validator.fork = { from: 'b', to: 'a' }
  expect([validator.ask('a', 500, 'y'), validator.ask('a', 501)]).toEqual(['the machine refuses', null])
  expect(validator.state).toMatchObject({ chain: 'a', former: [{ chain: 'b', last: { height: 2 } }] })
})

test('[SG11, SG3] a fork does not hide another signer in the new chain', () => {
  const validator = new Validator()
  validator.ask('a', 500)
  Object.assign(validator, { fork: { from: 'a', to: 'b' }, signedInChain: 6 })
  expect(validator.ask('b', 7)).toContain('has signed height 6 without this cluster')
})

test('[SG1, SG11] the first signature records the chain id and the earlier steps, also while a node is away', () => {
  const validator = new Validator()
  const { world } = validator
  world.kill(
    world
      .nodesOf('c1')
      .find(({ state }) => state.election.view!.syncSet.every((node) => node !== state.config.election.node))!.node,
  )
  expect(validator.ask('a', 500)).toBeNull()
  expect(validator.state).toMatchObject({ chain: 'a', earlier: [] })
})

test('[SG11] a stored state without a chain id never gets that of a chain below it', () => {
  const validator = new Validator()
  expect([validator.ask(null, 501), validator.state.chain]).toEqual([null, undefined])
  expect(validator.ask('b', 3)).toMatch(/is at height 501, and the chain is only at 3.*fork --from OLD-ID --to b/)
  expect([validator.ask('b', 499), validator.state.chain]).toEqual(['the machine refuses', undefined])
  expect([validator.ask('a', 502), validator.state.chain]).toEqual([null, 'a'])
})

test('[SG11] a stored state without a chain id forks, and still binds if it may be of the new chain', () => {
  const [lower, near] = [new Validator(), new Validator()]
  lower.ask(null, 500)
  lower.fork = { from: 'a', to: 'b' }
  expect(lower.ask('b', 1)).toBeNull()
  expect(lower.state.former).toMatchObject([{ chain: 'a', last: { height: 500 } }])

  expect(near.ask(null, 502)).toBeNull()
  near.fork = { from: 'a', to: 'b' }
  near.failOver()
  expect([near.ask('b', 502, 'y'), near.ask('b', 503)]).toEqual(['the machine refuses', null])
})

test('[SG11, RG6] a fork does not end the loss of a log, in any chain', () => {
  const forked = afterFork(NOTHING_SIGNED, { from: 'a', to: 'b' })!
  const found = { ...afterLoss(forked), lost: false }
  expect(afterFork(afterLoss(forked), { from: 'b', to: 'c' })).toMatchObject({ lost: true })
  expect(afterFork(found, { from: 'b', to: 'a' })).toMatchObject({ lost: true })
})

test('[SG11] the states of the last chains are kept', () => {
  let state = NOTHING_SIGNED
  for (let at = 0; at < 20; at++) state = afterFork(state, { from: `c${at}`, to: `c${at + 1}` })!
  expect([state.former!.length, state.former!.at(-1)!.chain]).toEqual([LIMITS.formerChains, 'c19'])
})

test('[SG11] a height far above the chain is not recorded, from an order or from a file, and the next order replaces it', () => {
  for (const [mistake, why] of [
    [{ order: { place: at(12_000), at: NOW } }, 'names height 12000 as signed, and the chain is only at 1201'],
    [{ order: null, inFile: at(12_000) }, 'run baton cometbft adopt'],
  ] as const) {
    const validator = new Validator()
    Object.assign(validator, mistake)
    expect(validator.ask('a', 1_201)).toContain(why)
    expect(validator.state).toEqual(NOTHING_SIGNED)
    validator.order = { place: at(1_200), at: NOW }
    expect(validator.ask('a', 1_201)).toBeNull()
    expect(validator.state.last?.height).toBe(1_201)
  }
})

test('[SG11] a fresh order corrects a far height that was only named, and never one that was signed', () => {
  const [named, signed] = [new Validator(), new Validator()]
  named.record(at(12_000), false)
  named.order = { place: at(1_200), at: NOW - 2 * FENCED_FOR_MS }
  expect(named.ask('a', 1_201)).toMatch(/If that height was mistyped, .*confirm-fenced/)
  signed.ask('a', 12_000)
  for (const validator of [named, signed]) validator.order = { place: null, at: NOW }
  expect([named.ask('a', 1_201), named.ask('a', 1_202)]).toEqual(['the machine refuses', null])
  expect(signed.ask('a', 1_202)).toContain('A chain that begins anew needs another id')
  signed.record(at(5), true)
  expect(signed.state.last?.height).toBe(12_000)
})

test('[SG11] no order takes back a named height that stands for signatures, when the chain begins anew under its id', () => {
  const validator = new Validator()
  validator.ask('a', 8_000)
  validator.record(at(8_002), false)
  validator.order = { place: null, at: NOW }
  expect(validator.ask('a', 5)).not.toContain('mistyped')
  expect(validator.state.last?.height).toBe(8_002)
})

test('[SG1, SG11] whatever the forks and failovers, no height of a chain gets two contents', async () => {
  const chain = fc.constantFrom('a', 'b', 'c')
  const move = fc.record({
    chain,
    height: fc.integer({ min: 1, max: 30 }),
    block: fc.constantFrom('x', 'y'),
    from: chain,
    failsOver: fc.nat(15),
  })
  await fc.assert(
    fc.property(fc.array(move, { minLength: 40, maxLength: 60 }), (moves) => {
      const [validator, signed] = [new Validator(), new Map<string, string>()]
      for (const { chain, height, block, from, failsOver } of moves) {
        if (failsOver === 0) validator.failOver()
        // The first signature names the chain.
        validator.fork = signed.size === 0 || from === chain ? null : { from, to: chain }
        if (validator.ask(chain, height, block) !== null) continue
        expect(signed.get(`${chain} ${height}`) ?? block).toBe(block)
        signed.set(`${chain} ${height}`, block)
        expect(validator.ask(chain, height, 'z')).not.toBeNull()
      }
      expect(signed.size).toBeGreaterThan(0)
    }),
    { seed: seedOr(7), numRuns: times(100, 6) },
  )
})
