import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { crash, leadAfterReading } from './cluster/restarts.ts'
import { type Cluster, NODES, place, withPlace } from './cluster/types.ts'
import type { Trace } from './replay/itf.ts'
import { kept } from './replay/kept.ts'
import { replay } from './replay/replay.ts'
import { STARTS } from './replay/starts.ts'
import { DEFAULT_BOUNDS } from './search/bounds.ts'
import type { Move } from './search/moves.ts'
import { search } from './search/search.ts'
import { INVARIANTS, MUTANTS, RUNS, WITNESSES } from './spec/runs.ts'

const FOLDER = join(import.meta.dirname, 'traces')
const traces = readdirSync(FOLDER).map((file) => [file, kept(readFileSync(join(FOLDER, file), 'utf8'))] as const)
const spec = ['state', 'registry', 'guard', 'restart', 'recovery', 'passing', 'starts', 'baton']
  .map((name) => readFileSync(join(import.meta.dirname, 'spec', `${name}.qnt`), 'utf8'))
  .join('\n')

describe('the spec', () => {
  test('defines every invariant, witness, start and defect that the runs name', () => {
    const named = [...INVARIANTS, ...WITNESSES].map((name) => `val ${name} =`)
    const actions = RUNS.flatMap(({ init, step }) => [`action ${init} =`, `action ${step} =`])
    const mutants = MUTANTS.flatMap(({ name, start }) => [`s.mutant == "${name}"`, `pure def ${start}(`])
    const missing = [...named, ...actions, ...mutants].filter(
      (text) => !spec.includes(text.replace('==', '!=')) && !spec.includes(text),
    )
    expect(missing).toEqual([])
  })
})

describe('a trace of the spec', () => {
  test.each(traces)(
    '[RG1, RG2, RG4, RG6, GU1, GU3, RC3] leaves the real machines in the same state as the spec after every step: %s',
    (_, trace) => {
      expect(replay(trace)).toEqual({ steps: trace.states.length, difference: null })
    },
  )

  test('that differs in one entry is reported with both states', () => {
    const { states } = traces[0]![1]
    const last = states.at(-1)!
    const host = last.s.hosts.a!
    const other = { ...last.s, hosts: { ...last.s.hosts, a: { ...host, held: host.held + 1 } } }
    const altered: Trace = { states: [...states.slice(0, -1), { ...last, s: other }] }
    const { difference } = replay(altered)
    expect(difference).toContain(`/hosts/a/held: spec ${host.held + 1}, real ${host.held}`)
    expect(difference).toMatch(/\nspec .*\nreal /)
  })
})

describe('the search', () => {
  // `npm run model` searches deeper.
  const bounds = { ...DEFAULT_BOUNDS, depth: 4 }

  test('[RG2, RG4, RG8, GU1, GU3, EL5] finds no violation in anything that the real machines can do', () => {
    const { states, levels, violation } = search(bounds)
    expect(violation).toBeNull()
    expect(levels).toHaveLength(bounds.depth + 1)
    expect(states).toBeGreaterThan(4_000)
  }, 60_000)

  test('finds a returning master that leads before it has read the log of its standby', () => {
    const { violation } = search({ ...bounds, starts: ['masterPutBack'] }, leadUnread)
    expect(violation?.broken).toEqual([
      'GU1: a may be elected but lacks held entries',
      'RG2: a leads without held entries',
    ])
  })

  test.each([
    ['a clean grant outside the sync set', 'RG2: a clean grant outside the sync set', cleanOutside],
    [
      'a removal that counts as soon as it is requested',
      'RG4: a does not require b, which may be elected',
      shrinkAtOnce,
    ],
    ['a promise that is not on disk', 'EL5: the promise of', forgetPromise],
    ['a standby that acknowledges what it has not synced', 'GU1: b may be elected but lacks held entries', loseSynced],
  ] as const)(
    'finds %s',
    (_, broken, alter) => {
      const { violation } = search({ ...bounds, depth: 7, starts: ['withStandby'] }, alter)
      expect(violation?.broken.join()).toContain(broken)
    },
    60_000,
  )
})

function leadUnread(cluster: Cluster): Cluster {
  const { running, guard } = place(cluster, NODES[0])
  return running && guard.role.kind === 'returning' ? leadAfterReading(cluster, NODES[0]) : cluster
}

function cleanOutside(cluster: Cluster): Cluster {
  const views = cluster.views.map((view) => ({ ...view, recovering: false, lastClean: null }))
  return { ...cluster, views }
}

function shrinkAtOnce(cluster: Cluster, move: Move): Cluster {
  const at = place(cluster, NODES[0])
  if (!move.name.startsWith('a takes') || at.guard.role.kind !== 'leading') return cluster
  const required = { ...at.guard.role.required, syncSet: [NODES[0]] }
  return withPlace(cluster, NODES[0], { guard: { ...at.guard, role: { ...at.guard.role, required } } })
}

function forgetPromise(cluster: Cluster, move: Move): Cluster {
  const [node] = NODES.filter((one) => move.name === `${one} crashes`)
  if (node === undefined) return cluster
  const { disk } = place(cluster, node)
  const blank = { ...disk, own: { ...disk.own, token: { ...disk.own.token, epoch: 0 as never } } }
  return withPlace(cluster, node, { disk: blank, live: blank })
}

/** When the process dies, its disk loses the newest synced entry. */
function loseSynced(cluster: Cluster, move: Move): Cluster {
  const b = NODES[1]
  if (move.name !== 'b crashes') return cluster
  const { disk } = place(cluster, b)
  const torn = { ...disk, entries: disk.entries.slice(0, -1) }
  return withPlace(crashed(cluster), b, { disk: torn, live: torn })
}

function crashed(cluster: Cluster): Cluster {
  return place(cluster, NODES[1]).running ? crash(cluster, NODES[1]) : cluster
}

test('every start is one of the spec', () => {
  expect(Object.keys(STARTS).filter((name) => !spec.includes(`"${name}"`))).toEqual([])
})
