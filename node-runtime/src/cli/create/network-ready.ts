/** Says when the nodes of `baton network run` can be used. Until then, `baton status` cannot tell their start from an outage. */

import { setTimeout as sleep } from 'node:timers/promises'
import { alertRow, hasTrait } from '@baton/shared/insight/alerts'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { isFault } from '@baton/shared/insight/well'
import { surveyOnce } from '../../operator/status/survey.ts'
import { print } from '../../platform/program/command-io.ts'

const POLL_MS = 1_000
const READY_WITHIN_MS = 60_000

/** Its pauses do not keep the process alive. */
export async function announceReady(urls: readonly string[], stopped: AbortSignal): Promise<void> {
  for (const end = performance.now() + READY_WITHIN_MS; performance.now() < end;) {
    await sleep(POLL_MS, undefined, { ref: false })
    const isReady = !stopped.aborted && (await isHealthy(urls).catch(() => false))
    if (stopped.aborted) return
    if (isReady) return print('The network is ready.')
  }
  print(`The network is not known to be healthy after a minute. To see why: baton status --url ${urls[0]}`)
}

async function isHealthy(urls: readonly string[]): Promise<boolean> {
  const { asked, overview } = await surveyOnce({ urls })
  // A node that is older than this process belongs to another network on the same ports.
  const areOwn = asked.every(({ answer }) => (answer?.status.uptimeMs ?? Infinity) < performance.now())
  const { problems } = diagnose(overview)
  const wantsNoStandby = (name: string | null) =>
    overview.clusters.some(({ cluster, policy }) => cluster === name && policy.syncReplicas === 0)
  return (
    areOwn &&
    problems.every((one) => isLastingWarning(one) || (one.code === 'no-failover' && wantsNoStandby(one.cluster)))
  )
}

/** Such as a low disk: waiting does not end it, and the network can be used. */
export function isLastingWarning({ alert = '' }: { readonly alert?: string }): boolean {
  const row = alertRow(alert)
  const needsDecisionNow = row?.notify === 'page' && row.fix.includes('decide')
  return (
    !isFault(alert, false) && !needsDecisionNow && !hasTrait(alert, 'holds-up') && row?.fix.includes('wait') === false
  )
}
