/** `baton explain`. */

import { diagnosisLines, summaryOf } from '@baton/shared/insight/describe-diagnosis'
import type { Diagnosis } from '@baton/shared/insight/diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { PROBLEMS } from '@baton/shared/insight/problems'
import { apiCredentials } from '../../client/api-credentials.ts'
import { Sources } from '../../operator/console/local/sources.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { inert } from '../../platform/text/inert.ts'
import type { Connection } from '../operator-connection.ts'
import { connected } from '../operator-connection.ts'
import type { OperatorOptions } from '../options.ts'

/** Shows whether the cluster could fail over now, to which node, and what is missing. */
export async function explain(cluster: string, options: OperatorOptions): Promise<void> {
  await connected(options, async (connection) => {
    const told = await connection.client.explain(cluster)
    const found = await diagnosisThrough(connection)
    if (options.json === true) {
      printJson({ ...told, diagnosis: found && summaryOf(found) })
      return
    }
    const { lines, switchover, alerts } = inert(told)
    const ofCluster = [
      ...lines,
      switchover.to === null
        ? `A switchover is not possible now: ${switchover.why}.`
        : `A switchover to ${switchover.to} is possible: baton switchover ${cluster}`,
      ...alerts.map(({ code }) => `ALERT ${code}`),
    ].join('\n')
    // SG10: the first line says already whether the validator votes.
    const effect = found?.validator !== undefined && 'voting' in told ? [] : undefined
    const ofNetwork =
      found === null ? 'It is unknown how the rest of the network is.' : diagnosisLines(found, effect).join('\n')
    const [cause] = found?.problems ?? []
    // A cause outside the cluster explains its state. Otherwise the answer to the question comes first.
    const parts = cause !== undefined && PROBLEMS[cause.code].isWide ? [ofNetwork, ofCluster] : [ofCluster, ofNetwork]
    print(parts.filter((part) => part !== '').join('\n\n'))
  })
}

/** The address is that of the control plane, or of an arbiter node (MJ1). Null: it gives no overview. */
async function diagnosisThrough({ url, token: text, operator }: Connection): Promise<Diagnosis | null> {
  const places = [
    { authorityUrl: url, urls: [] },
    { authorityUrl: null, urls: [url] },
  ]
  // API12: the token of the nodes' API must not go to a control plane.
  const { tls } = apiCredentials()
  for (const place of places) {
    const sources = new Sources({ ...place, tokens: [{ text, operator }], credentials: { tls } })
    const overview = await sources
      .look()
      .catch(() => null)
      .finally(() => sources.close())
    if (overview !== null) return diagnose(overview)
  }
  return null
}
