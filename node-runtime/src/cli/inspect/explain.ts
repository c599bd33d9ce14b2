/** `baton explain`. */

import { diagnosisLines, summaryOf } from '@baton/shared/insight/describe-diagnosis'
import type { Diagnosis } from '@baton/shared/insight/diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { PROBLEMS } from '@baton/shared/insight/problems'
import { withHeldBack } from '@baton/shared/insight/voting-lines'
import { apiCredentials } from '../../client/api-credentials.ts'
import { commandContext } from '../../client/command-context.ts'
import { Sources } from '../../operator/console/local/sources.ts'
import { startOf } from '../../operator/status/start.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { inert } from '../../platform/text/inert.ts'
import type { Connection } from '../operator-connection.ts'
import { connected } from '../operator-connection.ts'
import type { OperatorOptions } from '../options.ts'
import { namedUrls } from '../source-options.ts'

/** Shows whether the cluster could fail over now, to which node, and what is missing. */
export async function explain(cluster: string, options: OperatorOptions): Promise<void> {
  await connected({ cluster }, options, async (connection) => {
    const answer = await connection.client.explain(cluster)
    const found = await diagnosisThrough(connection).catch(() => null)
    const facts = found?.overview.clusters.find((one) => one.cluster === cluster)
    const told = withHeldBack(answer, facts)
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

/** The address is that of the control plane, or of an arbiter node (MJ1). @throws BatonError when nobody gives an overview */
async function diagnosisThrough({ url, token: text, operator }: Connection): Promise<Diagnosis> {
  const start = startOf(undefined)
  // An empty registry names no node, so the survey also begins where that of `baton status` does. This host may have nodes of other networks.
  const own = start.own.filter(({ authorityUrl }) => authorityUrl?.replace(/\/+$/, '') === url)
  const urls = start.named || !commandContext().isOfHost ? namedUrls() : own.map((node) => node.url)
  const sources = new Sources({
    authorityUrl: url,
    tokens: [{ text, operator }],
    urls,
    own,
    credentials: apiCredentials(),
  })
  return sources
    .look()
    .then(diagnose)
    .finally(() => sources.close())
}
