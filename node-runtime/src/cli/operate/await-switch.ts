/** Waits until the cluster has a new master, or until the switch is dropped. */
import { BatonError } from '@baton/shared/base/errors'
import { formatToken } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { AuthorityClient } from '../../client/authority-client.ts'
import { type OutputOptions, printJson, printLines } from '../../platform/program/command-io.ts'
import { lookUntil } from './look-until.ts'

/**
 * @param before the registry when the switch was requested
 * @throws BatonError NOT_ELECTABLE with the reason when the switch was dropped, has not happened in time, or went to another node
 */
export async function awaitSwitch(
  client: AuthorityClient,
  cluster: string,
  before: RegistryView,
  { json, to }: OutputOptions & { readonly to?: string },
): Promise<void> {
  const began = performance.now()
  const state = await lookUntil(LIMITS.switchoverMs + 5_000, () => switched(client, cluster, before))
  if (state === null) {
    const text = 'no node can take over yet: the master continues until one can'
    if (json === true) printJson({ switched: false, why: text })
    throw new BatonError('NOT_ELECTABLE', text, {
      remedy: `the request stays in force, and need not be repeated. To see what is missing, run: baton explain ${cluster}`,
    })
  }
  const seconds = ((performance.now() - began) / 1_000).toFixed(1)
  const token = formatToken(state)
  if (json === true) printJson({ switched: state.master !== before.master, master: state.master, token })
  else printLines(`${state.master} is master, epoch ${token}, after ${seconds} s`)
  if (state.master !== before.master) {
    if (to === undefined || to === state.master) return
    throw new BatonError('NOT_ELECTABLE', `${state.master} has taken over, and not ${to}`, {
      why: 'another switch came first',
      remedy: `see \`baton explain ${cluster}\`, then repeat the command`,
    })
  }
  throw new BatonError(
    'NOT_ELECTABLE',
    `no other node took over from ${before.master}: it is master again, with a new epoch`,
    { why: 'the master gave up its role, and was then elected again' },
  )
}

/** The registry after the switch; null while the switch is still due. */
async function switched(client: AuthorityClient, cluster: string, before: RegistryView): Promise<RegistryView | null> {
  const { state } = await client.status(cluster)
  if (state === null || state.epoch > before.epoch) return state
  if (state.switchover !== null || state.orders.length > 0) return null
  throw new BatonError('NOT_ELECTABLE', `the switch was dropped: ${await droppedWhy(client, cluster)}`, {
    remedy: `to see what is missing, run: baton explain ${cluster}`,
  })
}

async function droppedWhy(client: AuthorityClient, cluster: string): Promise<string> {
  let why = 'see the event log of the cluster or the logs of its nodes'
  for (let after = 0; ;) {
    // A node that answers in place of the control plane has no event log (MJ1).
    const page = await client.events(cluster, after).catch(() => [])
    for (const { event } of page) if (event.event === 'switchover-dropped') why = event.why
    if (page.length === 0) return why
    after = page.at(-1)!.seq
  }
}
