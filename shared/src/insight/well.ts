/** DG5: what "well" means, for `/health`, `can-stop`, a roll, a drill and the diagnosis. */

import type { Severity } from '../formats/diagnosis-summary.ts'
import { alertRow, hasTrait } from './alerts.ts'

/** Whether this alert makes a node unwell. Otherwise it is a warning. An alert of a newer program counts as a fault. */
export function isFault(code: string, isFollower: boolean): boolean {
  const health = alertRow(code)?.health
  return health !== 'warning' && !(isFollower && health === 'unhealthy-master')
}

/** A warning that pages, or holds a node up, is a risk too, unless it reports something that is over. */
export function severityOfAlert(code: string): Severity {
  if (hasTrait(code, 'of-safety')) return 'unsafe'
  const row = alertRow(code)
  return isFault(code, false) || hasTrait(code, 'holds-up') || (row?.notify === 'page' && row.fix.length > 0)
    ? 'risk'
    : 'notice'
}

/** Whether a wrong setting, file or program can cause this alert. A roll would carry it to every node. */
export function comesWithSetup(code: string): boolean {
  return alertRow(code)?.fix.some((fix) => fix === 'fix-setting' || fix === 'fix-files' || fix === 'upgrade') === true
}
