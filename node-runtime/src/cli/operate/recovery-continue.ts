/** `baton recovery continue` (RG6, RC4): a cluster votes again with what it has, although no other cluster can vouch for that. */

import { BatonError } from '@baton/shared/base/errors'
import { type NodeId, sameToken } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { reachable } from '@baton/shared/core/chain/retention/inventory'
import { successors } from '@baton/shared/core/mastership/succession'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { AuthorityClient, ToldStatus } from '../../client/authority-client.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { confirm } from '../../platform/program/confirm.ts'
import { connected } from '../operator-connection.ts'
import { awaitBlocks, requireConsent } from './await-blocks.ts'
import type { OperationOptions } from './commands.ts'
import { founded } from './current-master.ts'
import { hasWrongChain, type Inventory, inventoryLines, inventoryOf, type Tip } from './known-sources.ts'
import { lookUntil } from './look-until.ts'
import { type Operation, perform } from './perform.ts'

/** The node claims only when it has heard no node of the sync set for `recoverAfter`. */
const GRANT_WITHIN_MS = 120_000
/** How often the chosen node is asked for its health until its grant. It still executes blocks then, and may get other results than the network. */
const ASK_HEIR_MS = 5_000
/** If the other clusters still decide blocks, the recovery ends by itself within this time, and without a risk. */
const OWN_END_MS = 5_000
/** Enough for an arbiter that starts once more during the wait. */
const LISTENS_WITHIN_MS = 3 * LIMITS.lostAfterMs

export async function continueWithout(cluster: string, given: OperationOptions): Promise<void> {
  const options = { ...given, reason: given.reason ?? 'baton recovery continue' }
  await connected({ cluster }, options, async ({ client }) => {
    if (!(await restoreFirst(client, cluster, options))) return
    let next = await nextStep(client, cluster)
    if (next.operation !== null) {
      requireConsent(cluster, next.inventory, options.giveUp)
      await client.operate(cluster, next.operation.name, {
        ...next.operation.fields,
        why: options.reason,
        dryRun: true,
      })
      process.stderr.write(`${inventoryLines(next.inventory)}\n${dangerFor(next.state, next.inventory)}\n`)
      if (options.dryRun !== true) {
        await confirm(cluster, options.yes)
        // The lost nodes may have come back while the operator read that.
        next = await nextStep(client, cluster)
      }
    }
    const { state, operation, alive, heir } = next
    if (operation === null) {
      return say(options, state.master, `${alive} still runs, so ${cluster} needs no recovery: nothing was done`)
    }
    const hasMaster = heir === null
    if ((!hasMaster || options.dryRun === true) && (await perform(client, operation, options)) === null) return
    const { master } = await endRecovery(client, hasMaster ? state : await takeOver(client, state, heir), options)
    const needed = 'The chain continues as soon as more than two thirds of the clusters do'
    say(options, master, `${cluster} votes again, with ${master} as master. ${needed}.`)
  })
}

function dangerFor({ cluster, syncSet, lastClean }: RegistryView, { copies, tips, keepsRecords }: Inventory): string {
  const marked = lastClean === null ? syncSet : [...lastClean.syncSet, ...(lastClean.short ?? [])]
  const away = marked.filter((node) => !tips.some((tip) => tip.node === node))
  const last = reachable(0, copies)
  return [
    `${cluster} will vote again without what it has lost.`,
    `Blocks at stake: all after block ${last}. If enough members do this, they are rolled back, with their changes of the members, although clients were told that they are decided.`,
    `Votes at stake: those after block ${last} that only ${away.length === 0 ? '' : `${away.join(', ')} or `}an emptied or stale disk had. ${cluster} first adopts those that the other members hold, and may contradict the rest.`,
    ...(keepsRecords
      ? [
          'Its program gets an older or empty log. Nothing is adopted for it, so it may contradict its votes: docs/start/own-consensus.md#after-a-lost-log',
        ]
      : []),
    'If the lost nodes can be started again with their disks, do that instead: then nothing is lost.',
  ].join('\n')
}

/** RG13: a registry that waits for a lost disk is restored with what its nodes have. That gives up nothing yet. False: a dry run ends here. */
async function restoreFirst(client: AuthorityClient, cluster: string, options: OperationOptions): Promise<boolean> {
  if ((await client.status(cluster)).nextGeneration === undefined) return true
  const danger = `The registry of ${cluster} will be restored without the lost disks. A master that still votes then stops, until you have also agreed to the next question.`
  if ((await perform(client, { name: 'fence', cluster, fields: { nodes: [] }, danger }, options)) === null) return false
  const restored = await lookUntil(GRANT_WITHIN_MS, async () => {
    const { state } = await client.status(cluster)
    return state?.frozen === null ? state : null
  })
  if (restored === null) {
    throw new BatonError('CLUSTER_FROZEN', `the registry of ${cluster} is not restored yet`, {
      remedy: `see what is missing with \`baton explain ${cluster}\`, then repeat the command`,
    })
  }
  // The next master reads the logs at hand.
  await until(client, cluster, OWN_END_MS, ({ recovering }) => !recovering)
  return true
}

/** What the cluster needs now; no operation if it needs nothing. So the command can be repeated after it was interrupted. */
async function nextStep(client: AuthorityClient, cluster: string) {
  const inventory = await inventoryOf(client, cluster)
  const { state, heard, alive, shortLogs, hasStaleMaster } = await listen(client, cluster)
  let operation: Operation | null = null
  // A master with a stale disk has read the logs of all other nodes.
  const heir = hasStaleMaster
    ? state.master
    : alive === undefined
      ? heirIn(state, heard, inventory.tips, shortLogs)
      : null
  if (heir !== null) operation = { name: 'allow-data-loss', cluster, fields: { node: heir } }
  else if (state.recovering) operation = { name: 'end-recovery', cluster }
  return { state, operation, alive, heir, inventory }
}

/**
 * Waits until the arbiter hears a node of the sync set, or has listened in vain for `lostAfterMs`. One that has just started has heard nobody yet. A node that
 * was heard before this wait may have stopped since.
 */
export async function listen(client: AuthorityClient, cluster: string) {
  const found = await lookUntil(LISTENS_WITHIN_MS, async (waitedMs) => {
    const { state, heard } = await founded(client, cluster)
    // Asked second, so that a restart between the two questions shows.
    const { masterHeardMs, listenedMs, shortLogs = [], hasStaleMaster } = await client.explain(cluster)
    // After a grant or a restore in between, the two answers are about different masters.
    if (!sameToken((await founded(client, cluster)).state, state)) return null
    const heardWithin = (ms: number) =>
      [
        // Another node may hear a master that does not reach the arbiter itself.
        ...(masterHeardMs !== null && masterHeardMs < ms ? [state.master] : []),
        ...state.syncSet.filter((node) => isHeard(heard, node, ms)),
        // A restored node runs, but cannot lead with its incomplete log.
      ].find((node) => !shortLogs.includes(node))
    const alive = heardWithin(Math.min(waitedMs, LIMITS.lostAfterMs))
    const isLost = listenedMs >= LIMITS.lostAfterMs && heardWithin(LIMITS.lostAfterMs) === undefined
    return alive !== undefined || isLost ? { state, heard, alive, shortLogs, hasStaleMaster } : null
  })
  if (found !== null) return found
  const why = `the arbiter of ${cluster} starts again and again, so it cannot tell whether nodes are lost: nothing was done`
  throw new BatonError('STARTUP_GRACE', why, { remedy: 'repeat the command when the arbiter runs steadily' })
}

/** Waits for the recovering grant. */
async function takeOver(client: AuthorityClient, before: RegistryView, heir: NodeId): Promise<RegistryView> {
  const { cluster } = before
  const granted = await lookUntil(GRANT_WITHIN_MS, async () => {
    const state = await until(client, cluster, ASK_HEIR_MS, ({ epoch }) => epoch > before.epoch)
    if (state !== null || !(await hasWrongChain(before, heir))) return state
    throw new BatonError('NOT_ELECTABLE', `${heir} cannot take over, but the permission stays in force`, {
      why: 'its results differ from those of the network',
      remedy: 'follow the advice of baton status',
    })
  })
  if (granted === null) {
    throw new BatonError('NOT_ELECTABLE', `no node of ${cluster} has taken over, but the permission stays in force`, {
      remedy: `see what is missing with \`baton explain ${cluster}\`, then repeat the command`,
    })
  }
  return (await until(client, cluster, OWN_END_MS, ({ recovering }) => !recovering)) ?? granted
}

/** Unless it has ended by itself. */
async function endRecovery(
  client: AuthorityClient,
  state: RegistryView,
  options: OperationOptions,
): Promise<RegistryView> {
  const now = await withAllBlocks(client, state, options)
  if (now.recovering) await perform(client, { name: 'end-recovery', cluster: now.cluster }, options)
  return now
}

/** Waits until a recovering master has all blocks at hand. The master may change meanwhile, and the next one may lack blocks too. */
async function withAllBlocks(
  client: AuthorityClient,
  state: RegistryView,
  options: OperationOptions,
): Promise<RegistryView> {
  if (!state.recovering) return state
  let now = state
  const goesOn = () => now.recovering && now.master === state.master
  const ask = async () => {
    const inventory = await inventoryOf(client, state.cluster)
    now = (await founded(client, state.cluster)).state
    return goesOn() ? inventory : null
  }
  await awaitBlocks(state, ask, options.giveUp, options.dryRun === true ? null : undefined)
  return goesOn() ? now : withAllBlocks(client, now, options)
}

function until(client: AuthorityClient, cluster: string, withinMs: number, holds: (state: RegistryView) => boolean) {
  return lookUntil(withinMs, async () => {
    const { state } = await founded(client, cluster)
    return holds(state) ? state : null
  })
}

function isHeard(heard: ToldStatus['heard'], node: NodeId, withinMs: number): boolean {
  return heard.some((one) => one.node === node && one.reportAgeMs !== null && one.reportAgeMs < withinMs)
}

/** The new master must fetch the blocks that other nodes have, so a node that lags comes late. One without a tip may have a wrong chain, and comes last. */
export function heirIn(
  { cluster, master, members, bars }: RegistryView,
  heard: ToldStatus['heard'],
  tips: readonly Tip[],
  shortLogs: readonly NodeId[] = [],
): NodeId {
  const electable = members.filter(
    ({ node, noFailover }) => !noFailover && !bars.includes(node) && isHeard(heard, node, LIMITS.standbySilentMs),
  )
  // A node without its log does not claim beside one that has it.
  const whole = electable.filter(({ node }) => !shortLogs.includes(node))
  const able = whole.length > 0 ? whole : electable
  const heightOf = ({ node }: { node: NodeId }) => tips.find((tip) => tip.node === node)?.height ?? -Infinity
  const top = Math.max(...able.map(heightOf))
  const best = successors(able, members.find(({ node }) => node === master)?.site).find(
    (one) => heightOf(one) >= top - LIMITS.lagBlocks,
  )
  if (best !== undefined) return best.node
  throw new BatonError('NOT_ELECTABLE', `the arbiter hears no node of ${cluster} that may become master`, {
    remedy: `start one, and see \`baton explain ${cluster}\``,
  })
}

function say({ json }: OperationOptions, master: NodeId, text: string): void {
  if (json === true) printJson({ master, why: text })
  else print(text)
}
