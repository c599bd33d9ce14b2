/** The scheduler alone: each test says what the steps of its inputs write and return. */
import type { Instant, Ms } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { stepOf } from '@baton/shared/base/step'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import { BATCH_MAX, StepScheduler } from '@baton/shared/core/node/step-scheduler'
import type { NodeWrite } from '@baton/shared/core/node/store'
import { expect, test } from 'vitest'

const HEARTBEAT_MS = 50
const TICK = 'election:tick'

/** An input that has the outputs of its own step. */
interface Scripted extends Partial<Pick<NodeStep, 'send' | 'timers'>> {
  readonly kind?: NodeInput['kind']
  readonly writes?: readonly NodeWrite['kind'][]
  readonly takesMs?: number
}

function scheduling(role: 'master' | 'follower' = 'master') {
  const state = {
    election: { role: { kind: role }, lastTickAt: 0, config: { heartbeatMs: HEARTBEAT_MS } },
  } as NodeState
  const time = { now: 0 }
  const stepped: string[] = []
  const released: string[] = []
  const names = new Map<NodeStep, string>()
  const scheduler = new StepScheduler({
    now: () => time.now as Instant,
    state: () => state,
    step(input) {
      const { name, writes = [], send = [], timers = [], takesMs = 0 } = input as Scripted & { name: string }
      const step: NodeStep = stepOf(state, { write: writes.map((kind) => ({ kind }) as NodeWrite), send, timers })
      time.now += takesMs
      stepped.push(name)
      names.set(step, name)
      return step
    },
    release(step) {
      released.push(names.get(step)!)
      for (const send of step.send) if (send.kind === 'self') scheduler.enqueue(send.input)
    },
    flush: () => void released.push('flush'),
  })
  const add = (name: string, script: Scripted = {}, taken?: () => void) =>
    scheduler.enqueue({ kind: 'execute', name, ...script } as NodeInput, taken)
  return { scheduler, add, time, stepped, released }
}

test('[SC1] a stall comes first, then signed acts and the report of a master in their order, then the other inputs', () => {
  const { scheduler, add, stepped } = scheduling()
  add('first')
  add('act', { kind: 'signed' })
  add('second')
  add('stall', { kind: 'stalled' })
  add('report', { kind: 'wantReport' })
  add('next act', { kind: 'signed' })
  scheduler.runBatch()
  add('third')
  add('last act', { kind: 'signed' })
  scheduler.runBatch()
  expect(stepped).toEqual(['stall', 'act', 'report', 'next act', 'first', 'second', 'last act', 'third'])
})

test('[SC1] the report and the tick of a follower wait for their turn', () => {
  const { scheduler, add, time, stepped } = scheduling('follower')
  add('first')
  add('report', { kind: 'wantReport' })
  add(TICK, { kind: 'timer' })
  time.now = HEARTBEAT_MS
  scheduler.runBatch()
  expect(stepped).toEqual(['first', 'report', TICK])
})

test.each([true, false])(
  '[SC1] a master ticks once and early when its heartbeat is due (timer fired: %s)',
  (hasFired) => {
    const { scheduler, add, time, released } = scheduling()
    add('early')
    time.now = HEARTBEAT_MS - 1
    scheduler.runBatch()
    add('waiting')
    add('act', { kind: 'signed' })
    if (hasFired) add(TICK, { kind: 'timer' })
    time.now = HEARTBEAT_MS
    scheduler.runBatch()
    expect(released).toEqual(['early', 'act', TICK, 'flush', 'waiting'])
  },
)

test('[SC1] at most one input for new work waits', () => {
  const { scheduler, add, stepped } = scheduling()
  add('first', { kind: 'work' })
  add('merged', { kind: 'work' })
  scheduler.runBatch()
  add('later', { kind: 'work' })
  scheduler.runBatch()
  expect(stepped).toEqual(['first', 'later'])
})

test('[SC2] a batch has a bounded number of inputs', () => {
  const { scheduler, add, stepped } = scheduling()
  for (let n = 0; n <= BATCH_MAX; n++) add(`${n}`)
  scheduler.runBatch()
  expect([stepped.length, scheduler.queued]).toEqual([BATCH_MAX, 1])
})

test('[SC2] a batch ends with the step that uses up its time', () => {
  const { scheduler, add, stepped } = scheduling()
  add('long', { takesMs: LIMITS.iterationMs - 1 })
  add('short', { takesMs: 1 })
  add('next')
  scheduler.runBatch()
  expect(stepped).toEqual(['long', 'short'])
})

test('[SC2] an input that a released step enqueues is part of the same batch', () => {
  const { scheduler, add, stepped } = scheduling()
  add('first', { send: [{ kind: 'self', input: { kind: 'execute', name: 'own' } as NodeInput }] })
  scheduler.runBatch()
  expect(stepped).toEqual(['first', 'own'])
})

test('[SC3] the first step with a promise and all later steps wait for the commit, and earlier steps do not', () => {
  const { scheduler, add, released } = scheduling()
  add('before', { writes: ['block'] })
  add('promise', { writes: ['state', 'entry'] })
  add('after')
  expect([scheduler.runBatch(), released]).toEqual([true, ['before']])
  scheduler.committed()
  add('next batch')
  expect([scheduler.runBatch(), released]).toEqual([false, ['before', 'promise', 'after', 'next batch']])
})

/** A new kind of write does not compile until it has a row here. */
const NEEDS_COMMIT: Record<NodeWrite['kind'], boolean> = {
  ownToken: true,
  nodes: true,
  challenges: true,
  required: true,
  reshape: true,
  recovered: true,
  crossed: true,
  promised: true,
  view: true,
  resync: true,
  entry: true,
  truncate: true,
  resetLog: true,
  mastership: true,
  compact: false,
  block: false,
  transaction: false,
  state: false,
  bucket: false,
  dropBlock: false,
  dropReceipts: false,
}

test.each(Object.entries(NEEDS_COMMIT))('[SC3] a write of the kind %s needs a commit: %s', (kind, needsCommit) => {
  const { scheduler, add } = scheduling()
  add('write', { writes: [kind as NodeWrite['kind']] })
  expect(scheduler.runBatch()).toBe(needsCommit)
})

test('[SC3] a node that stops during a commit releases nothing, and takes no further step', () => {
  const { scheduler, add, stepped, released } = scheduling()
  add('promise', { writes: ['entry'] }, () => released.push('taken'))
  scheduler.runBatch()
  add('late')
  scheduler.stop()
  scheduler.notifyTaken()
  scheduler.committed()
  scheduler.runBatch()
  expect([stepped, released]).toEqual([['promise'], []])
})

test('[LM5] the sender of an input is notified once, after the batch', () => {
  const { scheduler, add, released } = scheduling()
  add('first', {}, () => released.push('taken'))
  add('second')
  scheduler.runBatch()
  scheduler.notifyTaken()
  scheduler.notifyTaken()
  expect(released).toEqual(['first', 'second', 'taken'])
})

test.each([100 as Ms, null])(
  '[SC4] a step that sets a timer of consensus to %s discards only its fired timeout',
  (after) => {
    const { scheduler, add, stepped } = scheduling()
    const timers = [
      { name: 'consensus:propose', after },
      { name: TICK, after },
    ] as const
    add('new round', { writes: ['entry'], timers })
    scheduler.runBatch()
    for (const name of ['consensus:propose', 'consensus:prevote', TICK]) add(name, { kind: 'timer' })
    scheduler.committed()
    scheduler.runBatch()
    expect(stepped).toEqual(['new round', 'consensus:prevote', TICK])
  },
)
