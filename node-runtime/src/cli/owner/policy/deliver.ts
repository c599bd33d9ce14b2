/** What `baton policy change` and `baton policy send` share: the review of a change, and the wait until it is in force (PO5, PO6). */

import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Jws } from '@baton/shared/base/ids'
import { describeChanges, describeLag, isNewerPolicy } from '@baton/shared/formats/genesis/cluster-policy'
import type { Genesis, GenesisCluster } from '@baton/shared/formats/genesis/genesis'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import type { PolicyChange } from '@baton/shared/formats/statements/types'
import { lacksPolicy } from '@baton/shared/insight/overview'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { NoticePlaces } from '@baton/shared/trust/notice-room'
import { conflictOf, peekNotice } from '@baton/shared/trust/notices'
import { policyOf, rivalsOf } from '@baton/shared/trust/policy-changes'
import { type OutputOptions, printJson, printLines } from '../../../platform/program/command-io.ts'
import { askNotices, type KnownNotices } from '../../../setup/identity/known-notices.ts'
import { lookUntil } from '../../operate/look-until.ts'
import { type Review, reviewChange } from './review.ts'
import type { ClusterNow, PolicyNode, PolicySource } from './source.ts'

export interface DeliveryOptions extends OutputOptions {
  readonly dryRun?: boolean
  readonly url?: readonly string[]
}

const REPEAT = 'see `baton policy show`, and repeat the change if it is still needed'
const IN_FORCE_MS = 20_000
/** Places among the notices that changes of the policy leave to revocations. */
const SPARE_NOTICES = 8

/** @throws BatonError UNKNOWN_CLUSTER */
export function clusterIn(trust: Trust, cluster: string): GenesisCluster {
  const known = clusterOf(trust, cluster as ClusterId)
  if (known !== null) return known
  const names = trust.clusters.map((one) => one.cluster).join(', ')
  throw new BatonError('UNKNOWN_CLUSTER', `the network has no cluster ${cluster}, only ${names}`)
}

/**
 * Prints what the change does. Returns false after a dry run.
 * @param source null: offline
 * @throws BatonError BAD_REQUEST when the change must not be made
 */
export async function mayChange(
  known: KnownNotices,
  change: PolicyChange,
  source: PolicySource | null,
  { dryRun = false, json }: DeliveryOptions,
): Promise<boolean> {
  const { cluster, sequence, policy } = change
  const listed = clusterIn(known.trust, cluster)
  const now = source === null ? null : await seen(source, cluster)
  const reviewed = reviewChange(listed, policyOf(known.trust, listed), policy, now)
  const { effects, refusals: ofPlaces } = reviewPlaces(known, change)
  const review = { ...reviewed, effects: [...reviewed.effects, ...effects] }
  const refusals = [...review.refusals, ...ofPlaces]
  if (json !== true) printReview(`${dryRun ? 'dry run: ' : ''}policy ${sequence} of ${cluster}`, review)
  else if (dryRun) printJson({ dryRun, cluster, sequence, policy, ...review, refusals })
  else for (const warning of review.warnings) process.stderr.write(`${JSON.stringify({ warning })}\n`)
  if (refusals.length === 0) return !dryRun
  throw new BatonError('BAD_REQUEST', `the change is refused: ${refusals.join('; ')}`, {
    remedy: 'nothing was changed',
  })
}

/** Sends the change, and waits for the arbiter and the nodes that are heard. @throws BatonError UNREACHABLE if it is not in force in time */
export async function deliver(
  genesis: Genesis,
  source: PolicySource,
  { statement, change }: { readonly statement: Jws; readonly change: PolicyChange },
  { json }: OutputOptions,
): Promise<void> {
  const { cluster, sequence, policy } = change
  await send(source, statement)
  const behind = ({ nodes }: ClusterNow) => nodes.filter((node) => lacksPolicy({ policyNumber: sequence }, node))
  // Under shorter timings, the last report of the master may be too old to count.
  const isHeard = ({ role, policyNumber }: PolicyNode) => role !== 'master' || policyNumber !== undefined
  const isThere = (now: ClusterNow) =>
    now.recordedPolicy >= sequence && now.nodes.every(isHeard) && behind(now).length === 0
  const now =
    (await lookUntil(IN_FORCE_MS, () => seen(source, cluster).then((one) => (isThere(one) ? one : null)))) ??
    (await seen(source, cluster))
  const { trust } = await askNotices(source, genesis)
  checkAlone(trust, change)
  const master = now.nodes.find(({ role }) => role === 'master')
  const lacking = [
    ...(now.recordedPolicy >= sequence ? [] : ['the arbiter']),
    ...((master?.policyNumber ?? 0) >= sequence ? [] : [`the master${master === undefined ? '' : ` ${master.node}`}`]),
  ]
  const lags = behind(now).map(({ node, policyNumber }) => describeLag(node, policyNumber!))
  if (lacking.length > 0) {
    throw new BatonError(
      'UNREACHABLE',
      `policy ${sequence} of ${cluster} was sent, but ${lacking.join(' and ')} did not confirm it`,
      {
        remedy: [...lags, 'it stays valid, and needs no repeat: `baton policy show` says who has it'].join('; '),
      },
    )
  }
  if (json === true)
    return printJson({ cluster, sequence, policy, inForce: true, behind: behind(now).map(({ node }) => node) })
  printLines(`policy ${sequence} of ${cluster} is in force`)
  for (const line of lags) printLines(line)
}

async function send(source: PolicySource, statement: Jws): Promise<void> {
  await source.notice(statement).catch((error: unknown) => {
    throw error instanceof BatonError && error.code === 'STALE_VERSION' ? overtaken(error.message) : error
  })
}

/** @throws BatonError STALE_VERSION if another change has overtaken this one */
export function requireNext({ trust }: KnownNotices, change: PolicyChange): void {
  const conflict = conflictOf(trust, { kind: 'policy', payload: change })
  if (conflict !== null) throw overtaken(conflict.why)
}

function overtaken(message: string): BatonError {
  return new BatonError('STALE_VERSION', message, { remedy: REPEAT })
}

/** Two changes that are handed to different nodes at the same moment are both taken, and one of them counts. Both commands say so. */
function checkAlone(trust: Trust, change: PolicyChange): void {
  const rivals = rivalsOf(trust, change)
  const rival = rivals.find((one) => isNewerPolicy(one, change)) ?? rivals[0]
  if (rival === undefined) return
  const other = `another policy ${change.sequence} of ${change.cluster} (${JSON.stringify(rival.reason)})`
  throw isNewerPolicy(rival, change)
    ? new BatonError('STALE_VERSION', `${other} was signed later, and counts`, { remedy: REPEAT })
    : new BatonError(
        'STALE_VERSION',
        `this policy counts, but has replaced ${other}, which was sent at the same time`,
        {
          remedy: `repeat the other change if it is still needed. It differs in: ${describeChanges(change.policy, rival.policy)}`,
        },
      )
}

async function seen(source: PolicySource, cluster: ClusterId): Promise<ClusterNow> {
  const now = await source.cluster(cluster)
  if (now !== null) return now
  throw new BatonError('BAD_REQUEST', `the node that was asked does not know the registry of ${cluster}`, {
    remedy: `give --url with a node of ${cluster} that has reached its arbiter since its start, or --authority-url`,
  })
}

export function placesIn({ statements }: KnownNotices): NoticePlaces {
  const places = new NoticePlaces()
  for (const statement of statements) {
    const read = peekNotice(statement)
    if (read.ok) places.add(statement, read.value)
  }
  return places
}

function reviewPlaces(known: KnownNotices, payload: PolicyChange): Pick<Review, 'effects' | 'refusals'> {
  const [places, notice] = [placesIn(known), { kind: 'policy', payload } as const]
  const freed = places.freedBy(notice).length
  const isFine = freed > 0 || places.fits(notice, known.trust.clusters.length, SPARE_NOTICES)
  const remedy = payload.frees === undefined ? '--free-places may make room' : 'none of them can be freed'
  return {
    effects: freed === 0 ? [] : [`${freed} obsolete notice(s) free their slots`],
    refusals: isFine
      ? []
      : [`${payload.cluster} needs its last places among the notices for revocations, and ${remedy}`],
  }
}

function printReview(title: string, { changes, effects, warnings }: Review): void {
  printLines(title)
  for (const { field, from, to } of changes) printLines(`  ${field}: ${from} → ${to}`)
  for (const effect of effects) printLines(`  ${effect}`)
  for (const warning of warnings) printLines(`  warning: ${warning}`)
}
