/**
 * Randomly corrupted messages from a thief of the control plane's key to arbiter nodes (MJ1). A real node must answer
 * each request once, must send nothing that its peers or the control plane would refuse, and must keep its process, its
 * peers and all disks intact.
 */

import { isErrorCode } from '@baton/shared/base/errors'
import type { Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import type { EdgeAsk } from '@baton/shared/core/mastership/registry/node-requests'
import { readArbiterMessage } from '@baton/shared/wire/arbiter/messages'
import type { FromAuthority } from '@baton/shared/wire/control'
import { parseFromAuthority, parseToAuthority } from '@baton/shared/wire/control-schemas'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { times } from '../../../checks/long.ts'
import { seedOr } from '../../../checks/seed.ts'
import { C1C } from '../../../support/samples/arbiter-nodes.ts'
import { C1A, C1B } from '../../../support/samples/fixed-network.ts'
import { everyExchange, jsonWay, mutateJson, mutateText, mutations } from '../../../support/spoiling/mutations.ts'
import { untilTrue } from '../../../support/until-true.ts'
import { asked, NAMES, RealArbiterNodes, tokenOf } from './real-arbiter-nodes.ts'

const BOUND_MS = 20_000
const HOUR_MS = 3_600_000

type Ask = Extract<FromAuthority, { readonly t: 'ask' }>
type Silence = Extract<FromAuthority, { readonly t: 'foreignSilence' }>
/** A register of arbiter nodes is never restored, so the control plane cannot request it. */
type Operation = Exclude<OperatorAction['act'], 'freeze'>

const AGAINST_C: { readonly node: NodeId } = { node: C1C }
/** One valid action of each kind. `id` is a new one. */
const ACTIONS: { readonly [Name in Operation]: (id: string) => Extract<OperatorAction, { readonly act: Name }> } = {
  order: (id) => ({ act: 'order', id, ...AGAINST_C }),
  evict: (id) => ({ act: 'evict', id, ...AGAINST_C }),
  clear: () => ({ act: 'clear', ...AGAINST_C }),
  switchover: (id) => ({ act: 'switchover', id, to: C1B, at: (Date.now() + HOUR_MS) as UnixMs }),
  'cancel-switchover': () => ({ act: 'cancel-switchover' }),
  pause: () => ({ act: 'pause', until: (Date.now() + HOUR_MS) as UnixMs }),
  resume: () => ({ act: 'resume' }),
  fence: () => ({ act: 'fence', nodes: [AGAINST_C.node] }),
  'allow-data-loss': () => ({ act: 'allow-data-loss', ...AGAINST_C }),
  'end-recovery': () => ({ act: 'end-recovery' }),
}
const OPERATIONS = Object.keys(ACTIONS) as Operation[]

let arbiterNodes: RealArbiterNodes
let authorization: Jws
/** Every text that C1B has sent to another node. */
const said: string[] = []

beforeAll(async () => {
  arbiterNodes = await RealArbiterNodes.start()
  await arbiterNodes.found()
  authorization = await tokenOf('owner')
  arbiterNodes.of(C1B).bridge.onUp()
  arbiterNodes.tamper = (from, _to, text) => {
    if (from === C1B) said.push(text)
    return text
  }
})
afterAll(() => arbiterNodes.stop())

let number = 0
function askOf(kind: 'directory' | Operation, token: string = authorization): Ask {
  number += 1
  const id = `id-${number}`
  const order = { id, ...AGAINST_C, cause: 'threshold', why: 'wrong results' } as const
  const ask: EdgeAsk =
    kind === 'directory'
      ? { kind: 'order', order, bars: true }
      : { kind: 'operator', authorization: token as Jws, why: 'works on the power', action: ACTIONS[kind](id) }
  return { t: 'ask', request: number, ask }
}

const versionAt = (node: NodeId) => arbiterNodes.of(node).bridge.operators.status().state?.version

/** The next answer of C1B, which must be to this request. */
async function answerTo(frame: Ask) {
  const member = arbiterNodes.of(C1B)
  const before = asked(member).length
  member.bridge.onAsk(frame)
  await untilTrue('the answers to the control plane', () => asked(member).length > before, BOUND_MS)
  const [answer, ...more] = asked(member).slice(before)
  expect([answer?.request, more]).toEqual([frame.request, []])
  return answer!.outcome
}

/** Expects that no process has ended, no node had to refuse a message, and the control plane can read what it was sent. */
function expectSound(): void {
  for (const node of NAMES) {
    const { failures, refused, toEdge } = arbiterNodes.of(node)
    expect([node, failures, refused.splice(0)]).toEqual([node, [], []])
    for (const notice of toEdge.splice(0)) {
      const read = parseToAuthority(JSON.stringify(notice))
      expect(read.ok || `${read.why}: ${JSON.stringify(notice)}`).toBe(true)
    }
  }
}

test.each<'directory' | Operation>(['directory', ...OPERATIONS])(
  '[MJ1, ID4] a valid request for %s is accepted; a corrupted one is answered once, with a code, and ends no process',
  async (kind) => {
    const sound = askOf(kind)
    // The control plane repeats a request when it has not received the answer.
    for (const again of [sound, sound]) expect(await answerTo(again)).toEqual({ ok: true })
    // Each with a new id, because a repeated request is not judged again.
    for (const at of everyExchange(sound).keys()) await expectJudged(JSON.stringify(everyExchange(askOf(kind))[at]))
    const property = fc.property(fc.option(jsonWay), mutations, async (way, changes) => {
      const token = mutateText(authorization, changes)
      await expectJudged(way === null ? JSON.stringify(askOf(kind, token)) : mutateJson(askOf(kind), way, changes))
    })
    await fc.assert(property, { seed: seedOr(1), numRuns: times(150, 25) })
  },
)

/** Expects a corrupted frame to be refused or answered. A token that the owner has not signed must change nothing. */
async function expectJudged(text: string): Promise<void> {
  const frame = parseFromAuthority(text)
  if (!frame.ok) {
    expect(['PEER_MALFORMED', 'BODY_TOO_LARGE']).toContain(frame.code)
    return
  }
  if (frame.value.t !== 'ask') return
  const { ask } = frame.value
  const version = versionAt(C1B)
  const outcome = await answerTo(frame.value)
  if (!outcome.ok) {
    expect([isErrorCode(outcome.code), outcome.code]).toEqual([true, expect.not.stringMatching(/^INTERNAL$/)])
  }
  if (ask.kind === 'operator' && ask.authorization !== authorization) {
    expect(outcome).toMatchObject({ ok: false, code: 'UNAUTHENTICATED' })
    expect(versionAt(C1B)).toBe(version)
  }
  expectSound()
}

/** What C1B last told others, with a promise, about votes in other clusters. */
function silenceTold(): unknown {
  for (const text of said.toReversed()) {
    const read = readArbiterMessage(text)
    if (read.ok && read.value.m === 'promise') return read.value.hearing.foreignSilence
  }
  return undefined
}

test('[MJ1, RG6] what the directory reports about votes elsewhere is passed on unchanged, and corrupted reports cause no refused promise', async () => {
  const sound: Silence = { t: 'foreignSilence', reporters: 2, clusters: 4, silentForMs: 900 }
  const tell = async ({ t: _, ...silence }: Silence) => {
    arbiterNodes.of(C1B).bridge.onForeignSilence(silence)
    said.length = 0
    const { generation, epoch } = arbiterNodes.view(C1A)!
    // C1A sends a proposal to all nodes, and its master is confirmed by their answers.
    await arbiterNodes.of(C1A).bridge.request({ t: 'confirm', token: { generation, epoch } })
    await untilTrue('the silence to be told', () => silenceTold() !== undefined, BOUND_MS)
    expect(silenceTold()).toEqual({ ...silence, ageMs: expect.any(Number) })
  }
  await tell(sound)
  const property = fc.property(jsonWay, mutations, async (way, changes) => {
    const frame = parseFromAuthority(mutateJson(sound, way, changes))
    if (!frame.ok) expect(['PEER_MALFORMED', 'BODY_TOO_LARGE']).toContain(frame.code)
    else if (frame.value.t === 'foreignSilence') await tell(frame.value)
    expectSound()
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(200, 30) })
})

test('[MJ1] after all these messages, each node can read its disk and knows what was decided', async () => {
  const version = versionAt(C1B)!
  await arbiterNodes.restart()
  await arbiterNodes.known((view) => view.version >= version)
  expect(await answerTo(askOf('resume'))).toEqual({ ok: true })
  expectSound()
})
