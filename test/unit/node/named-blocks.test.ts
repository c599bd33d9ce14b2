/** Whole networks at two sites: how often a large block crosses the wire, and what a bad neighbour or a missing link costs. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, Instant, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Slowness } from '@baton/shared/core/mastership/placement/slow'
import { BlockNames } from '@baton/shared/core/node/peers/block-names'
import { NamedBlocks } from '@baton/shared/core/node/peers/named-blocks'
import type { Body } from '@baton/shared/formats/named-blocks'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { withBounds } from '../../sim/run/settings.ts'
import { describeWorld, unsettled, violations } from '../../support/world/checks.ts'
import { Links } from '../../support/world/links.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const RECORD_BYTES = 30_000
const NOTHING = new Uint8Array(0)
const LIES: Readonly<Record<string, (body: Body) => Body | null>> = {
  'is silent': () => null,
  'denies them': (body) => ({ ...body, answer: 'lacking', bytes: NOTHING }),
  'only promises them': (body) => ({ ...body, answer: 'coming', bytes: NOTHING }),
  'changes them': (body) => ({ ...body, answer: 'here', bytes: body.bytes.toReversed() }),
}

/** The masters of c1 and c2 are at site x, those of c3 and c4 at y, and each standby is at the other site. */
function twoSites(options: Partial<WorldOptions> = {}): World {
  const world = settledWorld({ nodes: 2, commitMs: 2, holdsBack: true, wire: { mbit: 1_000, delayMs: 15 }, ...options })
  submitsUntilAcknowledged(world, 1)
  return world
}

const lying = (lie: (body: Body) => Body | null): Partial<WorldOptions> => ({
  tamper: (host, to, message) => (message.t === 'body' && !to.startsWith(host.cluster) ? lie(message) : message),
})
const tipOf = (world: World, node: string) => world.host(node).state.chain.tip.height
const eventsSince = (world: World, since: number, ...kinds: readonly string[]) =>
  [...world.hosts.values()].flatMap(({ events }) =>
    events.filter(({ at, event }) => at >= since && kinds.includes(event.kind)),
  )

/** Writes one record into each block. Returns the longest wait. */
function writeBlocks(world: World, blocks: number, bytes = RECORD_BYTES): number {
  const waits = Array.from({ length: blocks }, (_, n) => {
    const [since, { id }] = [world.now, world.submit('c1-n1', `k${n}`, 'v'.repeat(bytes))]
    expect(
      world.run(10_000, () => world.acknowledged.has(id)),
      describeWorld(world),
    ).toBe(true)
    const waitMs = world.now - since
    world.run(100)
    return waitMs
  })
  return Math.max(...waits)
}

/** What is sent from now on. */
function recordSends() {
  const send = vi.spyOn(Links.prototype, 'send')
  onTestFinished(() => send.mockRestore())
  return () => send.mock.calls.map(([from, to, message]) => ({ from, to, message }))
}

/** How many records' worth of blocks the messages carry from one site to the other. */
function crossings(world: World, sends: ReturnType<ReturnType<typeof recordSends>>): number {
  const across = sends.filter(({ from, to }) => from.site !== world.host(to).site)
  return across.flatMap(({ message }) => blocksIn(message)).filter(({ length }) => length >= RECORD_BYTES).length
}

function blocksIn(message: PeerMessage): readonly Uint8Array[] {
  if (message.t === 'named') return blocksIn(message.message)
  if (message.t === 'append') return message.entries.map(({ body }) => body)
  if (message.t === 'blocks') return message.blocks.map(({ block }) => block)
  return message.t === 'proposal' ? [message.body] : message.t === 'body' ? [message.bytes] : []
}

function expectUndisturbed(world: World, since: number): void {
  expect(eventsSince(world, since, 'guard-suspect', 'promoted', 'timedOut')).toEqual([])
  expect(violations(world)).toEqual([])
}

describe('a large block', () => {
  test.each([2, 1_000])('[FL7] crosses a wire of %i Mbit/s once', (mbit) => {
    const world = twoSites()
    const [since, sends] = [world.now, recordSends()]
    world.wire!.mbit = mbit
    writeBlocks(world, 8)
    expect(crossings(world, sends())).toBe(8)
    expectUndisturbed(world, since)
  })

  test('[FL7] is not slower on a wide link than a whole copy for each node', () => {
    // A standby passes on only a proposal that is not named (GU2). So that both go the same way, none does here.
    const longestWait = () => {
      const world = twoSites()
      const ms = new Map([...world.hosts.keys()].map((node) => [node, 0]))
      for (const host of world.hosts.values()) host.feed({ kind: 'roundTrips', ms })
      return writeBlocks(world, 8)
    }
    const whole = withBounds({ ...LIMITS, unnamedBlockBytes: Infinity }, longestWait)
    expect(longestWait()).toBeLessThanOrEqual(whole)
  })

  test.each(Object.keys(LIES))('[FL7] comes from its sender in time, and then at once, if a neighbour %s', (lie) => {
    const world = twoSites(lying(LIES[lie]!))
    for (const host of [world.host('c1-n2'), world.host('c3-n2')]) host.traitor = true
    const since = world.now
    expect(writeBlocks(world, 8)).toBeLessThan(800)
    const sends = recordSends()
    writeBlocks(world, 4)
    expect(sends().filter(({ to, message }) => message.t === 'wantBody' && world.host(to).traitor)).toEqual([])
    expectUndisturbed(world, since)
  })

  test('[FL7] comes from its sender if the neighbour dies when it is asked', () => {
    const dies = (): null => {
      world.after(0, () => world.kill('c1-n2'))
      return null
    }
    const world: World = twoSites(lying(dies))
    world.host('c1-n2').traitor = true
    const since = world.now
    writeBlocks(world, 4)
    expect(world.host('c1-n2').alive).toBe(false)
    for (const { event } of eventsSince(world, since, 'guard-suspect', 'promoted'))
      expect(event).toMatchObject({ peer: 'c1-n2' })
    expect(violations(world)).toEqual([])
  })

  test('[FL4 FL7] is as large as the link with the standby allows, although those with the masters stay idle', () => {
    const [world, sends] = [twoSites(), recordSends()]
    const written = Array.from({ length: 60 }, (_, n) => world.submit('c1-n1', `k${n}`, 'v'.repeat(RECORD_BYTES)))
    expect(world.run(20_000, () => world.acknowledged.has(written.at(-1)!.id))).toBe(true)
    const lengths = sends().flatMap(({ message }) => blocksIn(message).map(({ length }) => length))
    expect(Math.max(...lengths)).toBeGreaterThan(4 * RECORD_BYTES)
  })
})

test('[FL7] a flood of names costs only their sender', () => {
  const [world, sends] = [twoSites(), recordSends()]
  writeBlocks(world, 4)
  const { from, to, message } = sends().find(
    ({ message }) => message.t === 'named' && message.message.t === 'proposal',
  )!
  if (message.t !== 'named' || message.message.t !== 'proposal') throw new Error('no named proposal')
  const height = (tipOf(world, to) + 1) as Height
  const flood = {
    ...message,
    message: { ...message.message, proposal: { ...message.message.proposal, height } },
    names: message.names.map((name) => ({ ...name, height })),
  }
  const before = sends().length
  for (let n = 0; n < 1_000; n++) world.inject(from, to, flood)
  world.run(200)
  const questions = sends()
    .slice(before)
    .filter((sent) => sent.message.t === 'wantBody')
  expect(questions.filter((sent) => sent.to !== from.node).length).toBeLessThanOrEqual(200 / 25)
  expect(questions.length).toBeGreaterThan(500)
})

test('[FL7] a node pauses after reading a large block, also if the peer has named another', () => {
  const world = twoSites()
  const { state } = world.host('c1-n1')
  const stored = vi.fn(() => new Uint8Array(LIMITS.blockBytes))
  const unused = { after() {}, send() {}, deliver() {}, feed() {}, endLink() {} }
  const named = new NamedBlocks({ ...unused, stored, state: () => state, hash: sha256, now: () => 0 })
  const name = { height: 1 as Height, block: sha256(NOTHING), digest: sha256(NOTHING) }
  for (let n = 0; n < 100; n++) named.receive(world.host('c2-n1').node, { t: 'wantBody', ...name, isAwaited: false }, 1)
  expect(stored).toHaveBeenCalledOnce()
})

test('[FL7] a master that keeps back the blocks of its log entries loses the link', () => {
  const [world, sends] = [twoSites(), recordSends()]
  writeBlocks(world, 4)
  const { from, to, message } = sends().find(({ message }) => message.t === 'named' && message.message.t === 'append')!
  if (message.t !== 'named') throw new Error('no named entries')
  let [now, tick] = [0, () => {}]
  const ports = { send() {}, deliver() {}, feed() {}, stored: () => null, hash: sha256, endLink: vi.fn() }
  const after = (_: number, run: () => void) => {
    tick = run
  }
  const named = new NamedBlocks({ ...ports, after, state: () => world.host(to).state, now: () => now })
  named.receive(
    from.node,
    { ...message, names: message.names.map((name) => ({ ...name, digest: sha256(NOTHING) })) },
    1,
  )
  for (; now <= 300_000; now += 10_000) tick()
  expect(ports.endLink).not.toHaveBeenCalled()
  tick()
  expect(ports.endLink).toHaveBeenCalledExactlyOnceWith(from.node)
})

test('[FL7, SP4] a slow node is no holder, not even of its own proposal, unless only its log or its HSM is slow', () => {
  const world = twoSites()
  const shorten = vi.spyOn(BlockNames.prototype, 'shorten')
  onTestFinished(() => shorten.mockRestore())
  const proposed = () =>
    shorten.mock.calls.find(([, message]) => message.t === 'proposal' && message.body.length >= RECORD_BYTES)
  world.submit('c1-n1', 'k', 'v'.repeat(RECORD_BYTES))
  expect(world.run(10_000, () => proposed() !== undefined)).toBe(true)
  const [to, message] = proposed()!
  if (message.t !== 'proposal') throw new Error('no proposal')
  const { state, node: proposer } = world.host(`${message.proposal.cluster}-n1`)
  const follower = world.host(`${message.proposal.cluster}-n2`).node

  const holdersIfSlow = (node: NodeId, part: Slowness['part']) => {
    const than = node === proposer ? follower : proposer
    const lasting = { part, figure: 100, than, thanFigure: 1, isSevere: false, forMs: Infinity, seenAt: 0 as Instant }
    const peers = { ...state.peers, speeds: { ...state.peers.speeds, slow: new Map([[node, lasting]]) } }
    const ports = { state: () => ({ ...state, peers }), now: () => 0, hash: sha256, stored: () => null }
    const sent = new BlockNames(ports, new Map()).shorten(to, message)
    return sent.t === 'proposal' ? sent.holders : null
  }
  for (const part of ['log', 'engine'] as const)
    expect(holdersIfSlow(follower, part), part).toEqual([proposer, follower])
  for (const part of ['disk', 'processor', 'members', 'master'] as const)
    expect(holdersIfSlow(follower, part), part).toEqual([proposer])
  expect(holdersIfSlow(proposer, 'disk')).toEqual([follower])
})

test('[FL7] a small block travels in its messages', () => {
  const [world, sends] = [twoSites(), recordSends()]
  writeBlocks(world, 4, LIMITS.unnamedBlockBytes / 2)
  expect(sends().filter(({ message }) => message.t === 'named' || 'holders' in message)).toEqual([])
})

describe('a site that catches up', () => {
  const AWAY = ['c1-n2', 'c2-n2', 'c3-n2', 'c4-n2']
  const BLOCKS = 20

  /** All masters are at x. Returns the time that y needs, and how often each block has crossed the wire. */
  function catchUp({ isCompacted = false, ...options }: Partial<WorldOptions> & { isCompacted?: boolean }) {
    const world = twoSites({ siteOf: (_, node) => (node === 0 ? 'x' : 'y'), ...options })
    for (const node of AWAY) world.kill(node)
    writeBlocks(world, BLOCKS)
    if (isCompacted) submitsUntilAcknowledged(world, 1)
    for (let n = 0; isCompacted && n < 1.5 * LIMITS.logHeightsKept; n++) submitsUntilAcknowledged(world, 1)
    world.wire!.mbit = 2
    const [since, target, sends] = [world.now, tipOf(world, 'c1-n1'), recordSends()]
    world.host('c1-n2').traitor = options.tamper !== undefined
    for (const [at, node] of AWAY.entries()) world.after(40 * at, () => world.start(node))
    const isBack = (node: string) => world.host(node).alive && tipOf(world, node) >= target
    expect(
      world.run(60_000, () => AWAY.every(isBack)),
      describeWorld(world),
    ).toBe(true)
    const figures = { ms: world.now - since, copies: crossings(world, sends()) / BLOCKS }
    expect(
      world.run(30_000, () => unsettled(world).length === 0),
      describeWorld(world),
    ).toBe(true)
    expect(violations(world)).toEqual([])
    return figures
  }

  test.each([
    ['log entries', false],
    ['decided blocks', true],
  ])('[FL7 GU5] gets %s over the wire once', (_, isCompacted) => {
    expect(catchUp({ isCompacted }).copies).toBeLessThan(1.25)
  })

  test.each(Object.keys(LIES))('[FL7] gets its blocks although the first neighbour %s', (lie) => {
    expect(catchUp(lying(LIES[lie]!)).copies).toBeLessThan(2.25)
  })
})

describe('a missing link between two masters', () => {
  test.each([
    ['small', 'c2-n1', 10],
    ['small', 'c3-n1', 10],
    ['large', 'c2-n1', RECORD_BYTES],
    ['large', 'c3-n1', RECORD_BYTES],
  ])('[FL8] costs no vote for %s blocks of c1-n1 and %s', (_, other, bytes) => {
    const world = twoSites()
    world.cut('c1-n1', other)
    world.run(1_000)
    // Each master passes one block on, so that the windows of these links are open.
    writeBlocks(world, 8, bytes)
    const [since, first, sends] = [world.now, tipOf(world, 'c1-n1') + 1, recordSends()]
    writeBlocks(world, 8, bytes)
    const precommits = sends().flatMap(({ from, message }) => {
      const isFor = message.t === 'vote' && message.vote.type === 'precommit' && message.vote.block !== null
      return isFor && message.vote.cluster === from.cluster && message.vote.height >= first
        ? `${from.cluster} ${message.vote.height}`
        : []
    })
    expect(new Set(precommits).size).toBe(4 * 8)
    expectUndisturbed(world, since)
  })

  test('[FL8 FL10] makes no master skip the other, although the longer way takes more time than a question', () => {
    const world = twoSites({ wire: { mbit: 1_000, delayMs: 40 } })
    world.cut('c1-n1', 'c2-n1')
    world.run(1_000)
    writeBlocks(world, 8, 10)
    const since = world.now
    writeBlocks(world, 8, 10)
    expect(eventsSince(world, since, 'timedOut')).toEqual([])
  })

  test('[FL8 FL10] makes no master ask a successor whose link has been closed as long as that of its master', () => {
    const world = twoSites({ wire: { mbit: 1_000, delayMs: 40 } })
    const [asker, successor] = [world.host('c1-n1'), world.host('c3-n2')]
    for (const peer of ['c3-n1', 'c3-n2']) world.cut('c1-n1', peer)
    world.run(1_000)
    world.kill('c3-n1')
    expect(world.run(10_000, () => world.masterOf('c3') === successor)).toBe(true)
    // A question without a link is never sent, so only the state shows it.
    const asked = Array.from({ length: 8 }, () => {
      writeBlocks(world, 1, 10)
      return asker.state.heights.askedTurn?.master
    })
    expect(asker.state.peers.masterships.get(successor.cluster)?.node).toBe(successor.node)
    expect(asked).not.toContain(successor.node)
  })

  test('[FL2] costs no turn, because a master that has the proposal and lacks a vote fetches the decided block', () => {
    const world = twoSites()
    world.cut('c1-n1', 'c2-n1')
    world.run(1_000)
    const since = world.now
    writeBlocks(world, 4)
    expect(eventsSince(world, since, 'catching-up')).not.toEqual([])
    for (const { event } of eventsSince(world, since, 'decided')) expect(event).toMatchObject({ round: 0 })
  })
})
