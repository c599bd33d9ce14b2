/** `baton owner rotate-key` (ID1): the owner of a cluster replaces its key. Both keys are valid until the window ends. */

import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Height, Jws, NodeId } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { OwnerRotation } from '@baton/shared/formats/statements/types'
import { type SignBytes, signStatementWith } from '@baton/shared/trust/statements'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { signingKeyOf } from '../../setup/identity/key-options.ts'
import { askNotices, noticesIn } from '../../setup/identity/known-notices.ts'
import { minterLine, type Validity } from '../../setup/identity/minter-transaction.ts'
import { alreadyRecorded, isSaidBy, newRotation, signedAnew } from '../../setup/identity/owner-rotation.ts'
import { countingOwnerKeys, ownerSigner } from '../../setup/identity/owner-signer.ts'
import { keepRecorded } from '../../setup/identity/recorded-rotations.ts'
import { type SigningKey, signWith } from '../../setup/identity/signing-key.ts'
import { printTime } from '../duration.ts'
import { loadGenesis } from '../genesis-option.ts'
import { genesisOption } from '../next-step.ts'
import type { Options } from './commands.ts'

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
  const { authorityUrl, out, minterOut, window } = options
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
  const nodes = client === null ? [] : await nodesOf(client, cluster)
  const finished = client === null ? null : alreadyRecorded(trust, cluster, next.publicKey, statements)
  const rotation = finished ?? (await newRotation(trust, { cluster, window }, next.publicKey, oldSign))
  const plan: Plan = { rotation, recorded: finished !== null, again, nodes }
  const minter =
    minterOut === undefined
      ? null
      : await minterFile(minterOut, rotation, oldSign, validityOf(genesis, options.minterUntil))
  if (options.dryRun === true) return tell(options, plan, 'dry run: nothing was sent and nothing was written')
  const signed =
    finished === null ? [await signStatementWith('ownerRotation', rotation, oldSign, trust.members.genesis)] : []
  for (const statement of again) signed.push(await signedAnew(statement, newSign))
  if (client === null) {
    if (minter !== null) keepMinter(minter)
    const file = resolve(out)
    writeNewFile(file, `${signed.join('\n')}\n`)
    return tell(options, plan, `signed; ${file} written, nothing sent`)
  }
  for (const statement of signed) await client.notice(statement)
  const file = await keepRecorded(out, genesis, client, cluster)
  if (minter !== null) keepMinter(minter)
  tell(options, plan, `recorded; ${file} written`)
}

async function nodesOf(client: IdentityClient, cluster: ClusterId): Promise<readonly NodeId[]> {
  const { nodes, neverStarted } = await client.allNodes(cluster)
  return [...nodes, ...neverStarted].filter(({ revoked }) => !revoked).map(({ node }) => node)
}

interface MinterFile {
  readonly file: string
  readonly line: string
  readonly isThere: boolean
}

/** Prepares the file without writing it, so that a conflict is found before anything is sent. @throws BatonError BAD_REQUEST, IDENTITY_INVALID */
async function minterFile(
  path: string,
  rotation: OwnerRotation,
  sign: SignBytes,
  validity: Validity | null,
): Promise<MinterFile> {
  const [file, line] = [resolve(path), await minterLine(rotation, sign, validity)]
  const isThere = existsSync(file)
  if (isThere && readFileSync(file, 'utf8') !== line) {
    throw new BatonError('BAD_REQUEST', `--minter-out ${file} exists and contains a different transaction`, {
      remedy: 'name a file that does not exist',
    })
  }
  return { file, line, isThere }
}

function validityOf(genesis: Genesis, until: number | undefined): Validity | null {
  return until === undefined ? null : { genesis: genesisHash(sha256, genesis), until: until as Height }
}

function keepMinter({ file, line, isThere }: MinterFile): void {
  if (!isThere) writeNewFile(file, line)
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
  const { out, minterOut, dryRun = false, authorityUrl } = options
  printTime('--window', 'the old key is valid until', rotation.until, options)
  if (options.json) {
    printJson({
      ...rotation,
      out: resolve(out),
      minterOut: minterOut === undefined ? null : resolve(minterOut),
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
  const { authorityUrl, minterOut, newOwnerKey } = options
  const out = shellWord(options.out)
  const newKey = newOwnerKey === undefined ? '--signer-command NEW-COMMAND' : `--owner-key ${shellWord(newOwnerKey)}`
  const changes = authorityUrl === undefined ? 'CHANGES' : out
  const send = `  on a machine with a network: baton node send ${out} ${genesisOption(options)} --authority-url URL --out CHANGES; the window has already started`
  const certify = `baton node certify ${genesisOption(options)} ${newKey} --owner-changes ${changes} --certificate FILE --out NEXT`
  return [
    `Next, before ${end}:`,
    ...(authorityUrl === undefined ? [send] : []),
    `  for each of ${nodes.join(', ') || 'its nodes'}: ${certify}, then baton key install on its host`,
    `  create new operator tokens and join tokens with: ${newKey} --owner-changes ${changes}`,
    minterOut === undefined
      ? '  built-in ledger: the old key remains the minter, and only it signs changes of the members; to change that, repeat this command with --minter-out FILE'
      : `  built-in ledger: baton submit ${shellWord(minterOut)} --url NODE makes the new key the minter in place of the old one`,
    `  keep ${changes} with genesis.json; destroy the old key after ${end}`,
  ]
}
