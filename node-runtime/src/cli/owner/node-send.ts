/** `baton node send`: sends notices that an owner has signed on an offline machine to the control plane (ID1, ID8). */

import { fromBase64Url } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import type { Result } from '@baton/shared/base/result'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { type OwnerRotation, STATEMENT_TYPES } from '@baton/shared/formats/statements/types'
import { withArbiterKeys } from '@baton/shared/trust/arbiter-keys'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { type Notice, verifyNotice } from '@baton/shared/trust/notices'
import { withOwnerKeys } from '@baton/shared/trust/owner-keys'
import { peekStatement, typeOf, verifyStatement } from '@baton/shared/trust/statements'
import { print, printJson } from '../../platform/program/command-io.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { askNotices } from '../../setup/identity/known-notices.ts'
import { keepRecorded } from '../../setup/identity/recorded-rotations.ts'
import { readStatements } from '../../setup/identity/statements-file.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'
import { type Ending, mayEnd } from './notices/final.ts'
import { nodesAt } from './notices/owner-notice.ts'
import { whatEnds } from './notices/what-ends.ts'
import { rotateOnLedger, TRANSACTION_MARK } from './rotate-on-ledger.ts'

/**
 * Sends one statement per line, in order: a new owner key comes before the statements that it signs. Repeats are idempotent.
 * @throws BatonError CONFIG_UNREADABLE, BAD_REQUEST, STATEMENT_INVALID, UNREACHABLE, STORAGE_FAILED
 */
export async function noticeSend(file: string, options: Options['node']['send']): Promise<void> {
  const lines = linesOf(file)
  const marked = lines.find((line) => line.startsWith(TRANSACTION_MARK))
  const statements = lines.filter((line) => line !== marked)
  const { out, json } = options
  const rotation = statements.find(isRotation)
  if (rotation !== undefined && out === undefined) {
    throw new BatonError('BAD_REQUEST', `${file} replaces an owner key: give --out FILE for the recorded change`, {
      remedy: 'commands that sign with the new key need that file as --owner-changes',
    })
  }
  const genesis = loadGenesis(options.genesis)
  const client = new IdentityClient(options.authorityUrl, genesis.network)
  if (!(await mayEnd(options, () => endings(client, genesis, file, statements, options)))) return
  const missing = rotation === undefined ? null : await onLedger(rotation)
  for (const statement of statements) {
    // The key that signed this line may have been introduced by the previous line.
    const { trust } = await askNotices(client, genesis)
    const { kind, payload } = await verifiedIn(file, trust, statement)
    const added = await client.notice(statement)
    if (json) printJson({ kind, ...payload, added })
    else print(`${kind} of the owner of ${payload.cluster} ${added ? 'sent' : 'was already known'}`)
  }
  if (rotation === undefined || out === undefined) return
  const read = peekStatement('ownerRotation', rotation)
  if (!read.ok) throw new BatonError(read.code, read.why)
  const recorded = await keepRecorded(out, genesis, client, read.payload.cluster)
  if (!json) print(`${recorded} written: pass it as --owner-changes to commands that sign with the new key`)
  if (missing !== null) throw missing

  /** This comes first, because the tokens of the context may end with the old key. */
  async function onLedger(statement: Jws): Promise<BatonError | null> {
    const { trust } = await askNotices(client, genesis)
    const { payload } = await verifiedIn(file, trust, statement)
    const transaction = async () => (marked === undefined ? null : fromBase64Url(marked.slice(TRANSACTION_MARK.length)))
    return rotateOnLedger({ genesis, trust, rotation: payload as OwnerRotation, transaction }, options)
  }
}

/** What all lines together end. Sends nothing. */
async function endings(
  client: IdentityClient,
  genesis: Genesis,
  file: string,
  statements: readonly Jws[],
  options: Options['node']['send'],
): Promise<Ending> {
  const known = await askNotices(client, genesis)
  const ends: string[] = []
  const clusters: string[] = []
  let trust: Trust = known.trust
  for (const statement of statements) {
    const final = await verifiedIn(file, trust, statement)
    // The next line may be signed by a key that this one introduces.
    if (final.kind === 'ownerRotation') trust = withOwnerKeys(trust, [final.payload])
    if (final.kind === 'memberKey') trust = withArbiterKeys(trust, [final.payload])
    const { cluster } = final.payload
    clusters.push(cluster)
    if (known.statements.includes(statement)) ends.push(`already sent: ${final.kind} of the owner of ${cluster}`)
    else ends.push(...whatEnds(final, await nodesAt(options, genesis, cluster)))
  }
  return { cluster: clusters[0]!, ends }
}

async function verifiedIn(file: string, trust: Trust, statement: Jws): Promise<Notice> {
  const said = await verified(trust, statement)
  if (said.ok) return said.value
  throw new BatonError(said.code, `${file} contains a line that is not a valid notice of an owner: ${said.why}`)
}

function linesOf(file: string): readonly Jws[] {
  const lines = readStatements('the file', file)
  if (lines.length > 0) return lines
  throw new BatonError('STATEMENT_INVALID', `${file} is empty: it contains no notice of an owner`, {
    why: 'the file has no line',
    remedy: 'name the file that the owner has written with --out',
  })
}

function isRotation(statement: Jws): boolean {
  return typeOf(statement) === STATEMENT_TYPES.ownerRotation
}

/** For a rotation, only the signature is checked here. The control plane checks the order: it may already have recorded this one. */
async function verified(trust: Trust, statement: Jws): Promise<Result<Notice>> {
  if (!isRotation(statement)) return verifyNotice(trust, statement)
  const read = peekStatement('ownerRotation', statement)
  if (!read.ok) return read
  const payload: OwnerRotation = read.payload
  const signed = await verifyStatement('ownerRotation', statement, [payload.from])
  return signed.ok ? { ok: true, value: { kind: 'ownerRotation', payload } } : signed
}
