/** Builds the state of a node from its disk. */

import { BatonError } from '../../base/errors.ts'
import type { ClusterId, Credential, Height, Instant, Jws, LogIndex } from '../../base/ids.ts'
import type { HashFunction } from '../../base/step.ts'
import { decodeContent } from '../../formats/log/content-codec.ts'
import type { ChainState } from '../chain/chain.ts'
import { decodeBlock } from '../chain/codec/block.ts'
import { decodeCertificate } from '../chain/codec/certificate.ts'
import { AFTER_DAMAGE } from '../chain/state/stored-field.ts'
import { NO_TOKEN } from '../mastership/election/known.ts'
import { initialElection } from '../mastership/election/machine.ts'
import { extend } from '../mastership/guard/log.ts'
import type { GuardState } from '../mastership/guard/state.ts'
import { BLANK_DELIVERY } from './delivery/types.ts'
import { NO_FACTS } from './facts.ts'
import { blankHeights } from './heights/types.ts'
import { lowersHeight } from './log/interpret.ts'
import { leaveOnDisk } from './log/on-disk.ts'
import { afterEntry } from './log/records/series.ts'
import { NO_RECORDS } from './log/records/types.ts'
import { BLANK_LOG, type DecidedHeight, type LoggedSignature, type Reach, type TransferMark } from './log/types.ts'
import { BLANK_PEERS } from './peers/types.ts'
import { reachAfter } from './recovery/reach.ts'
import { storedNodes } from './restart/known-nodes.ts'
import { blankResults } from './results/types.ts'
import type { CoreNodeConfig, NodeState } from './state.ts'
import type { StartingNode } from './store.ts'

/** GU4: a node that must re-sync may have a log of any length. It loads this much of the decided heights. */
const UNEXECUTED_MAX = { heights: 64, bytes: 32 * 2 ** 20 }

/** Sends nothing: the driver feeds `start` next. Throws `STORAGE_DAMAGED` on a log entry that cannot be decoded. */
export function openNode(
  config: CoreNodeConfig,
  stored: StartingNode,
  chain: ChainState,
  hash: HashFunction,
  now: Instant,
): NodeState {
  let ends: Pick<GuardState, 'base' | 'last' | 'spans'> = { base: stored.base, last: stored.base, spans: [] }
  let loaded: ReturnType<typeof leaveOnDisk> = { acts: [], bodies: new Map(), decided: new Map(), onDisk: null }
  let loadedBytes = 0
  const executedAt: { height: DecidedHeight['certificate']['height']; index: LogIndex }[] = []
  const reach: (Reach & { index: LogIndex })[] = []
  const unverified = new Map<Jws, Credential>()
  const transferMarks: TransferMark[] = []
  const tokenHeights = new Map<Jws, Height>()
  const signatures: LoggedSignature[] = []
  let records = NO_RECORDS
  const verified = new Set(stored.masterships.map(({ credential }) => credential.grant))
  const tip = chain.tip.height
  for (const entry of stored.entries) {
    ends = extend(ends, entry)
    const content = decodeContent(entry.kind, entry.body)
    if (!content.ok) throw damagedEntry(entry.index, content.why)
    const before = reach.at(-1) ?? null
    const reached = reachAfter(before, content.value)
    if (reached !== null && reached !== before) reach.push({ ...reached, index: entry.index })
    switch (content.value.kind) {
      case 'vote':
      case 'proposal':
      case 'polka':
        if (content.value.height > tip) loaded.acts.push({ index: entry.index, content: content.value })
        break
      case 'body': {
        const block = decodeBlock(hash, content.value.block)
        if (!block.ok) throw damagedEntry(entry.index, block.why)
        if (block.value.header.height > tip) {
          loadedBytes += entry.body.length
          loaded.bodies.set(block.value.hash, { block: block.value, facts: NO_FACTS, logged: entry.index })
        }
        break
      }
      case 'decided': {
        const certificate = decodeCertificate(content.value.certificate)
        if (!certificate.ok) throw damagedEntry(entry.index, certificate.why)
        const { height } = certificate.value
        if (height > tip)
          loaded.decided.set(height, {
            index: entry.index,
            certificate: certificate.value,
            certified: false,
            asked: false,
          })
        else executedAt.push({ height, index: entry.index })
        const isFull = height > tip + UNEXECUTED_MAX.heights || loadedBytes > UNEXECUTED_MAX.bytes
        if (stored.resyncNeeded && isFull) loaded = leaveOnDisk(loaded, tip, height, height)
        break
      }
      case 'token': {
        const { credential, height } = content.value
        if (lowersHeight({ tokenHeights }, content.value)) tokenHeights.set(credential.grant, height)
        if (!verified.has(credential.grant)) unverified.set(credential.grant, credential)
        break
      }
      case 'legacy': {
        const { kind: _, ...mark } = content.value
        transferMarks.push({ ...mark, index: entry.index, token: entry.token, reach: reached!.height })
        break
      }
      case 'signature':
        signatures.push({ index: entry.index, state: content.value.state })
        break
      case 'records':
        records = afterEntry(records, entry.index, content.value)
        break
      case 'barrier':
        break
    }
  }
  // EL5: only a node that has never known a token can be the founder who waits for the first grant.
  const challenges = stored.own === null ? stored.challenges : []
  return {
    config,
    election: { ...initialElection(config.election), own: stored.own, challenges, earlierChallenges: challenges },
    guard: {
      policy: config.guard,
      token: stored.own?.token ?? NO_TOKEN,
      ...ends,
      // Compacted entries were held.
      knownHeld: stored.base.index,
      role: { kind: 'following', master: null, attached: false, across: false },
    },
    consensus: { kind: 'idle' },
    chain,
    results: blankResults(now),
    peers: { ...BLANK_PEERS, masterships: new Map(stored.masterships.map((one) => [one.cluster as ClusterId, one])) },
    delivery: BLANK_DELIVERY,
    recovery: null,
    log: {
      ...BLANK_LOG,
      ...loaded,
      transferMarks,
      executedAt,
      reach,
      signatures,
      records,
      unverified,
      tokenHeights,
      required: stored.required,
      reshape: stored.reshape,
      resync: stored.resyncNeeded ? stored.resyncWhy : null,
      isDiskIntact: stored.isDiskIntact === true,
      recovered: stored.recovered,
      crossed: stored.crossed,
    },
    restart: {
      phase: { kind: 'asking' },
      nodes: storedNodes(stored, config),
      promised: stored.promised,
      view: stored.view,
    },
    heights: blankHeights(now),
    mastership: { engineReady: config.engine !== true },
  }
}

function damagedEntry(index: LogIndex, why: string): BatonError {
  return new BatonError('STORAGE_DAMAGED', `log entry ${index} cannot be read: ${why}`, {
    remedy: AFTER_DAMAGE,
    details: { index },
  })
}
