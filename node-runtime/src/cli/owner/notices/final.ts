/** Dry run and confirmation of what can never be undone (CLI9). */

import { type OutputOptions, printJson, printLines } from '../../../platform/program/command-io.ts'
import { confirm } from '../../../platform/program/confirm.ts'
import { oneLine } from '../../../platform/text/inert.ts'

export interface FinalOptions extends OutputOptions {
  readonly dryRun?: boolean
  readonly yes?: boolean
}

export interface Ending {
  readonly cluster: string
  /** Sentences. */
  readonly ends: readonly string[]
}

/**
 * Returns false after a dry run.
 * @throws BatonError BAD_REQUEST when not confirmed
 */
export async function mayEnd(options: FinalOptions, look: () => Promise<Ending>): Promise<boolean> {
  const { dryRun = false, yes, json } = options
  if (!dryRun && yes === true) return true
  const { cluster, ends } = await look()
  if (!dryRun) {
    if (process.stdin.isTTY)
      process.stderr.write(`This is final:\n${ends.map((end) => `  ${oneLine(end)}\n`).join('')}`)
    await confirm(cluster, yes)
    return true
  }
  if (json === true) printJson({ dryRun, cluster, ends })
  else for (const end of ends) printLines(`dry run: ${end}`)
  return false
}
