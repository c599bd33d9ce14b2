/** MB64: makes the folder with a host's own key into that of a newcomer's node. The control plane is asked, and not trusted. */

import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { memberIn, newestSet, presentIn } from '@baton/shared/formats/members/member-list'
import { signAsNode } from '../../../setup/identity/access-token.ts'
import { IdentityClient } from '../../../setup/identity/identity-client.ts'
import { askNotices, keepNotices } from '../../../setup/identity/known-notices.ts'
import { type Configured, configureHost, ownNodeAmong } from '../founding/configure-host.ts'
import { listedPeers } from '../listed-peers.ts'
import { type ChangeFile, hashOf } from './change-file.ts'

/** A second call completes the first. @throws BatonError BAD_REQUEST unless the change was made; GENESIS_INVALID, UNREACHABLE, and as `configureHost` */
export async function configureNewcomer(file: ChangeFile, authorityUrl: string, folder: string): Promise<Configured> {
  const { change, member } = file
  if (change.what.kind !== 'admit' || member === null) {
    throw new BatonError('BAD_REQUEST', 'this change admits nobody', {
      remedy: 'name the file that `baton member propose admit` has written',
    })
  }
  const client = new IdentityClient(authorityUrl, member.network)
  const genesis = await client.genesis()
  if (genesisHash(sha256, genesis) !== change.genesis) {
    throw new BatonError('GENESIS_INVALID', `${authorityUrl} is the control plane of another network`, {
      remedy: 'ask the members for the address of their control plane',
    })
  }
  const { trust, statements } = await askNotices(client, genesis)
  const set = newestSet(trust.members)
  if (trust.members.sets[change.number]?.hash !== hashOf(file)) {
    throw new BatonError(
      'BAD_REQUEST',
      `the control plane does not know that this change has admitted ${member.cluster}`,
      {
        remedy: 'repeat the command when `baton member submit` has said that the change is made',
      },
    )
  }
  if (memberIn(set, member.cluster)?.standing === 'former') {
    throw new BatonError('BAD_REQUEST', `${member.cluster} is a former member`, {
      remedy: 'it can be admitted again only with another name and other keys',
    })
  }
  const others = presentIn(set).filter(({ cluster }) => cluster !== member.cluster)
  const { keys, own } = await ownNodeAmong([member], folder)
  const sign = () => signAsNode(genesis, { keys, certificateJws: own.certificate })
  const reader = new IdentityClient(authorityUrl, member.network, { sign })
  const listed = (await Promise.all(others.map(({ cluster }) => reader.nodes(cluster)))).flat()
  const peers = listed.flatMap(({ node, cluster, peerAddress: address, revoked }) =>
    revoked ? [] : { node, cluster, address },
  )
  const founders = genesis.clusters.filter(({ cluster }) => others.some((one) => one.cluster === cluster))
  const configured = await configureHost(
    { genesis, authorityUrl, members: [member] },
    folder,
    listedPeers(peers, member.nodes, founders),
  )
  await keepNotices(genesis, join(folder, 'data'), statements)
  return configured
}
