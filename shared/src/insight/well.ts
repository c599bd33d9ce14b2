/** DG5: what "well" means, for `/health`, `can-stop`, a roll, a drill and the diagnosis. */

import { alertRow } from './alerts.ts'
import type { Finding } from './problem.ts'

/** Whether this alert makes a node unwell. Otherwise it is a warning. An alert of a newer program counts as a fault. */
export function isFault(code: string, isFollower: boolean): boolean {
  const health = alertRow(code)?.health
  return health !== 'warning' && !(isFollower && health === 'unhealthy-master')
}

/** The same for a problem of the diagnosis. */
export function isWarning({ code, alert, broken }: Finding): boolean {
  if (alert !== undefined) return !isFault(alert, false)
  return code === 'engine-misses' || (code === 'masters-unlinked' && !broken)
}

/** Whether a wrong setting, file or program can cause this alert. A roll would carry it to every node. */
export function comesWithSetup(code: string): boolean {
  return alertRow(code)?.fix.some((fix) => fix === 'fix-setting' || fix === 'fix-files' || fix === 'upgrade') === true
}
