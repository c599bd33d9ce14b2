import { beginStep } from '@baton/shared/core/node/current-step'
import { endResync } from '@baton/shared/core/node/log/resync'
import { runGuard } from '@baton/shared/core/node/log/run-guard'
import { expect, test } from 'vitest'
import { settledWorld } from '../../support/world/settled.ts'

const world = settledWorld({ clusters: 1 })
world.submit('c1-n1', 'record')
world.run(1_000)

test.each([
  ['ends when the node has the blocks of its master', null, 0, null],
  ['goes on while the master has more', null, 1, 'empty'],
  ['goes on while the log waits for these blocks', {}, 0, 'empty'],
])('[EL6, RC5] beside a catch-up to blocks that never come, a re-sync %s', (_, base, lacks, expected) => {
  const { state } = world.host('c1-n3')
  const log = { ...state.log, resync: 'empty', catchUp: { target: 900, base } }
  const chain = { ...state.chain, tip: { ...state.chain.tip, height: state.chain.tip.height - lacks } }
  const step = beginStep({ ...state, log, chain } as never, {} as never)
  endResync(step)
  expect(step.state.log.resync).toBe(expected)
})

test.each([
  ['goes on under the same master', 0, 900],
  ['ends under the next master, who may lack those blocks', 1, undefined],
])('[GU5, RC5] a catch-up to the base of a log %s', (_, later, target) => {
  const { state } = world.host('c1-n3')
  const log = { ...state.log, catchUp: { target: 900, base: state.guard.base } }
  const step = beginStep({ ...state, log } as never, { now: 0 } as never)
  const token = { ...state.guard.token, epoch: (state.guard.token.epoch + later) as never }
  runGuard(step, { kind: 'follow', token, master: null, across: true })
  expect(step.state.log.catchUp?.target).toBe(target)
})
