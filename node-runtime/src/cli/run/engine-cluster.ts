/** A network of one member, which exists only for the engine beside its nodes. */

import { BatonError } from '@baton/shared/base/errors'
import type { TimingPreset } from '@baton/shared/formats/genesis/genesis'
import { bundledWorker } from '../../operator/control-plane/bundled-worker.ts'
import { VALIDATOR_HISTORY } from '../../operator/network/config-text.ts'
import { createNetwork, type NetworkFiles } from '../../operator/network/init.ts'
import { UNATTENDED_MS } from '../../operator/network/node-folder.ts'
import type { NewFile } from '../../platform/files/write-files.ts'
import { newAuthorityUrlOf } from '../../platform/http/authority-url.ts'
import type { EngineTable } from '../../setup/config/engine-table.ts'
import { type Host, nodeAddressesOn } from './cluster-hosts.ts'

/** MJ1: with at least this many hosts, the nodes elect their master by majority, and need no control plane. */
const OWN_ARBITER_FROM = 3

export function nodeNameAt(at: number): string {
  return `n${at + 1}`
}

/** Null: the cluster has no control plane. @throws BatonError BAD_REQUEST */
export function controlPlaneFor(hosts: readonly Host[], authorityUrl: string | undefined): string | null {
  if (authorityUrl !== undefined) return newAuthorityUrlOf(authorityUrl)
  if (hosts.length >= OWN_ARBITER_FROM) return null
  throw new BatonError('BAD_REQUEST', `${hosts.length} hosts cannot decide by a majority which of them votes`, {
    remedy: 'name a third host, or a control plane with --authority-url',
  })
}

interface EngineCluster {
  /** The name of the network, and of its cluster. */
  readonly name: string
  readonly hosts: readonly Host[]
  readonly out: string
  readonly authorityUrl: string | null
  readonly preset: TimingPreset
  readonly engineOf: (node: string) => EngineTable
  readonly moreFiles?: readonly NewFile[]
  readonly now: number
}

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID, STORAGE_FAILED */
export async function writeEngineCluster({ name, hosts, engineOf, ...terms }: EngineCluster): Promise<NetworkFiles> {
  const isOwnArbiter = hosts.length >= OWN_ARBITER_FROM
  const nodes = hosts.map((_, at) => ({ node: nodeNameAt(at), site: nodeNameAt(at), priority: hosts.length - at }))
  return createNetwork({
    ...terms,
    network: name,
    clusters: [{ cluster: name, nodes, arbiter: isOwnArbiter ? 'majority' : 'edge' }],
    addressOf: (_, at) => nodeAddressesOn(hosts[at]!),
    ...(terms.authorityUrl === null ? {} : { worker: await bundledWorker() }),
    // SG9: with `required`, a master never votes alone. Two hosts get `preferred`, because the loss of either host would otherwise stop the votes.
    policy: { durability: isOwnArbiter ? 'required' : 'preferred' },
    settings: (node) => ({ engine: engineOf(node), history: VALIDATOR_HISTORY }),
    // The tokens end with the certificates, so that the alert about those covers them too.
    tokensMs: UNATTENDED_MS,
  })
}
