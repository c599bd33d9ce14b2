/** RT10: asks the peers of a stopped node, and its archives, whether they have what its database has. It uses the node's own key and the peers' ports, because an API may be closed. */

import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { messageOf } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { atStake, type Span } from '@baton/shared/core/chain/retention/inventory'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { isLeftByOrder } from '@baton/shared/formats/members/continuation'
import { inTurn } from '../../daemon/chain/archive/in-turn.ts'
import { COPY_PATH, copyAnswerSchema, readCopiesNote } from '../../daemon/chain/copies/for-commands.ts'
import { archivesOf } from '../../daemon/chain/copies/places.ts'
import { StoredCopy } from '../../daemon/chain/copies/stored-copy.ts'
import { askPeer } from '../../daemon/links/transport/outbound.ts'
import { knownPeers } from '../../daemon/membership/signed-addresses.ts'
import { refuseForeignJournal } from '../../daemon/store/journal.ts'
import { DATABASE_FILE } from '../../daemon/store/schema.ts'
import { systemClock } from '../../platform/clock.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { loadIdentity } from '../../setup/identity/load-identity.ts'
import { NodeNotices } from '../../setup/identity/node-notices.ts'
import { openArchive } from '../archive/open-archive.ts'

export interface RebuildStake {
  /** The blocks of which no other copy was found. */
  readonly blocks: readonly Span[]
  /** The heights at which only this log may have votes of the cluster. */
  readonly votes: readonly Span[]
  /** The blocks that follow those in a peer that is dropping them. They may be at stake by the next attempt. */
  readonly soon?: readonly Span[]
  /** RC6: the chain has left these blocks. */
  readonly left?: 'ordered' | 'fork' | undefined
  /** The first block that a peer has. */
  readonly comparedFrom?: number
  /** What each peer has answered, in words. */
  readonly told: readonly string[]
}

const ANSWER_BYTES = 65_536

/** @param backup the folder whose database will take its place */
export async function rebuildStake(config: NodeConfig, backup?: string): Promise<RebuildStake> {
  const peers = await askPeers(config)
  using restored = backup === undefined ? null : new StoredCopy(backup)
  try {
    refuseForeignJournal(join(config.dataFolder, DATABASE_FILE))
    using own = new StoredCopy(config.dataFolder)
    const kept = restored && (await own.sharedWith(restored.heights, (height) => restored.hashAt(height)))
    return await stakeOf(own, config, peers, kept)
  } catch (error) {
    // It may have any block. Only a whole log is known to reach as far.
    const vouches = peers.running.some(
      ({ cluster, hasLog }) => hasLog && (cluster === config.cluster || !peers.hasPeerInCluster),
    )
    const told = [`its database cannot be read (${messageOf(error)})`, ...peers.told]
    return { blocks: vouches ? [] : [{ from: (restored?.heights.to ?? 0) + 1, to: Infinity }], votes: [], told }
  }
}

async function stakeOf(
  own: StoredCopy,
  config: NodeConfig,
  { running, told, hasPeerInCluster }: Awaited<ReturnType<typeof askPeers>>,
  inBackup: Span | null,
): Promise<RebuildStake> {
  if ((own.genesis ?? genesisHash(sha256, config.genesis)) !== genesisHash(sha256, config.genesis))
    return { blocks: [], votes: [], told }
  const note = readCopiesNote(config.dataFolder)
  const staying = [inBackup]
  const shrinking: Span[] = []
  // Only a peer with a whole log shows from which height on an order has rolled back blocks.
  let left = note.left === 'ordered' && !running.some(({ hasLog }) => hasLog) ? undefined : note.left
  // RT6 has seen to the oldest blocks of a node with a retention.
  const firsts =
    config.retention === null || note.isLastCopy || running.length === 0
      ? [1]
      : running.map(({ heights }) => heights.from)
  const going = { ...own.heights, from: Math.max(own.heights.from, Math.min(...firsts)) }
  for (const peer of running) {
    if (atStake(going, staying).length === 0) break
    const common = Math.min(peer.heights.to, going.to)
    const overlaps = common >= Math.max(peer.heights.from, own.heights.from)
    const shared = await own.sharedWith(peer.heights, peer.hashAt)
    const isOther = overlaps && shared?.to !== common
    const overruled = peer.cluster === config.cluster ? peer.overruled : null
    if (isOther && left !== 'ordered')
      left = isLeftByOrder(own.mark, config.cluster, { ...peer, overruled }) ? 'ordered' : 'fork'
    const sameUpTo = isOther ? (shared?.to ?? 0) : going.to
    if (peer.drops && shared !== null) shrinking.push(shared)
    staying.push(shared, peer.archived && { ...peer.archived, to: Math.min(peer.archived.to, sameUpTo) })
  }
  for (const path of archivesOf(config))
    if (atStake(going, staying).length > 0)
      staying.push(...(await inTurn(path, () => archived(path, config, own)).catch(() => [])))
  const isLogKept = running.some(({ cluster, hasLog }) => cluster === config.cluster && hasLog)
  const votes = own.hasWholeLog && hasPeerInCluster && !isLogKept ? [{ from: going.to + 1, to: going.to + 1 }] : []
  const blocks = atStake(going, staying)
  const lasting = staying.filter((one) => one !== null && !shrinking.includes(one))
  const next = shrinking.find(({ from }) => blocks.some(({ to }) => to + 1 === from))
  return {
    blocks,
    soon: next === undefined ? [] : atStake({ from: next.from, to: going.to }, lasting),
    votes,
    left,
    comparedFrom: Math.min(...running.map(({ heights }) => heights.from)),
    told,
  }
}

async function archived(path: string, { genesis }: NodeConfig, own: StoredCopy): Promise<readonly Span[]> {
  const { folder, trust } = await openArchive(path, genesis)
  const hashAt = async (height: number) => (await folder.blocksFrom(height as Height, trust))[0]?.block.hash ?? null
  const shared = await own.sharedWith({ from: folder.files[0]!.from, to: folder.last }, hashAt)
  return folder.files.map(({ from, to }) => ({ from, to: Math.min(to, shared?.to ?? 0) }))
}

async function askPeers(config: NodeConfig) {
  const peers = knownPeers(config).filter(([node]) => node !== config.node)
  const hasPeerInCluster = peers.some(([, { cluster }]) => cluster === config.cluster)
  try {
    const { trust } = new NodeNotices({ ...config, onTaken() {} })
    const { tls } = await loadIdentity({ ...config, genesis: trust }, systemClock.wallNow())
    const admission = {
      genesis: trust,
      self: config.node,
      clock: systemClock,
      objection: () => null,
      clusterOf: () => undefined,
    }
    const { signal } = new AbortController()
    const asked = peers.map(async ([node, peer]) => {
      const ask = async (height: number) => {
        const text = await askPeer({ node, peer, tls, admission, signal }, COPY_PATH + height, ANSWER_BYTES)
        return copyAnswerSchema.safeParse(jsonIn(text ?? '')).data
      }
      const answer = await ask(0)
      const hashAt = async (height: number) => (await ask(height))?.hash ?? null
      return answer === undefined ? [] : { ...answer, node, cluster: peer.cluster, hashAt }
    })
    const isOwn = ({ cluster }: { cluster: string }) => Number(cluster === config.cluster)
    const running = (await Promise.all(asked)).flat().sort((a, b) => isOwn(b) - isOwn(a))
    const silent = new Set(peers.flatMap(([node]) => (running.some((one) => one.node === node) ? [] : node)))
    const told = running
      .slice(0, 8)
      .map(({ node, heights }) => `${node} has the blocks ${heights.from} to ${heights.to}`)
    if (silent.size > 0) told.push(`stopped or out of reach: ${[...silent].join(', ')}`)
    return { running, told, hasPeerInCluster }
  } catch (error) {
    return { running: [], told: [`no peer can be asked: ${messageOf(error)}`], hasPeerInCluster }
  }
}
