/** Negative controls: the simulator's invariants, which count errors independently, detect an audit that misbehaves. */

import type { Hash, Height, Instant, Round } from '@baton/shared/base/ids'
import { createAudit, step } from '@baton/shared/core/mastership/audit/machine'
import type { AuditInput, AuditSend, AuditStep } from '@baton/shared/core/mastership/audit/types'
import { expect, test } from 'vitest'
import { founders } from '../../support/samples/member-lists.ts'
import { Audits } from '../../support/world/invariants/audits.ts'
import type { InvariantName } from '../../support/world/invariants/scene.ts'
import { Voters } from '../../support/world/invariants/voters.ts'
import { by, SEVEN } from './fixture.ts'

/** Reports errors of a cluster one by one. `tampered` changes the audit's steps before the invariants see them. */
function watched(tampered: (done: AuditStep, input: AuditInput) => AuditStep) {
  const found: InvariantName[] = []
  const liar = { traitor: true }
  const audits = new Audits({
    now: () => 1_000,
    hosts: { get: () => liar } as never,
    authorities: new Map(),
    voters: new Voters(SEVEN, () => {}),
    breach: (invariant) => found.push(invariant),
  })
  let state = createAudit(founders(7))
  const send = (input: AuditInput) => {
    const done = tampered(step(state, input, { now: 1_000 as Instant }), input)
    state = done.state
    audits.stepped(input, done)
  }
  const master = (cluster: string, epoch = 1) => send({ kind: 'master', by: by(cluster, epoch), recovering: false })
  for (const cluster of SEVEN) master(cluster)
  const errors = (cluster: string, count: number) => {
    for (let height = 1; height <= count; height++) {
      const act = { height: height as Height, round: 0 as Round, type: 'prevote' } as const
      const first = { by: by(cluster), value: 'x' as Hash }
      send({ kind: 'evidence', act, first, second: { ...first, value: null } })
    }
  }
  return { found, errors, master }
}

const order = (cluster: string): AuditSend => ({
  kind: 'order',
  cluster: by(cluster).cluster,
  order: { id: `${cluster}-1-threshold`, node: by(cluster).node, cause: 'threshold', why: 'a control' },
  bars: true,
})

test('[NW5] a correct audit breaks no invariant', () => {
  const { found, errors, master } = watched((done) => done)
  errors('c2', 5)
  errors('c3', 4)
  master('c2', 2)
  expect(found).toEqual([])
})

test('[NW5] control: an order below the threshold is detected', () => {
  const { found, errors } = watched((done, { kind }) => (kind === 'evidence' ? { ...done, send: [order('c2')] } : done))
  errors('c2', 1)
  expect(found).toEqual(['NW5 an order needs the threshold'])
})

test('[NW5] control: a missing order at the threshold is detected', () => {
  const { found, errors } = watched((done) => ({ ...done, send: [] }))
  errors('c2', 2)
  expect(found).toEqual([])
  errors('c2', 3)
  expect(found).toContain('NW5 reaching the threshold gives an order at once')
})

test('[NW5] control: a second order while one is active is detected', () => {
  const { found, errors } = watched((done, input) => {
    const isLast = input.kind === 'evidence' && input.first.by.cluster === 'c3' && input.act.height === 3
    return isLast ? { ...done, send: [order('c3')] } : done
  })
  errors('c2', 3)
  errors('c3', 3)
  expect(found).toEqual(['NW5 only one order is active'])
})

test('[NW5] control: an order that is active after the switch is detected', () => {
  let activeOrder: AuditStep['state']['activeOrder'] = null
  const { found, errors, master } = watched((done) => {
    activeOrder = done.state.activeOrder ?? activeOrder
    return { ...done, state: { ...done.state, activeOrder } }
  })
  errors('c2', 3)
  master('c2', 2)
  expect(found).toContain('NW5 an order ends with the switch')
})
