/** What an owner's key implies: its cluster, and the right to read the registry (ID11). */

import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { verifyEd25519 } from '@baton/shared/base/crypto/ed25519'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { Trust } from '@baton/shared/trust/authority-keys'
import type { SignBytes } from '@baton/shared/trust/statements'
import { apiCredentials, arbiterTrust } from '../../client/api-credentials.ts'
import { commandContext, isOwnArbiter } from '../../client/command-context.ts'
import { authorityUrlOf } from '../../platform/http/authority-url.ts'
import { refusePlainToken } from '../../platform/http/plain-http.ts'
import { signAccessToken } from '../../setup/identity/access-token.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { ownersOf } from '../../setup/identity/known-notices.ts'
import { type OwnerKeyOptions, ownerSigner } from '../../setup/identity/owner-signer.ts'
import { loadGenesis } from '../genesis-option.ts'
import { operatorTokens } from '../operator-connection.ts'

/** Undefined without a key. @throws BatonError IDENTITY_INVALID, and as `ownerSigner` does */
export async function ownCluster(options: OwnerKeyOptions & { readonly genesis: string }): Promise<string | undefined> {
  if (!hasKey(options)) return undefined
  const trust = await ownersOf(loadGenesis(options.genesis), options.ownerChanges)
  return (await ownerOf(trust, await ownerSigner(options))).cluster
}

/** A key in an HSM does not say which one it is, so it signs once for a trial. @throws BatonError IDENTITY_INVALID */
export async function ownerOf({ clusters }: Pick<Trust, 'clusters'>, sign: SignBytes) {
  const trial = toUtf8('Baton: a trial of an owner key')
  const signature = await sign(trial)
  for (const { cluster, ownerKeys } of clusters)
    for (const key of ownerKeys) if (await verifyEd25519(key, trial, signature)) return { cluster, key }
  throw new BatonError('IDENTITY_INVALID', 'the key that signed is not an owner key of this network', {
    remedy: 'if the owner key was replaced since genesis, or its member has joined since, also give --owner-changes',
  })
}

export interface ReaderOptions extends OwnerKeyOptions {
  readonly cluster?: string | undefined
  readonly token?: string | undefined
}

/** A client that may list nodes: with the owner's key if the command has it, or else with a token that it knows. */
export function registryReader(named: string, genesis: Genesis, options: ReaderOptions): IdentityClient {
  const url = authorityUrlOf(named)
  // The other credentials are for nodes, so a wrong one must not fail a request to the control plane.
  const trust = arbiterTrust(
    url,
    apiCredentials({ ...process.env, BATON_API_TOKEN_FILE: '', BATON_API_CERTIFICATE: '', BATON_API_KEY: '' }),
  )
  const { cluster } = options
  if (hasKey(options) && cluster !== undefined) {
    const sign = async () =>
      signAccessToken(genesis, { cluster, name: 'owner', audience: 'registry' }, await ownerSigner(options))
    return new IdentityClient(url, genesis.network, { ...trust, sign })
  }
  const sign = async () => {
    const held = operatorTokens(options.token === undefined ? undefined : [options.token]).find(
      ({ operator }) => operator.role === 'viewer' || options.token !== undefined || !isOwnArbiter(operator.cluster),
    )
    const token = held?.text ?? commandContext().clusters.find((one) => one.registryToken)?.registryToken
    if (token !== undefined) refusePlainToken(url)
    else {
      throw new BatonError('UNAUTHENTICATED', 'the control plane lists the nodes only for members', {
        why: 'the command has no token',
        remedy:
          "set BATON_CONTEXT or BATON_OPERATOR_TOKEN_FILE to a file of `baton operator create`, or run this in a node's folder",
      })
    }
    return token as Jws
  }
  return new IdentityClient(url, genesis.network, { ...trust, sign })
}

function hasKey({ ownerKey, signerCommand }: OwnerKeyOptions): boolean {
  return (ownerKey ?? signerCommand) !== undefined
}
