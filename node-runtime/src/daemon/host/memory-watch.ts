/** LM6: shows the budget of memory, and raises an alert when the process nearly has all of it. The shares do not bound an application's own memory. */

import { MIB } from '../../platform/memory-budget.ts'
import { collectDeadBuffers } from '../../platform/program/dead-buffers.ts'
import { setHeapGrowth } from '../../platform/program/heap-growth.ts'
import type { Node } from '../node.ts'

const NEARLY_ALL = 15 / 16
/** Above this part of its budget, a node collects its garbage earlier. */
const LARGE = 3 / 8
const LOOK_MS = 2_000

export function watchMemory(
  node: Node,
  residentBytes: () => number = process.memoryUsage.rss,
  setGrowth = setHeapGrowth,
): void {
  const { budgetMiB, source, warning } = node.memory
  const budgetBytes = budgetMiB * MIB
  if (warning !== null) node.log.warn({ event: 'little-memory', budgetMiB }, warning)
  collectDeadBuffers(node.job)
  let wasLarge = false
  node.job({ everyMs: LOOK_MS }, () => {
    const isLarge = residentBytes() > budgetBytes * LARGE
    if (isLarge !== wasLarge) setGrowth(isLarge ? 'tight' : 'usual')
    wasLarge = isLarge
  })
  node.status('memory', () => ({ budgetBytes, source }))
  node.on('metrics', () => node.metrics.set('baton_memory_budget_bytes', budgetBytes))
  node.alert('memory-short', () => {
    const bytes = residentBytes()
    if (bytes < budgetBytes * NEARLY_ALL) return null
    const has = `this node has ${Math.round(bytes / MIB)} MiB of memory, and its budget is ${budgetMiB} MiB`
    return `${has}. The system can kill it: give it more memory, and check what its application keeps`
  })
}
