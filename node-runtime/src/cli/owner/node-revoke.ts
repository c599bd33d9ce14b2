import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, NodeId, PublicKey } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { Revocation } from '@baton/shared/formats/statements/types'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import { readStatements } from '../../setup/identity/statements-file.ts'
import type { Options } from './commands.ts'
import { revoke } from './notices/revoke.ts'
import { registryReader } from './own-cluster.ts'

/** @throws BatonError UNKNOWN_NODE, and what `revoke` throws */
export async function nodeRevoke(node: string | undefined, options: Options['node']['revoke']): Promise<void> {
  await revoke(options, (genesis) => findSubject(node, options, genesis))
}

async function findSubject(
  node: string | undefined,
  options: Options['node']['revoke'],
  genesis: Genesis,
): Promise<Revocation['subject']> {
  const { joinToken: token, certificate, cluster, authorityUrl } = options
  if ((node === undefined) === (token === undefined)) {
    throw new BatonError('BAD_REQUEST', 'name either a node, or a join token with --join-token')
  }
  if (token !== undefined) return { kind: 'token', token }
  const name = node as NodeId
  const key = certificate === undefined ? options.key : keyIn(certificate, name, cluster)
  if (options.key !== undefined && options.key !== key) {
    throw new BatonError('BAD_REQUEST', `--key is not the key ${key} of --certificate ${certificate}`, {
      remedy: 'give one of them, and revoke each key by a command of its own',
    })
  }
  if (key !== undefined) return { kind: 'node', node: name, key: key as PublicKey }
  if (authorityUrl === undefined) {
    throw new BatonError(
      'BAD_REQUEST',
      'without --authority-url, give the public key of the node with --key, or its certificate with --certificate: `baton node list` shows the key',
    )
  }
  const { nodes, neverStarted } = await registryReader(authorityUrl, genesis, options).allNodes(cluster as ClusterId)
  const listed = [...nodes, ...neverStarted].find((each) => each.node === name)
  if (listed !== undefined) return { kind: 'node', node: name, key: listed.key }
  throw new BatonError('UNKNOWN_NODE', `cluster ${cluster} has no node ${name}`, {
    remedy:
      'see `baton node list`. If the owner has certified the node and it has never started, give its certificate with --certificate, or its public key with --key',
  })
}

/** @throws BatonError CONFIG_UNREADABLE, BAD_REQUEST when the certificate is that of another node */
function keyIn(file: string, node: NodeId, cluster: string): PublicKey {
  const [statement = ''] = readStatements('--certificate', file)
  const read = peekCertificate(statement)
  if (!read.ok)
    throw new BatonError('BAD_REQUEST', `--certificate ${file} is not the certificate of a node: ${read.why}`)
  const { value: found } = read
  if (found.node === node && found.cluster === cluster) return found.key
  throw new BatonError(
    'BAD_REQUEST',
    `--certificate ${file} is that of ${found.node} of ${found.cluster}, not of ${node} of ${cluster}`,
  )
}
