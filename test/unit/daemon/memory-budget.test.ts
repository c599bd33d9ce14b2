import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { watchMemory } from '../../../node-runtime/src/daemon/host/memory-watch.ts'
import { sharedLimit } from '../../../node-runtime/src/platform/cgroup.ts'
import { BUDGET_MIB, limitsOf, MIB, memoryBudget, sharesOf } from '../../../node-runtime/src/platform/memory-budget.ts'
import { startJobs, testNode } from '../../support/test-node.ts'

const HOST = 16_384 * MIB

test('[LM6] the shares of every budget add up to it at most, and no limit falls when the budget rises', () => {
  for (let budget: number = BUDGET_MIB.least; budget < 2 * BUDGET_MIB.most; budget += 7) {
    const sum = Object.values(sharesOf(budget)).reduce((all, share) => all + share)
    expect(sum).toBeCloseTo(Math.min(budget, BUDGET_MIB.most))
    const more: Record<string, number> = limitsOf(budget + 7)
    expect(Object.entries(limitsOf(budget)).filter(([name, limit]) => !(limit >= 1 && limit <= more[name]!))).toEqual(
      [],
    )
  }
})

describe('[LM6] the budget', () => {
  test.each([
    ['no cgroup', 0],
    ['cgroup v1 without a limit', 2 ** 63 - 4_096],
    ['cgroup v2 without a limit', 2 ** 64],
  ])('is the default with %s', (_, limit) => {
    expect(memoryBudget(undefined, { total: HOST, limit })).toMatchObject({ budgetMiB: 768, source: 'default' })
  })

  test('leaves a quarter of a small host, and warns of a host below the least', () => {
    expect(memoryBudget(undefined, { total: 800 * MIB, limit: 0 })).toMatchObject({ budgetMiB: 600, warning: null })
    expect(memoryBudget(undefined, { total: 256 * MIB, limit: 0 }).warning).toMatch(/host has 256 MiB.* 384 MiB/)
  })

  test('is the limit of the container, and a setting comes first', () => {
    const host = { total: HOST, limit: 512e6 }
    expect(memoryBudget(undefined, host)).toMatchObject({ budgetMiB: 488, source: 'container', warning: null })
    expect(memoryBudget(400, host)).toMatchObject({ budgetMiB: 400, source: 'setting', warning: null })
    expect(memoryBudget(600, host).warning).toMatch(/container of this node has 488 MiB.* 600 MiB/)
  })

  test('of a container below the least is the least, with a warning that has both figures', () => {
    const { budgetMiB, warning } = memoryBudget(undefined, { total: HOST, limit: 256 * MIB })
    expect([budgetMiB, warning]).toEqual([384, expect.stringMatching(/container of this node has 256 MiB.* 384 MiB/)])
  })

  test('is lowered by the limit of a slice, and never raised by it', () => {
    const within = (mib: number, limit = 0) => memoryBudget(undefined, { total: HOST, limit, shared: mib * MIB })
    expect(within(800)).toMatchObject({ budgetMiB: 600, warning: null })
    expect(within(800, 2_048 * MIB).budgetMiB).toBe(600)
    expect(within(800, 512 * MIB).budgetMiB).toBe(512)
    expect(within(8_192).budgetMiB).toBe(768)
    expect(within(256).warning).toMatch(/cgroup above this node has 256 MiB/)
  })

  test.each([
    ['v2', '0::/a/b/own\n', { 'a/memory.max': '700\n', 'a/b/memory.max': 'max\n', 'a/b/own/memory.max': '1\n' }, 700],
    ['v2 that throttles', '0::/a/b/own\n', { 'a/memory.max': '700\n', 'a/b/memory.high': '600\n' }, 600],
    ['v1 beside v2', '4:memory:/a/own\n0::/\n', { 'memory/a/memory.limit_in_bytes': '500\n' }, 500],
    ['a container', '0::/\n', { 'memory.max': '400\n' }, Infinity],
    ['no cgroup', '', {}, Infinity],
  ])('finds the smallest limit above the process: %s', (_, groups, limits, smallest) => {
    const root = mkdtempSync(join(tmpdir(), 'baton-cgroup-'))
    onTestFinished(() => rmSync(root, { recursive: true }))
    const write = (path: string, text: string) => {
      mkdirSync(dirname(join(root, path)), { recursive: true })
      writeFileSync(join(root, path), text)
    }
    write('proc/self/cgroup', groups)
    for (const [path, text] of Object.entries<string>(limits)) write(`sys/fs/cgroup/${path}`, text)
    expect(sharedLimit(root)).toBe(smallest)
  })

  test('is in the status, and a process that has nearly all of it raises an alert', () => {
    const node = testNode()
    let bytes = 700 * MIB
    watchMemory(node, () => bytes)
    expect([node.readStatus('memory')?.budgetBytes, node.alerts.reasons()]).toEqual([768 * MIB, []])
    bytes = 730 * MIB
    expect(node.alerts.reasons()).toEqual([{ code: 'memory-short', why: expect.stringMatching(/730 MiB.* 768 MiB/) }])
  })
})

test('[LM6] a node collects its garbage earlier only while it has more than three eighths of its budget', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const node = testNode()
  let megabytes = 0
  const set: string[] = []
  watchMemory(
    node,
    () => megabytes * MIB,
    (growth) => set.push(growth),
  )
  startJobs(node)
  const changes = [288, 289, 500, 200].map((next) => {
    megabytes = next
    vi.advanceTimersByTime(10_000)
    return set.splice(0)
  })
  expect(changes).toEqual([[], ['tight'], [], ['usual']])
})
