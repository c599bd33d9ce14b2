/**
 * MJ1: genesis names the arbiter nodes of a cluster. These checks reject a new arbiter node, or a new key that the owner has not announced, before
 * anything is signed.
 */

import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import { presentKey } from '@baton/shared/trust/arbiter-keys'
import type { Trust } from '@baton/shared/trust/authority-keys'

const REMEDY =
  'the arbiter nodes of a cluster are fixed when the network is created. To replace a lost host, let the owner run baton node replace'

/** @throws BatonError BAD_REQUEST when the nodes of the cluster are its arbiter */
export function checkMayJoin(genesis: Pick<Genesis, 'clusters'>, cluster: string): void {
  if (clusterOf(genesis, cluster as ClusterId)?.arbiter === undefined) return
  throw new BatonError('BAD_REQUEST', `no node can join ${cluster}: its arbiter nodes are fixed in genesis (MJ1)`, {
    remedy: REMEDY,
  })
}

/** @throws BatonError BAD_REQUEST when genesis does not name the node as an arbiter node, or when its current key is another one */
export function checkArbiterKey(
  trust: Trust,
  { cluster, node, key }: { readonly cluster: ClusterId; readonly node: NodeId; readonly key: string },
): void {
  if (clusterOf(trust, cluster)?.arbiter === undefined) return
  const present = presentKey(trust, cluster, node)
  if (present === key) return
  if (present === undefined) {
    const why = `genesis does not name ${node} among the arbiter nodes of ${cluster} (MJ1)`
    throw new BatonError('BAD_REQUEST', why, { remedy: REMEDY })
  }
  throw new BatonError(
    'BAD_REQUEST',
    `${node} is an arbiter node of ${cluster} with the key ${present}, not ${key} (MJ1)`,
    {
      remedy: `let the owner announce the new key: baton node replace-key ${node} --cluster ${cluster} --key ${key} --out FILE …; then pass FILE as --owner-changes to baton node certify, and as --notices to baton key install`,
    },
  )
}
