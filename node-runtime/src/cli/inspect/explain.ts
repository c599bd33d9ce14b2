/** `baton explain`. */

import { print, printJson } from '../../platform/program/command-io.ts'
import { connected } from '../operator-connection.ts'
import type { OperatorOptions } from '../options.ts'

/** Shows whether the cluster could fail over now, to which node, and what is missing. */
export async function explain(cluster: string, options: OperatorOptions): Promise<void> {
  await connected(options, async ({ client }) => {
    const told = await client.explain(cluster)
    if (options.json === true) {
      printJson(told)
      return
    }
    const { lines, switchover, alerts } = told
    for (const line of lines) print(line)
    if (switchover.to !== null) print(`A switchover to ${switchover.to} is possible: baton switchover ${cluster}`)
    else print(`A switchover is not possible now: ${switchover.why}.`)
    for (const { code } of alerts) print(`ALERT ${code}`)
  })
}
