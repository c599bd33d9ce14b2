/** `baton roll`. */

import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import { NAME_PATTERN } from '@baton/shared/base/ids'
import { checkImage, checkNamespace } from '../../operator/kubernetes/labels.ts'
import type { Fleet } from '../../operator/roll/fleet.ts'
import { Hosts } from '../../operator/roll/hosts.ts'
import { Pods } from '../../operator/roll/pods.ts'
import { Roll, type RollPorts, type RollStep } from '../../operator/roll/roll.ts'
import { switchOver } from '../../operator/roll/switch-over.ts'
import { printAside, printJson, printLines } from '../../platform/program/command-io.ts'
import { parseTime } from '../duration.ts'
import { type Connection, connected, operatorTokens } from '../operator-connection.ts'
import { namedUrls } from '../source-options.ts'
import type { Options } from './commands.ts'
import { founded } from './current-master.ts'

type RollOptions = Options['roll']

/** Node runs a longer timer at once. */
const WAIT_MS_MAX = 24 * 3_600_000

/** @throws BatonError ROLL_STOPPED, BAD_REQUEST, UNAUTHENTICATED … */
export async function roll(cluster: string, options: RollOptions): Promise<void> {
  const { command, namespace, context = null, image = null, url, wait } = options
  if (!NAME_PATTERN.test(cluster)) throw new BatonError('BAD_REQUEST', `"${cluster}" is not the name of a cluster`)
  if (wait > WAIT_MS_MAX) throw new BatonError('BAD_REQUEST', '--wait is at most 1d')
  const since = sinceOf(options)
  const withArbiter = (fleetOf: (connection: Connection) => Promise<Fleet>) =>
    connected({ cluster }, options, async (connection) => {
      const { role, name } = connection.operator
      if (role === 'viewer' && options.dryRun !== true) {
        throw new BatonError(
          'FORBIDDEN',
          `the token of ${name} has the role viewer, and the switchover needs the role operator`,
        )
      }
      const switches = switchOver(connection.client, cluster, options.reason ?? 'baton roll')
      await rollFleet(await fleetOf(connection), switches, since, options)
    })
  if (namespace !== undefined) {
    const pods = new Pods({
      cluster,
      namespace: checkNamespace(namespace),
      context,
      image: image === null ? null : checkImage(image),
      warn: (text) => printAside(`note: ${text}`),
    })
    if (options.token === undefined && operatorTokens().length === 0) return rollFleet(pods, null, since, options)
    return withArbiter(async ({ client }) => founded(client, cluster).then(() => pods))
  }
  if (command === undefined || command.trim() === '') {
    throw new BatonError('BAD_REQUEST', 'it is not said how a node is restarted', {
      remedy: `for hosts, give --command, such as 'ssh "$BATON_HOST" sudo systemctl restart baton'. For Kubernetes, give --namespace`,
    })
  }
  await withArbiter(async ({ client: arbiter }) => {
    const { members, quarantine } = (await founded(arbiter, cluster)).state
    const retired = [...members.filter(({ revoked }) => revoked), ...quarantine.filter(({ evicted }) => evicted)]
    const urls = namedUrls(url)
    return Hosts.open({
      cluster,
      arbiter,
      members,
      retired: retired.map(({ node }) => node),
      urls,
      command,
      commandMs: wait,
    })
  })
}

function sinceOf({ since }: RollOptions): number | null {
  if (since === undefined) return null
  const at = parseTime('--since', since, Date.now())
  if (at <= Date.now()) return at
  throw new BatonError('BAD_REQUEST', `--since ${since} is in the future`, {
    remedy: 'give the time that an earlier run has printed',
  })
}

async function rollFleet(
  fleet: Fleet,
  switches: RollPorts['switchOver'],
  since: number | null,
  options: RollOptions,
): Promise<void> {
  const { wait: waitMs, hold: holdMs, first = null, without = [], json = false } = options
  const to = options.to ?? options.image ?? null
  if (first !== null && without.includes(first))
    throw new BatonError('BAD_REQUEST', `--first and --without both name ${first}`)
  const tell = (step: RollStep) => (json ? printJson(step) : printLines(lineOf(step)))
  const ports = { fleet, switchOver: switches, tell, now: () => performance.now(), sleep }
  const rolling = new Roll({ waitMs, holdMs, to, since, first, without }, ports)
  if (options.dryRun === true) {
    const { order, obstacle } = await rolling.preview()
    if (json) return printJson({ dryRun: true, order, obstacle })
    const what = order.length === 0 ? 'no node needs a restart' : `it would restart ${order.join(', then ')}`
    return printLines(`dry run: ${what}`, ...(obstacle === null ? [] : [`dry run: not now: ${obstacle}`]))
  }
  if (to === null) {
    // Kubernetes has the start of a pod in whole seconds.
    const began = new Date(since ?? Date.now()).toISOString().replace(/\.\d+Z$/, 'Z')
    if (json) printJson({ step: 'begins', since: began })
    else printAside(`If this run stops, go on with: --since ${began}`)
  }
  await rolling.run()
  const { restarted } = rolling
  if (json) printJson({ step: 'done', restarted })
  else printLines(`done: ${restarted.length === 0 ? 'no node needed a restart' : `restarted ${restarted.join(', ')}`}`)
}

function lineOf(told: RollStep): string {
  switch (told.step) {
    case 'skips':
      return `${told.node} needs no restart, and runs ${told.version}`
    case 'restarts':
      return `${told.node} can stop, and is restarted`
    case 'back':
      return `${told.node} is back, and runs ${told.version}`
    case 'switches':
      return `${told.node} is master, and is replaced by a switchover`
    case 'switched':
      return `${told.node} is master`
    case 'waits':
      return `waiting, because ${told.why}`
  }
}
