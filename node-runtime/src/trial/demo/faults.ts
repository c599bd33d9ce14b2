/**
 * The faults of the demo and the bench. Each one causes the fault, waits until the chain continues without the lost nodes, restores them, and
 * waits until the network is whole.
 */

import { assert } from '@baton/shared/base/assert'
import type { ClusterId } from '@baton/shared/base/ids'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import { describeTally } from '@baton/shared/formats/node-errors'
import { describeSplit } from '@baton/shared/insight/describe-split'
import type { OpenSplit } from '@baton/shared/wire/split'
import type { NodeFiles } from '../../operator/network/init.ts'
import type { DemoNetwork } from '../local-network/network.ts'
import type { NodeProcess } from '../local-network/node-process.ts'
import { type ClusterView, readStatus, STATUS_POLL_MS } from '../local-network/node-status.ts'
import { nowMs } from '../local-network/now.ts'
import type { ClusterEpoch } from '../local-network/timeline.ts'
import { waitFor } from '../local-network/wait.ts'
import { makeWrong, putRight } from '../local-network/wrong-application.ts'
import type { Fault } from './figures.ts'

const BAR_MS_MAX = 30_000
const LINKS_MS_MAX = 30_000
const SIDE_MS_MAX = 60_000

export type Tell = (line: string) => void

/** kill -9 of one master. */
export async function killMaster(network: DemoNetwork, cluster: string, tell: Tell): Promise<Fault> {
  const { node, epoch } = await network.master(cluster)
  tell(`kill -9 ${node.files.node}, master of ${cluster} under epoch ${epoch}`)
  const atMs = nowMs()
  await node.kill()
  await network.switched([{ cluster, epoch }])
  tell(`${cluster} has a new master: restarting ${node.files.node}`)
  node.start()
  return healed('master-killed', network, atMs, [{ cluster, epoch }], tell)
}

/**
 * kill -9 of the control plane, then of a master whose cluster is its own arbiter (MJ1): the cluster elects a new master without the control
 * plane. Then both restart.
 */
export async function loseEdgeAndMaster(network: DemoNetwork, cluster: string, tell: Tell): Promise<Fault> {
  tell('kill -9 of the control plane')
  await network.stopAuthority()
  const { node, epoch } = await network.master(cluster)
  tell(`kill -9 ${node.files.node}, master of ${cluster} under epoch ${epoch}`)
  const atMs = nowMs()
  await node.kill()
  await network.switched([{ cluster, epoch }])
  tell(`${cluster} has elected a new master by itself: restarting ${node.files.node} and the control plane`)
  node.start()
  await network.startAuthority()
  return healed('edge-lost', network, atMs, [{ cluster, epoch }], tell)
}

/** SIGSTOP of one master: its connections stay open, but it does not answer. When it wakes up, it is fenced. */
export async function freezeMaster(network: DemoNetwork, cluster: string, tell: Tell): Promise<Fault> {
  const { node, epoch } = await network.master(cluster)
  tell(`SIGSTOP ${node.files.node}, master of ${cluster} under epoch ${epoch}`)
  const atMs = nowMs()
  node.freeze()
  await network.switched([{ cluster, epoch }])
  tell(`${cluster} has a new master: waking ${node.files.node}`)
  node.thaw()
  return healed('master-frozen', network, atMs, [{ cluster, epoch }], tell)
}

/** kill -9 of all nodes of a site. */
export async function loseSite(network: DemoNetwork, site: string, tell: Tell): Promise<Fault> {
  const { lost, lostMasters, clusters } = await atSite(network, site)
  tell(`kill -9 of all ${lost.length} nodes at site ${site}, including the masters of ${clusters}`)
  const atMs = nowMs()
  await Promise.all(lost.map((node) => node.kill()))
  await network.switched(lostMasters)
  tell(`${clusters} have new masters at the other site: restarting site ${site}`)
  await network.restart(lost)
  return healed('site-lost', network, atMs, lostMasters, tell)
}

/** SIGSTOP of all nodes of a site. As after a power cut, they close no connection. */
export async function silenceSite(network: DemoNetwork, site: string, tell: Tell): Promise<Fault> {
  const { lost, lostMasters, clusters } = await atSite(network, site)
  tell(`SIGSTOP of all ${lost.length} nodes at site ${site}, including the masters of ${clusters}`)
  const atMs = nowMs()
  for (const node of lost) node.freeze()
  const left = network.nodes.filter((node) => !lost.includes(node))
  const hasOnlyLinksLeft = async ({ files }: NodeProcess) =>
    (await readStatus(files))?.peers.connected === left.length - 1
  const linksHaveEnded = async () => {
    for (const node of left) if (!(await hasOnlyLinksLeft(node))) return false
    return true
  }
  await waitFor(`the end of all links with site ${site}`, LINKS_MS_MAX, linksHaveEnded, STATUS_POLL_MS)
  await network.switched(lostMasters)
  tell(
    `${clusters} have new masters at the other site, which has closed its links with site ${site}: waking site ${site}`,
  )
  for (const node of lost) node.thaw()
  return healed('site-silent', network, atMs, lostMasters, tell)
}

/** Only the link between the sites is cut, and no connection closes. The control plane chooses a side, and the masters move there (SP2). */
export async function splitSites(network: DemoNetwork, tell: Tell): Promise<Fault> {
  const { siteLink, files } = network
  assert(siteLink !== null, 'the network has no link that can be cut')
  const before = await network.clusters()
  tell('cutting the link between the sites: all nodes run on, and reach the control plane')
  const atMs = nowMs()
  siteLink.cut()
  const split = await waitFor('a side on which the chain continues', SIDE_MS_MAX, async () => {
    const told = [...(await network.statuses()).values()].map((status) => status?.split)
    return told.find((one): one is OpenSplit => one?.state === 'continues')
  })
  const stays = ({ master }: ClusterView) =>
    files.nodes.some(({ node, site }) => node === master && split.side.includes(site))
  const hasOwnArbiter = ({ cluster }: ClusterView) =>
    clusterOf(files.genesis, cluster as ClusterId)?.arbiter !== undefined
  const moved = before.filter((view) => !stays(view) && !hasOwnArbiter(view))
  await network.switched(moved)
  tell(`the control plane has moved the masters of ${moved.map(({ cluster }) => cluster).join(', ')}`)
  tell(`the nodes say that ${describeSplit(split)}: fixing the link`)
  siteLink.mend()
  // The master of such a cluster goes to the side with most of its arbiter nodes (MJ1).
  const elected = before.filter(
    (view) => hasOwnArbiter(view) && network.timeline.isPromotedAbove(view.cluster, view.epoch),
  )
  const lostMasters = [...moved, ...elected].map(({ cluster, epoch }) => ({ cluster, epoch }))
  return healed('sites-split', network, atMs, lostMasters, tell)
}

/** The nodes of a site, the masterships among them, and the names of those clusters as one text. */
async function atSite(network: DemoNetwork, site: string) {
  const lost = network.nodes.filter(({ files }) => files.site === site)
  const names = new Set<string>(lost.map(({ files }) => files.node))
  const lostMasters = (await network.clusters())
    .filter(({ master }) => master !== null && names.has(master))
    .map(({ cluster, epoch }) => ({ cluster, epoch }))
  const clusters = lostMasters.map(({ cluster }) => cluster).join(', ')
  return { lost, lostMasters, clusters }
}

/**
 * kill -9 of a whole sync set at once, which leaves no node with the log of the cluster. Another node becomes master by recovery
 * (RG6), and does not vote until it can no longer contradict earlier votes (RC1–RC3). Then the standby restarts, and after it the old master.
 */
export async function killMasterAndStandby(network: DemoNetwork, cluster: string, tell: Tell): Promise<Fault> {
  const { node: master, epoch } = await network.master(cluster)
  const { syncSet } = (await network.clusters()).find((view) => view.cluster === cluster)!
  const standbys = network.nodes.filter((node) => node !== master && syncSet.includes(node.files.node))
  const lost = [...standbys, master]
  const names = lost.map(({ files }) => files.node).join(' and ')
  tell(`kill -9 ${names}, the whole sync set of ${cluster} under epoch ${epoch}`)
  const atMs = nowMs()
  await Promise.all(lost.map((node) => node.kill()))
  const lostMasters = [{ cluster, epoch }]
  await network.switched(lostMasters)
  tell(`${(await network.master(cluster)).node.files.node} is master of ${cluster} and recovers: it does not vote yet`)
  await network.recovered({ cluster, epoch: epoch + 1 })
  tell(`${cluster} votes again: restarting ${names}`)
  await network.restart(lost)
  return healed('master-and-standby-killed', network, atMs, lostMasters, tell)
}

/** One master computes wrong results: the directory compares results and orders a switch. The node then restarts with the correct program. */
export async function spoilMaster(network: DemoNetwork, cluster: string, tell: Tell): Promise<Fault> {
  const { node, epoch } = await network.master(cluster)
  const { files } = node
  tell(`${files.node}, master of ${cluster} under epoch ${epoch}, now computes wrong results`)
  const atMs = nowMs()
  makeWrong(files)
  const errors = await network.withBlocks(
    `the errors of ${files.node}`,
    BAR_MS_MAX,
    async () => (await readStatus(files))?.errors?.find((one) => one.epoch === epoch && one.score >= one.threshold),
    STATUS_POLL_MS,
  )
  tell(`the error counter of ${files.node} has reached its threshold: ${describeTally(errors)}`)
  await network.switched([{ cluster, epoch }])
  const counter = errors.from === 'members' ? 'the directory' : 'its standby'
  tell(`${cluster} has a new master, by the count of ${counter}: ${files.node} executes every block again`)
  if (errors.from === 'members')
    await waitFor(
      `the quarantine of ${files.node}`,
      BAR_MS_MAX,
      async () => (await quarantineOf(files)) ?? undefined,
      STATUS_POLL_MS,
    )
  await node.kill()
  putRight(files)
  node.start()
  await network.whole()
  await network.withBlocks(
    `the end of the quarantine of ${files.node}`,
    BAR_MS_MAX,
    async () => (await quarantineOf(files)) === null,
    STATUS_POLL_MS,
  )
  return healed('wrong-results', network, atMs, [{ cluster, epoch }], tell)
}

/** Undefined when the node does not answer. */
async function quarantineOf(files: NodeFiles) {
  return (await readStatus(files))?.quarantine
}

async function healed(
  name: string,
  network: DemoNetwork,
  atMs: number,
  lostMasters: readonly ClusterEpoch[],
  tell: Tell,
): Promise<Fault> {
  await network.startRest()
  await network.whole()
  tell('every node has rejoined and caught up')
  return { case: name, atMs, healedAtMs: nowMs(), lostMasters }
}
