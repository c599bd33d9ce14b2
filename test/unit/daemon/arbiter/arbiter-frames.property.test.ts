/**
 * Randomly corrupted messages between arbiter nodes (MJ1), from one whose key and host are stolen, sent to real nodes
 * with real keys and disks. They may corrupt what the nodes decide, but must not end another process, now or at its
 * next start.
 */

import { isErrorCode } from '@baton/shared/base/errors'
import type { Epoch, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { TRANSITIONS } from '@baton/shared/core/mastership/arbiter/machine'
import type { ArbiterMessage } from '@baton/shared/core/mastership/arbiter/messages'
import { writeArbiterMessage } from '@baton/shared/wire/arbiter/messages'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { times } from '../../../checks/long.ts'
import { seedOr } from '../../../checks/seed.ts'
import { ARBITER_KEYS, C1C } from '../../../support/samples/arbiter-nodes.ts'
import { C1A, C1B } from '../../../support/samples/fixed-network.ts'
import { forge, payloadIn } from '../../../support/spoiling/forge.ts'
import {
  exchangeLeaves,
  jsonWay,
  type Mutation,
  mutateJson,
  mutateText,
  mutations,
} from '../../../support/spoiling/mutations.ts'
import { untilTrue } from '../../../support/until-true.ts'
import { asked, NAMES, RealArbiterNodes, tokenOf } from './real-arbiter-nodes.ts'

type Kind = ArbiterMessage['m']
const KINDS = Object.keys(TRANSITIONS.seated) as Kind[]
const BOUND_MS = 20_000

/** Messages by kind, recorded while a cluster was founded, reshaped, failed over, and got a lost node back. */
const said = new Map<Kind, string[]>(KINDS.map((kind) => [kind, []]))

const kindOf = (text: string) => (JSON.parse(text) as { readonly m: Kind }).m
const token = await tokenOf('owner')
let arbiterNodes: RealArbiterNodes
let number = 0

async function founded(): Promise<RealArbiterNodes> {
  arbiterNodes = await RealArbiterNodes.start()
  await arbiterNodes.found()
  return arbiterNodes
}

/** Starts the node without a disk, so that it asks the others what they hold. */
async function reseat(node: NodeId): Promise<void> {
  await arbiterNodes.begin(node)
  for (const peer of NAMES) {
    if (peer === node) continue
    arbiterNodes.link(node, peer)
    arbiterNodes.link(peer, node)
  }
}

const isReseated = (node: NodeId) => arbiterNodes.of(node).events.some(({ kind }) => kind === 'reseated')

/** Requests something that all nodes have to agree on. */
function ask(node: NodeId): number {
  number += 1
  const action = { act: 'allow-data-loss', node: C1C } as const
  arbiterNodes.of(node).bridge.onAsk({
    t: 'ask',
    request: number,
    ask: { kind: 'operator', authorization: token, why: 'its disk is lost', action },
  })
  return number
}

/** Whether the nodes agreed on it. */
async function act(node: NodeId): Promise<boolean> {
  const request = ask(node)
  const answer = () => asked(arbiterNodes.of(node)).find((each) => each.request === request)
  await untilTrue('the answer', () => answer() !== undefined, BOUND_MS)
  const { outcome } = answer()!
  expect(outcome.ok || isForeseen(outcome.code)).toBe(true)
  return outcome.ok
}

const isForeseen = (code: unknown) => isErrorCode(code) && code !== 'INTERNAL'

/** Expects that no process has ended, that every refusal has a code, and that operators can read the known state. */
function expectAlive(): void {
  for (const node of NAMES) {
    const { failures, refused, bridge } = arbiterNodes.of(node)
    if (bridge.operators.status().state !== null) bridge.operators.explain()
    expect([node, failures, refused.splice(0).filter(({ code }) => !isForeseen(code))]).toEqual([node, [], []])
  }
}

/** Stops all nodes and starts them again from their disks. */
async function expectDisks(): Promise<void> {
  await arbiterNodes.restart()
  expectAlive()
  arbiterNodes.stop()
}

beforeAll(async () => {
  arbiterNodes = await RealArbiterNodes.start()
  arbiterNodes.tamper = (_from, _to, text) => {
    said.get(kindOf(text))!.push(text)
    return text
  }
  await arbiterNodes.found()
  // Two at once, so that one of them meets a higher ballot.
  expect(await Promise.all([act(C1B), act(C1C)])).toEqual([true, true])
  // A claim of a node that does not know the later one would be based on an old version.
  const newest = () => Math.max(...NAMES.map((node) => arbiterNodes.view(node)!.version))
  await arbiterNodes.known(({ version }) => version === newest())
  const claim = async (request: number) => {
    await arbiterNodes.of(C1B).bridge.claim(request, arbiterNodes.claimOf(C1B))
    await untilTrue('the reply', () => arbiterNodes.replies(C1B).length === request, BOUND_MS)
    return arbiterNodes.replies(C1B).at(-1)
  }
  arbiterNodes.report(101)
  await untilTrue(
    'the report to be passed on',
    () => said.get('heard')!.filter((text) => text.includes('"report":101')).length === 6,
    BOUND_MS,
  )
  expect(await claim(1)).toMatchObject({ outcome: { code: 'MASTER_ALIVE' } })
  arbiterNodes.end(C1A)
  expect(await claim(2)).toMatchObject({ outcome: { ok: true, state: { master: C1B, epoch: 2 } } })
  await reseat(C1A)
  await untilTrue('the new seat', () => isReseated(C1A), BOUND_MS)
  await arbiterNodes.known((view) => view.epoch === 2)
  arbiterNodes.stop()
})
afterAll(() => arbiterNodes.stop())

test('[MJ1] every kind of message between arbiter nodes was recorded', () => {
  for (const [kind, texts] of said) expect(texts.length, kind).toBeGreaterThan(0)
})

test.each(KINDS)(
  '[MJ1, API2] a corrupted %s message, at any time and to any node, throws nothing, ends no process and leaves readable disks',
  async (kind) => {
    await founded()
    const texts = said.get(kind)!
    const way = fc.record({ sample: fc.nat(), to: fc.nat(2), from: fc.nat(1), way: jsonWay })
    const property = fc.property(way, mutations, async ({ sample, to, from, way }, changes) => {
      const node = NAMES[to]!
      const others = NAMES.filter((other) => other !== node)
      const sound: unknown = JSON.parse(texts[sample % texts.length]!)
      await arbiterNodes.hear(node, others[from]!, mutateJson(sound, way, changes))
      expectAlive()
    })
    await fc.assert(property, { seed: seedOr(1), numRuns: times(400, 25) })
    // The nodes continue to work with whatever they hold by now.
    await Promise.all(NAMES.map((node) => act(node)))
    await expectDisks()
  },
)

/** Messages that count only for a node that waits for them. `vote` stands for `accepted` with the signature of a grant. */
const ANSWERS = ['promise', 'accepted', 'vote', 'refused', 'memory'] as const

/** C1A asks the others, but receives only the messages that the test passes on. Their answers are kept. */
class Waiting {
  readonly #kind: (typeof ANSWERS)[number]
  readonly kept = new Map<NodeId, string>()
  #request = 0

  constructor(kind: (typeof ANSWERS)[number]) {
    this.#kind = kind
    arbiterNodes.tamper = (from, to, text) => {
      const message = JSON.parse(text) as ArbiterMessage
      if (kind === 'refused' && from === C1A && message.m === 'prepare') {
        const { ballot } = message
        const promised = { counter: ballot.counter + 1, node: to }
        this.kept.set(to, JSON.stringify({ m: 'refused', ballot, promised }))
        return null
      }
      if (to !== C1A || message.m !== (kind === 'vote' ? 'accepted' : kind)) return text
      this.kept.set(from, text)
      return null
    }
  }

  /** Asks the others, unless it is already waiting. */
  async begin(): Promise<void> {
    if (this.kept.size === 2 && !this.#isOver()) return
    this.kept.clear()
    if (this.#kind === 'memory') await this.#loseDisk()
    else if (this.#kind === 'vote') await this.#claim()
    else this.#request = ask(C1A)
    await untilTrue('the kept messages', () => this.kept.size === 2, BOUND_MS)
  }

  #isOver(): boolean {
    const { events } = arbiterNodes.of(C1A)
    if (this.#kind === 'memory') return events.some(({ kind }) => kind === 'reseated' || kind === 'fresh')
    const answered = this.#kind === 'vote' ? arbiterNodes.replies(C1A) : asked(arbiterNodes.of(C1A))
    return answered.some(({ request }) => request === this.#request)
  }

  /** The master claims again. This needs no permission, but does need signatures. */
  async #claim(): Promise<void> {
    const { state } = arbiterNodes.of(C1A).bridge.operators.status()
    const { epoch, version } = state!
    this.#request = ++number
    const claim = {
      ...arbiterNodes.claimOf(C1A),
      epoch: (epoch + 1) as Epoch,
      version,
      evidence: { kind: 'own' },
    } as const
    await arbiterNodes.of(C1A).bridge.claim(this.#request, claim)
  }

  async #loseDisk(): Promise<void> {
    const { folder } = arbiterNodes.of(C1A)
    arbiterNodes.end(C1A)
    // The stored state must be readable before it is deleted.
    await arbiterNodes.begin(C1A, folder)
    arbiterNodes.end(C1A)
    await reseat(C1A)
  }
}

type Vote = Extract<ArbiterMessage, { readonly m: 'accepted' }>

/** Signs something else than requested with the node's own key, or corrupts its signature. Null when it has signed nothing. */
async function signedAnew(from: NodeId, vote: Vote, changes: readonly Mutation[]): Promise<Vote | null> {
  const { signature } = vote
  if (signature === null) return null
  if (changes[0]!.op === 'nudge') return { ...vote, signature: mutateText(signature, changes) }
  const payload = exchangeLeaves(payloadIn(signature), changes)
  return { ...vote, signature: await forge('grantVote', payload, ARBITER_KEYS.get(from)!) }
}

test.each(ANSWERS)(
  '[MJ1, API2] a corrupted %s message to a node that waits for it ends no process, and leaves a readable disk',
  async (kind) => {
    await founded()
    const waiting = new Waiting(kind)
    const way = fc.record({ from: fc.constantFrom(C1B, C1C), way: jsonWay, signs: fc.boolean() })
    const property = fc.property(way, mutations, async ({ from, way, signs }, changes) => {
      await waiting.begin()
      const sound = JSON.parse(waiting.kept.get(from)!) as ArbiterMessage
      const signed = signs && sound.m === 'accepted' ? await signedAnew(from, sound, changes) : null
      await arbiterNodes.hear(
        C1A,
        from,
        signed === null ? mutateJson(sound, way, changes) : writeArbiterMessage(signed),
      )
      expectAlive()
    })
    await fc.assert(property, { seed: seedOr(1), numRuns: times(150, 20) })
    await expectDisks()
  },
)

/** Unknown registry fields, as a node of a newer version might add them, changed by a liar so that each fills the remaining space. */
const FIELDS = {
  'deeper than a stack': (room: number) => `${'['.repeat(room / 2)}${']'.repeat(room / 2)}`,
  'as long as a text may be': (room: number) => JSON.stringify('x'.repeat(room - 2)),
  'longer when it is written': (room: number) => `[${Array.from({ length: (room - 1) / 5 }, () => '1e20').join()}]`,
} as const
type Field = keyof typeof FIELDS

/** The message, changed so that no other node seems to hold anything newer. */
function newest(message: ArbiterMessage): ArbiterMessage {
  if (message.m === 'promise' && message.accepted !== null) {
    const ballot = { ...message.ballot, node: 'a' as NodeId }
    return { ...message, accepted: { ...message.accepted, ballot } }
  }
  if (message.m === 'memory' && message.accepted !== null) {
    const ballot = { counter: message.accepted.ballot.counter + 9, node: C1C }
    return { ...message, promised: ballot, accepted: { ...message.accepted, ballot } }
  }
  return message
}

const WITH_VALUE = ['promise', 'accept', 'decided', 'memory'] as const

test.each(WITH_VALUE.flatMap((kind) => (Object.keys(FIELDS) as Field[]).map((field) => [kind, field] as const)))(
  '[MJ1, PV2] %s: a registry with an unknown field, %s, ends no process, and leaves a readable disk',
  async (kind, field) => {
    await founded()
    const registry = '"registry":{'
    const kept = new Map<NodeId, string>()
    // Only the corrupted messages of the liar are delivered. A node that waits for a promise also gets those of the other nodes.
    arbiterNodes.tamper = (from, to, text) => {
      if (kindOf(text) !== kind) return text
      if (from === C1C) kept.set(to, text)
      return from === C1C || kind === 'promise' ? null : text
    }
    if (kind === 'memory') {
      arbiterNodes.end(C1B)
      await reseat(C1B)
      await untilTrue(
        'the reason for the wait',
        () => arbiterNodes.of(C1B).bridge.why.endsWith('waits for c1-c'),
        BOUND_MS,
      )
    } else ask(kind === 'promise' ? C1A : C1C)
    await untilTrue('the kept messages', () => kept.size > 0, BOUND_MS)
    for (const [to, sound] of kept) {
      const text = JSON.stringify(newest(JSON.parse(sound) as ArbiterMessage))
      const room = Math.floor(LIMITS.registerCharacters - text.length - '"later":,'.length)
      await arbiterNodes.hear(to, C1C, text.replace(registry, `${registry}"later":${FIELDS[field](room)},`))
    }
    expectAlive()
    await expectDisks()
  },
)
