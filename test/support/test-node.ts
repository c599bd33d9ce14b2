/** A `Node` for the test of one feature: hooks, alerts and metrics are real, and the test gives what else its feature reads. */

import type { Clock } from '@baton/shared/base/clock'
import type { Log } from '@baton/shared/base/log'
import { onTestFinished } from 'vitest'
import { TimeSlices } from '../../node-runtime/src/api/time-slices.ts'
import { createHooks } from '../../node-runtime/src/daemon/hooks.ts'
import { RefusalLog } from '../../node-runtime/src/daemon/links/refusal-log.ts'
import type { Node } from '../../node-runtime/src/daemon/node.ts'
import { Alerts } from '../../node-runtime/src/daemon/status/alerts.ts'
import { BackgroundWork } from '../../node-runtime/src/daemon/status/background-work.ts'
import { systemClock } from '../../node-runtime/src/platform/clock.ts'
import { BUDGET_MIB, memoryBudget } from '../../node-runtime/src/platform/memory-budget.ts'
import { createMetrics } from '../../node-runtime/src/platform/metrics/metrics.ts'

export function testNode(given: { readonly [Name in keyof Node]?: unknown } = {}): Node {
  const silent = () => {}
  const fail = (error: unknown) => {
    throw error
  }
  const clock = { ...systemClock, ...(given.clock as Partial<Clock>) }
  const log = { debug: silent, info: silent, warn: silent, error: silent, ...(given.log as Partial<Log>) }
  const own = {
    config: {},
    carried: {},
    memory: memoryBudget(BUDGET_MIB.default),
    metrics: createMetrics('test'),
    reached: silent,
    slices: new TimeSlices(),
    fail,
  }
  const node = { ...createHooks(clock, fail), ...own, ...given, clock, log } as Node
  // A test of these two calls them itself. Other tests count only the timers of their feature.
  const unscheduled = { ...node, job: () => ({ wake: silent }) }
  const alerts = new Alerts(unscheduled)
  const built: Partial<Node> = {
    alerts,
    alert: (code, why) => alerts.watch(code, why),
    work: new BackgroundWork({ ...node, alerts }),
    refusals: new RefusalLog(unscheduled),
  }
  return { ...built, ...node }
}

/** They stop with the test. */
export function startJobs({ jobs }: Node): void {
  jobs.start()
  onTestFinished(() => jobs.stop())
}
