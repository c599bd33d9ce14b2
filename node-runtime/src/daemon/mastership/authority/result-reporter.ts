/** Sends signed reports of a master's results to the directory (NW4, RG6). Nothing waits for it. */

import type { Instant } from '@baton/shared/base/ids'
import type { MissedRun, ResultEntry } from '@baton/shared/core/mastership/audit/types'
import { dueReport, type Gathered, gather } from '@baton/shared/core/node/results/reporting'
import type { NodeState } from '@baton/shared/core/node/state'
import { signStatement } from '@baton/shared/trust/statements'
import type { ControlLink } from '@baton/shared/wire/control-link'

export interface ResultReporter {
  take(entry: ResultEntry, missed: readonly MissedRun[]): void
  stop(): void
}

export interface ResultReporterPorts {
  readonly state: () => NodeState
  readonly now: () => Instant
  readonly everyMs: () => number
  readonly control: ControlLink
  readonly privateKey: Parameters<typeof signStatement>[2]
}

export function resultReporter({ state, now, everyMs, control, privateKey }: ResultReporterPorts): ResultReporter {
  let gathered: Gathered = { results: [], missed: [], reportedAt: now() }
  let timer = setTimeout(look, everyMs()).unref()

  function look(): void {
    timer = setTimeout(look, everyMs()).unref()
    void report()
  }

  async function report(): Promise<void> {
    const due = dueReport(state(), gathered, now(), control.connected)
    gathered = due.gathered
    if (due.report === null) return
    control.send({ t: 'results', report: await signStatement('resultReport', due.report, privateKey) })
  }

  return {
    take(entry, missed) {
      gathered = gather(gathered, entry, missed)
    },
    stop: () => clearTimeout(timer),
  }
}
