import { BatonError } from '@baton/shared/base/errors'
import type { Jws, NodeId } from '@baton/shared/base/ids'
import { NO_SEAT } from '@baton/shared/core/mastership/arbiter/machine'
import type { ArbiterInput, ArbiterSend } from '@baton/shared/core/mastership/arbiter/messages'
import type { Seat } from '@baton/shared/core/mastership/arbiter/types'
import { expect, test } from 'vitest'
import { ArbiterDriver } from '../../../../node-runtime/src/daemon/mastership/arbiter/arbiter-driver.ts'
import { systemClock } from '../../../../node-runtime/src/platform/clock.ts'
import { A, B, C, CLUSTER, NETWORK, POLICY, registeredNode } from '../../registry/fixture.ts'

/** An arbiter machine with its driver. Records what it writes, sends and schedules, in order. */
function driven(fault: { readonly store?: unknown } = {}) {
  const happened: string[] = []
  const failures: unknown[] = []
  const sent: ArbiterSend[] = []
  const store = {
    load: () => ({ promised: { counter: 5, node: A }, accepted: null }) satisfies Seat,
    keep: ({ promised }: Seat) => {
      if (fault.store !== undefined) throw fault.store
      happened.push(`write ${promised?.counter ?? 'nothing'}`)
    },
    close: () => {},
  }
  const driver = new ArbiterDriver(
    { self: registeredNode(B), network: NETWORK, cluster: CLUSTER, founder: A, policy: POLICY, nodes: [A, B, C] },
    'c1-b/1',
    {
      clock: systemClock,
      store,
      prove: () => 'a.b.c' as Jws,
      perform: (send) => {
        sent.push(send)
        happened.push(`send ${send.kind === 'peer' ? send.message.m : send.kind}`)
      },
      observe: ({ kind }) => happened.push(`event ${kind}`),
      rejected: ({ code }) => happened.push(`rejected ${code}`),
      fail: (error) => failures.push(error),
    },
  )
  return { driver, happened, failures, sent }
}

const memory = (from: NodeId): ArbiterInput => {
  return { kind: 'message', from, message: { m: 'memory', life: 'c1-b/1', ...NO_SEAT } }
}
const prepare: ArbiterInput = { kind: 'message', from: C, message: { m: 'prepare', ballot: { counter: 9, node: C } } }

test('[MJ1] a promise is on disk before it is answered, and events come last', () => {
  const { driver, happened } = driven()
  driver.feed(memory(A))
  driver.feed(memory(C))
  expect(happened).toEqual(['event fresh'])
  driver.feed(prepare)
  expect(happened.slice(1)).toEqual(['write 9', 'send promise'])
  driver.stop()
})

test('[MJ1] when the seat cannot be written, nothing leaves the node, neither then nor later', () => {
  const full = new BatonError('STORAGE_FULL', 'no space left')
  const fault: { store?: unknown } = {}
  const { driver, happened, failures } = driven(fault)
  driver.feed(memory(A))
  driver.feed(memory(C))
  fault.store = full
  driver.feed(prepare)
  driver.feed(prepare)
  expect(happened).toEqual(['event fresh'])
  expect(failures).toEqual([full])
})

test('[MJ1] a node without a vote answers no proposal, and repeats its questions to the others by timer until they answer', async () => {
  const { driver, happened, sent } = driven()
  driver.feed(prepare)
  expect(happened).toEqual([])
  driver.feed({ kind: 'link', peer: A, up: true })
  const asked = () => sent.filter((send) => send.kind === 'peer' && send.message.m === 'recall' && send.to === A)
  expect(asked()).toHaveLength(1)
  await expect.poll(asked, { timeout: 10_000 }).toHaveLength(2)
  driver.stop()
})

test('[MJ1] after its end, the driver accepts and starts nothing', () => {
  const { driver, happened } = driven()
  driver.stop()
  driver.feed(memory(A))
  driver.feed(prepare)
  expect(happened).toEqual([])
})
