/** Signs statements of an owner (ID1), with a key from a file or with a command, and checks them against genesis. */

import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Jws, PublicKey } from '@baton/shared/base/ids'
import { explainIssues } from '@baton/shared/base/json-text'
import { whyFormer } from '@baton/shared/core/membership/standing'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import { STATEMENT_SCHEMAS } from '@baton/shared/formats/statements/schemas'
import type { StatementKind, StatementPayloads } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { endOfOwnerKey } from '@baton/shared/trust/owner-keys'
import { type SignBytes, signStatementWith, verifyStatement } from '@baton/shared/trust/statements'
import { readSecret } from './key-file.ts'
import { ownersOf } from './known-notices.ts'
import { openOwnerKey } from './owner-key-file.ts'
import { readPassphrase } from './passphrase.ts'
import { signerCommand } from './signer-command.ts'

export interface OwnerKeyOptions {
  readonly ownerKey?: string
  readonly signerCommand?: string
  /** File with the rotations of owner keys since genesis. */
  readonly ownerChanges?: string
}

/** By the options of a command, so that it asks for the passphrase once. */
const opened = new WeakMap<OwnerKeyOptions, KeyPair>()

/** @throws BatonError BAD_REQUEST unless exactly one of `ownerKey` and `signerCommand` is given; PASSPHRASE_WRONG, IDENTITY_INVALID, SIGNER_FAILED */
export async function ownerSigner(options: OwnerKeyOptions): Promise<SignBytes> {
  const { ownerKey, signerCommand: command } = options
  if (ownerKey !== undefined && command === undefined) {
    const pair = opened.get(options) ?? (await openKeyFile(ownerKey))
    opened.set(options, pair)
    return (message) => signEd25519(pair.privateKey, message)
  }
  if (command !== undefined && ownerKey === undefined) return signerCommand(command)
  throw new BatonError('BAD_REQUEST', 'an owner must sign: give either --owner-key or --signer-command')
}

/** Any key file, also an encrypted one. @throws BatonError PASSPHRASE_WRONG, IDENTITY_INVALID */
export function openKeyFile(file: string): Promise<KeyPair> {
  return openOwnerKey(file, readSecret(file), () => readPassphrase(`Passphrase of ${file}: `))
}

type OwnerKind = Extract<
  StatementKind,
  | 'certificate'
  | 'joinToken'
  | 'operatorToken'
  | 'accessToken'
  | 'revocation'
  | 'authorityKeys'
  | 'memberKey'
  | 'policy'
>

/**
 * @param ownerChanges file with the rotations of owner keys since genesis, if there were any
 * @throws BatonError IDENTITY_INVALID when the key that signed is not an owner key of the cluster, BAD_REQUEST for an unknown cluster or a wrong field
 */
export async function signAsOwner<Kind extends OwnerKind>(
  genesis: Genesis,
  kind: Kind,
  payload: StatementPayloads[Kind] & { readonly cluster: ClusterId },
  sign: SignBytes,
  ownerChanges?: string,
): Promise<Jws> {
  const trust = await ownersOf(genesis, ownerChanges)
  const keys = countingOwnerKeys(trust, payload.cluster)
  // The payload has the user's input.
  const { error } = STATEMENT_SCHEMAS[kind].safeParse(payload)
  if (error !== undefined) throw new BatonError('BAD_REQUEST', `nothing was signed: ${explainIssues(error)}`)
  const jws = await signStatementWith(kind, payload, sign, trust.members.genesis)
  if ((await verifyStatement(kind, jws, keys)).ok) return jws
  throw new BatonError('IDENTITY_INVALID', `the key that signed is not an owner key of cluster ${payload.cluster}`, {
    remedy: `sign with the private key of ${keys.join(', ')}. If the owner key was replaced since genesis, also give --owner-changes`,
  })
}

/** The owner keys whose statements are accepted now. @throws BatonError BAD_REQUEST when genesis has no such cluster */
export function countingOwnerKeys(trust: Trust, cluster: ClusterId): readonly PublicKey[] {
  const owned = clusterOf(trust, cluster)
  if (owned === null) {
    const known = trust.clusters.map((each) => each.cluster).join(', ')
    throw new BatonError('BAD_REQUEST', `genesis has no cluster ${cluster}, only ${known}`, {
      remedy:
        'check the name. For a member that has joined since, give --owner-changes with the file of `baton owner changes`',
    })
  }
  const former = whyFormer(trust, cluster)
  if (former !== null) throw new BatonError('FORMER_MEMBER', former)
  return owned.ownerKeys.filter((key) => (endOfOwnerKey(trust, cluster, key) ?? Number.POSITIVE_INFINITY) > Date.now())
}
