/** ID10: two networks can have one name and the same keys, as after a rehearsal. So the header of a statement names the hash of genesis. */
import { sha256 } from '../base/crypto/hash-node.ts'
import type { Hash, NetworkId, PublicKey } from '../base/ids.ts'
import { failure } from '../base/result.ts'
import type { Genesis } from '../formats/genesis/genesis.ts'
import { membersOfGenesis } from '../formats/genesis/schema.ts'
import type { MemberList } from '../formats/members/member-list.ts'
import type { StatementKind } from '../formats/statements/types.ts'
import { genesisIn, verifySigned } from './statements.ts'

/** A `Trust`: it has the list of members, or it is the genesis document itself. */
export interface KnownGenesis {
  readonly network: NetworkId
  readonly members?: MemberList
}

const ofDocument = new WeakMap<KnownGenesis, MemberList>()

function membersOf(known: KnownGenesis): MemberList {
  const members = known.members ?? ofDocument.get(known) ?? membersOfGenesis(sha256, known as Genesis)
  if (known.members === undefined) ofDocument.set(known, members)
  return members
}

/** What a node or the authority names in a statement. Null under earlier ledger rules: arbiter nodes must all sign the same bytes as before. */
export function boundTo(known: KnownGenesis): Hash | null {
  return membersOf(known).boundTo
}

/** Why a statement is not for this genesis, or null. Verifies no signature. */
export function whyForeign(known: KnownGenesis, kind: StatementKind, jws: string): string | null {
  const [named, { genesis, boundTo, network }] = [genesisIn(jws), membersOf(known)]
  if (named === genesis) return null
  if (named !== null)
    return `the ${kind} is for another network than ${network}, such as a rehearsal: it names another genesis`
  // The first certificates are signed before there is a genesis.
  if (boundTo === null || kind === 'certificate') return null
  return `the ${kind} names no genesis, so it may be for another network than ${network}: sign it with Baton 0.4.0 or later`
}

/** `verifySigned` for a statement that must be for this genesis. */
export async function verifyBound<Kind extends StatementKind>(
  known: KnownGenesis,
  kind: Kind,
  jws: string,
  keys: readonly PublicKey[],
): ReturnType<typeof verifySigned<Kind>> {
  const verified = await verifySigned(kind, jws, keys)
  const foreign = verified.ok ? whyForeign(known, kind, jws) : null
  return foreign === null ? verified : failure('STATEMENT_INVALID', foreign)
}
