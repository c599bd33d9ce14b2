import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { NO_SEAT } from '@baton/shared/core/mastership/arbiter/machine'
import { describe, expect, test } from 'vitest'
import { NODES } from './cluster/types.ts'
import { startNode } from './majority/actions.ts'
import { readRegisterTrace, replayRegister } from './majority/replay.ts'
import { REGISTER_BOUNDS, type RegisterMove, searchRegister } from './majority/search.ts'
import { REGISTER_STARTS } from './majority/starts.ts'
import { type ArbiterNodes, stateOf } from './majority/types.ts'
import { simulate } from './spec/quint.ts'
import { REGISTER_INVARIANTS, REGISTER_MUTANTS, REGISTER_RUNS, REGISTER_WITNESSES } from './spec/register-runs.ts'

const spec = ['register', 'majority']
  .map((name) => readFileSync(join(import.meta.dirname, 'spec', `${name}.qnt`), 'utf8'))
  .join('\n')

describe('the spec of the register', () => {
  test('defines every invariant, witness, start and defect that the runs name', () => {
    const named = [...REGISTER_INVARIANTS, ...REGISTER_WITNESSES].map((name) => `val ${name} =`)
    const actions = REGISTER_RUNS.flatMap(({ init, step }) => [`action ${init} =`, `action ${step} =`])
    const mutants = REGISTER_MUTANTS.flatMap(({ name, start }) => [`s.mutant == "${name}"`, `pure def ${start}(`])
    const starts = Object.keys(REGISTER_STARTS).map((name) => `"${name}")`)
    const missing = [...named, ...actions, ...mutants, ...starts].filter(
      (text) => !spec.includes(text.replace('==', '!=')) && !spec.includes(text),
    )
    expect(missing).toEqual([])
  })
})

describe('a trace of the register', () => {
  const samples = 1

  test.each(REGISTER_RUNS.map((run) => [run.name, run] as const))(
    '[MJ1] leaves the real arbiter nodes in the same state after every step, and differs when a disk is empty: %s',
    async (_, run) => {
      const size = { samples, traces: samples, steps: 30, seed: 1 }
      const simulated = await simulate({ ...run, ...size, invariants: [], witnesses: [] })
      const traces = simulated.traces.map(readRegisterTrace)
      expect(traces).toHaveLength(samples)
      for (const trace of traces) {
        expect(replayRegister(trace)).toEqual({ steps: trace.states.length, difference: null })
        const { difference } = replayRegister(trace, (nodes, { node }) => emptied(nodes, node))
        expect(difference).toMatch(/promised: spec \d+, real 0/)
      }
    },
    120_000,
  )
})

describe('the search of the register', () => {
  // `npm run model` searches deeper.
  const bounds = { ...REGISTER_BOUNDS, depth: 4 }

  test('[MJ1] finds no violation in anything that the real arbiter nodes can do', () => {
    const { states, levels, violation } = searchRegister(bounds)
    expect(violation).toBeNull()
    expect(levels).toHaveLength(bounds.depth + 1)
    expect(states).toBeGreaterThan(4_000)
  }, 120_000)

  test.each([
    ['a lost disk that starts as if the cluster had never been founded', 'halfFounded', 'was decided', beginsFresh],
    ['an arbiter node that takes its own vote for a decision', 'minority', 'takes 1a.2a for decided', decidesAlone],
    ['a promise that is not on disk', 'founded', 'the promise of a fell', forgetsPromise],
  ] as const)(
    'finds %s',
    (_, start, broken, alter) => {
      const { violation } = searchRegister({ ...bounds, depth: 7, starts: [start] }, alter)
      expect(violation?.broken.join()).toContain(broken)
    },
    60_000,
  )
})

function nodeOf({ name }: RegisterMove): (typeof NODES)[number] {
  return NODES.find((node) => name.startsWith(`${node} `)) ?? NODES.find((node) => name.endsWith(`>${node}`))!
}

function emptied(nodes: ArbiterNodes, name: string): ArbiterNodes {
  const node = NODES.find((one) => one === name)!
  return { ...nodes, disks: new Map(nodes.disks).set(node, NO_SEAT) }
}

/** The node keeps its promises and has no other memory. */
function beginsFresh(nodes: ArbiterNodes, move: RegisterMove): ArbiterNodes {
  if (!move.name.endsWith('loses its disk')) return nodes
  const node = nodeOf(move)
  const seat = { promised: { counter: 1, node: NODES[0] }, accepted: null }
  const states = new Map(nodes.states).set(node, { ...stateOf(nodes, node), seat, votingStatus: { kind: 'fresh' } })
  return { ...nodes, states, disks: new Map(nodes.disks).set(node, seat), lost: [] }
}

function decidesAlone(nodes: ArbiterNodes, move: RegisterMove): ArbiterNodes {
  const node = nodeOf(move)
  const state = stateOf(nodes, node)
  return { ...nodes, states: new Map(nodes.states).set(node, { ...state, decided: state.seat.accepted }) }
}

/** The process starts with a disk that has only its vote. */
function forgetsPromise(nodes: ArbiterNodes, move: RegisterMove): ArbiterNodes {
  if (!move.name.endsWith('restarts')) return nodes
  const node = nodeOf(move)
  const { accepted } = nodes.disks.get(node)!
  const seat = { promised: accepted?.ballot ?? null, accepted }
  const state = startNode(node, seat, nodes.lives.get(node)!)
  return { ...nodes, states: new Map(nodes.states).set(node, state), disks: new Map(nodes.disks).set(node, seat) }
}
