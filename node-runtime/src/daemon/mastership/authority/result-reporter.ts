/** Sends signed reports of a master's results to the directory (NW4, RG6). Nothing waits for it. */

import { dueReport, type Gathered, gather } from '@baton/shared/core/node/results/reporting'
import { signStatement } from '@baton/shared/trust/statements'
import type { ControlLink } from '@baton/shared/wire/control-link'
import type { Node } from '../../node.ts'

export function reportResults(node: Node, control: ControlLink, everyMs: () => number): void {
  const { state, clock, identity } = node
  let gathered: Gathered = { results: [], missed: [], reportedAt: clock.now() }
  node.on('output', (send) => {
    if (send.kind === 'result') gathered = gather(gathered, send.entry, send.missed)
  })
  node.job({ everyMs }, async () => {
    const due = dueReport(state(), gathered, clock.now(), control.connected)
    gathered = due.gathered
    if (due.report === null) return
    control.send({ t: 'results', report: await signStatement('resultReport', due.report, identity.keys.privateKey) })
  })
}
