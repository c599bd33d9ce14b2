/** `baton owner rotate-key` (ID1): the owner of a cluster replaces its key. Both keys are valid until the window ends. */

import { resolve } from 'node:path'
import { toBase64Url, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Height, Jws, NodeId } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { OwnerRotation } from '@baton/shared/formats/statements/types'
import { type SignBytes, signStatementWith } from '@baton/shared/trust/statements'
import type { BatonClient } from '../../client/baton-client.ts'
import { transactionFor } from '../../client/chain-facts.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { signAccessToken } from '../../setup/identity/access-token.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { signingKeyOf } from '../../setup/identity/key-options.ts'
import { askNotices, noticesIn } from '../../setup/identity/known-notices.ts'
import { minterTransaction, type Validity } from '../../setup/identity/minter-transaction.ts'
import { alreadyRecorded, isSaidBy, newRotation, signedAnew } from '../../setup/identity/owner-rotation.ts'
import { countingOwnerKeys, ownerSigner } from '../../setup/identity/owner-signer.ts'
import { keepRecorded } from '../../setup/identity/recorded-rotations.ts'
import { type SigningKey, signWith } from '../../setup/identity/signing-key.ts'
import { printTime } from '../duration.ts'
import { loadGenesis } from '../genesis-option.ts'
import { genesisOption } from '../next-step.ts'
import type { Options } from './commands.ts'
import { ownerOf } from './own-cluster.ts'
import { rotateOnLedger, TRANSACTION_MARK } from './rotate-on-ledger.ts'

type RotateOptions = Options['owner']['rotateKey']

interface Plan {
  readonly rotation: OwnerRotation
  /** An earlier, interrupted run has already recorded the rotation. */
  readonly recorded: boolean
  /** Earlier notices of this owner, to be signed again with the new key. */
  readonly again: readonly Jws[]
  readonly nodes: readonly NodeId[]
}

/**
 * Without `authorityUrl`, everything is signed and written to `out`, for `baton node send`: the owner keys can stay on an offline machine.
 * @throws BatonError BAD_REQUEST, IDENTITY_INVALID, PASSPHRASE_WRONG, SIGNER_FAILED, STATEMENT_INVALID, CONFIG_INVALID, UNREACHABLE, STORAGE_FAILED
 */
export async function ownerRotateKey(options: RotateOptions): Promise<void> {
  const { authorityUrl, out, window } = options
  const genesis = loadGenesis(options.genesis)
  const cluster = options.cluster as ClusterId
  const client = authorityUrl === undefined ? null : new IdentityClient(authorityUrl, genesis.network)
  const { trust, statements } = await (client === null
    ? noticesIn(genesis, options.ownerChanges)
    : askNotices(client, genesis))
  countingOwnerKeys(trust, cluster)
  const [oldSign, next] = [await ownerSigner(options), await openNewKey(options)]
  const newSign: SignBytes = (message) => signWith(next, message)
  const again = statements.filter((statement) => isSaidBy(cluster, statement))
  const finished = client === null ? null : alreadyRecorded(trust, cluster, next.publicKey, statements)
  const rotation = finished ?? (await newRotation(trust, { cluster, window }, next.publicKey, oldSign))
  // The old key may have ended since an earlier run.
  const asOwner = (audience: 'api' | 'registry') =>
    signAccessToken(genesis, { cluster, name: 'owner', audience }, finished === null ? oldSign : newSign)
  const reader = { sign: () => asOwner('registry') }
  const nodes =
    authorityUrl === undefined ? [] : await nodesOf(new IdentityClient(authorityUrl, genesis.network, reader), cluster)
  const plan: Plan = { rotation, recorded: finished !== null, again, nodes }
  const offline =
    client === null ? await minterTransaction(rotation, oldSign, validityOf(genesis, options.minterUntil)) : null
  if (options.dryRun === true) return tell(options, plan, 'dry run: nothing was sent and nothing was written')
  const signed =
    finished === null ? [await signStatementWith('ownerRotation', rotation, oldSign, trust.members.genesis)] : []
  for (const statement of again) signed.push(await signedAnew(statement, newSign))
  if (client === null) {
    const file = resolve(out)
    writeNewFile(file, `${[...signed, TRANSACTION_MARK + toBase64Url(offline!)].join('\n')}\n`)
    return tell(options, plan, `signed; ${file} written, nothing sent`)
  }
  const transaction = async (nodes: BatonClient) => {
    // After rotations that left the ledger out, the key that acts there is an earlier one.
    const { key: from } = await ownerOf(trust, oldSign)
    const facts = await nodes.chainFacts()
    const validity =
      facts.rules === 1
        ? null
        : (transactionFor(facts, from, [{ kind: 'replace-minter', to: rotation.to }]) as Validity)
    return minterTransaction(
      { ...rotation, from },
      oldSign,
      validity && { genesis: validity.genesis, until: validity.until },
    )
  }
  const wanted = { genesis, trust, rotation, transaction, apiToken: await asOwner('api') }
  const missing = await rotateOnLedger(wanted, { authorityUrl: authorityUrl!, url: options.url })
  for (const statement of signed) await client.notice(statement)
  const file = await keepRecorded(out, genesis, client, cluster)
  if (missing !== null) throw missing
  tell(options, plan, `recorded, and the old key has no rights on the ledger; ${file} written`)
}

async function nodesOf(client: IdentityClient, cluster: ClusterId): Promise<readonly NodeId[]> {
  const { nodes, neverStarted } = await client.allNodes(cluster)
  return [...nodes, ...neverStarted].filter(({ revoked }) => !revoked).map(({ node }) => node)
}

/** An offline machine does not know the height of the chain. @throws BatonError BAD_REQUEST */
function validityOf(genesis: Genesis, until: number | undefined): Validity | null {
  if (until !== undefined) return { genesis: genesisHash(sha256, genesis), until: until as Height }
  if (genesis.settings?.['format-1'] !== 0) return null
  throw new BatonError('BAD_REQUEST', 'the ledger takes the new key only with a last height: nothing was signed', {
    remedy:
      'give --minter-until: the height that `baton status` shows, plus 90000. With --authority-url, the command finds it',
  })
}

/** The key signs once for a trial: a rotation to a key that cannot sign would lock the owner out for good. */
async function openNewKey({ newOwnerKey, newSignerCommand, newPublicKey }: RotateOptions): Promise<SigningKey> {
  const key = await signingKeyOf(
    { key: newOwnerKey, signerCommand: newSignerCommand, publicKey: newPublicKey },
    { key: '--new-owner-key', signerCommand: '--new-signer-command', publicKey: '--new-public-key' },
  )
  await signWith(key, toUtf8('Baton: a trial of the next owner key'))
  return key
}

function tell(options: RotateOptions, plan: Plan, outcome: string): void {
  const { rotation, recorded, again, nodes } = plan
  const { out, dryRun = false, authorityUrl } = options
  printTime('--window', 'the old key is valid until', rotation.until, options)
  if (options.json) {
    printJson({
      ...rotation,
      out: resolve(out),
      dryRun,
      offline: authorityUrl === undefined,
      recordedBefore: recorded,
      signedAnew: again.length,
      nodes,
    })
    return
  }
  const { cluster, from, to, until } = rotation
  const end = isoDate(until)
  print(`owner key of ${cluster}: ${to} replaces ${from}; both are valid until ${end} (${outcome})`)
  print(`${again.length} earlier notice(s) of this owner are signed again with the new key.`)
  for (const line of nextSteps(options, nodes, end)) print(line)
}

/** @param end of the window, as text */
function nextSteps(options: RotateOptions, nodes: readonly NodeId[], end: string) {
  const { authorityUrl, newOwnerKey } = options
  const out = shellWord(options.out)
  const newKey = newOwnerKey === undefined ? '--signer-command NEW-COMMAND' : `--owner-key ${shellWord(newOwnerKey)}`
  const changes = authorityUrl === undefined ? 'CHANGES' : out
  const send = `  on a machine with a network: baton node send ${out} ${genesisOption(options)} --authority-url URL --out CHANGES; the window has already started`
  const certify = `baton node certify ${genesisOption(options)} ${newKey} --owner-changes ${changes} --certificate FILE --out NEXT`
  return [
    `Next, before ${end}:`,
    ...(authorityUrl === undefined ? [send] : []),
    `  create new tokens and contexts for operators and programs, with: ${newKey} --owner-changes ${changes}`,
    `  then for each of ${nodes.join(', ') || 'its nodes'}: ${certify}, then baton key install on its host`,
    `  keep ${changes} with genesis.json; destroy the old key after ${end}${authorityUrl === undefined ? ', if `baton node send` has succeeded' : ''}`,
  ]
}
