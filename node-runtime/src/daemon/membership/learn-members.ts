/** MB46: before its start, a node learns the changes of the members that its configuration depends on, such as the admission of its own cluster. */

import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import { systemClock } from '../../platform/clock.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { unverifiedTlsIdentity } from '../../setup/identity/load-identity.ts'
import { NodeNotices } from '../../setup/identity/node-notices.ts'
import { askPeer } from '../links/transport/outbound.ts'
import { loadConfig } from '../load-config.ts'
import { logNotice } from './log-notice.ts'
import { knownPeers } from './signed-addresses.ts'

const PATH = '/changes?after='

/** What a running node answers to a node that it has admitted. Null: the request is another one. */
export function admissionAnswer(notices: Pick<NodeNotices, 'after'>, path: string): string | null {
  return path.startsWith(PATH) ? notices.after(Number(path.slice(PATH.length)) || 0).join('\n') : null
}

/**
 * Asks the control plane and then the peers, until the configuration fits the members.
 * @param provisional loaded without the checks that need the members
 * @throws BatonError UNKNOWN_CLUSTER while the cluster is not admitted, CONFIG_INVALID, IDENTITY_INVALID, STORAGE_FAILED
 */
export async function learnMembers(provisional: NodeConfig, log: Log): Promise<NodeConfig> {
  const { cluster, file } = provisional
  const notices = noticesOf(provisional, log)
  const silence = await askControlPlane(provisional, notices)
  if (!fits(file)) await askPeers(provisional, notices)
  const loaded = loadConfig(file)
  if (!loaded.ok) throw loaded.error
  if (!loaded.value.awaitsAdmission) return loaded.value
  const asked =
    silence === null
      ? 'neither the control plane nor a peer proves its admission'
      : `no peer proves its admission, and ${silence}`
  throw new BatonError('UNKNOWN_CLUSTER', `${cluster} is not in genesis: ${asked}`, {
    remedy: 'start the node when the members have admitted the cluster, or with --wait',
  })
}

/** Whether the control plane had notices of the owners that the data folder lacked. */
export async function learnNotices(config: NodeConfig, log: Log): Promise<boolean> {
  // The folder is not locked.
  const notices = noticesOf(config, log, true)
  const known = new Set(notices.all())
  await askControlPlane(config, notices)
  return notices.all().some((notice) => !known.has(notice))
}

function noticesOf({ genesis, dataFolder }: NodeConfig, log: Log, onlyAppends = false): NodeNotices {
  return new NodeNotices({ genesis, dataFolder, onlyAppends, onTaken: (notice) => logNotice(log, notice) })
}

function fits(file: string): boolean {
  const loaded = loadConfig(file)
  return loaded.ok && !loaded.value.awaitsAdmission
}

/** Resolves with why it has not answered, or null. */
async function askControlPlane({ authorityUrl, genesis }: NodeConfig, notices: NodeNotices): Promise<string | null> {
  if (authorityUrl === null) return 'there is no control plane'
  // RC5: all proofs, because a continuation among them may give up those that this node has.
  const lines = await new IdentityClient(authorityUrl, genesis.network).notices().catch(messageOf)
  if (typeof lines === 'string') return lines
  await notices.take(lines)
  return null
}

/** A peer answers only if it knows the cluster of this node. One that sends too few proofs does not end the questions to the others. */
async function askPeers(config: NodeConfig, notices: NodeNotices): Promise<void> {
  const tls = await unverifiedTlsIdentity(config)
  const admission = {
    genesis: notices.trust,
    self: config.node,
    clock: systemClock,
    objection: () => null,
    clusterOf: () => undefined,
  }
  const answered = new AbortController()
  const asked = knownPeers(config).map(async ([node, peer]) => {
    const path = PATH + notices.changes().length
    const text = await askPeer({ node, peer, tls, admission, signal: answered.signal }, path, LIMITS.controlAnswerBytes)
    const lines = (text ?? '').split('\n', LIMITS.notices + LIMITS.changesPerPage) as Jws[]
    const { changes } = await notices.take(lines, systemClock.wallNow())
    if (changes > 0 && fits(config.file)) answered.abort()
  })
  await Promise.all(asked)
}
