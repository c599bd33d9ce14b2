/**
 * A verification is a generator. It yields each check that takes time, and the driver resumes it with the answer. The node may take steps in between,
 * so a verification reads the state anew where that matters.
 */
import type { Credential, Hash, Jws, NetworkId, PublicKey, Token, UnixMs } from '../../../base/ids.ts'
import { type Result, success } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { GenesisCluster } from '../../../formats/genesis/genesis.ts'
import type { StatementPayloads } from '../../../formats/statements/types.ts'
import type { Proposal, Vote } from '../../../formats/votes/messages.ts'
import type { ChainState } from '../../chain/chain.ts'
import type { Block, SignedTransaction } from '../../chain/types.ts'
import type { BlockFacts } from '../facts.ts'
import type { VerifiedGrant } from '../io.ts'
import type { NodeState } from '../state.ts'

export type Check =
  | { readonly kind: 'credential'; readonly credential: Credential }
  | StatementCheck
  /** All signatures of each transaction. */
  | { readonly kind: 'transactions'; readonly transactions: readonly SignedTransaction[] }
  /** The driver runs `verifyProposedBlock`, once for all masters that send the block. */
  | { readonly kind: 'proposedBlock'; readonly block: Block; readonly chain: ChainState }

/** One of `keys` must have signed the statement. */
export interface StatementCheck {
  readonly kind: 'statement'
  readonly type: 'resignation' | 'reshape' | 'syncSet'
  readonly statement: Jws
  readonly keys: readonly PublicKey[]
}

export interface Answers {
  readonly credential: Result<VerifiedGrant>
  readonly statement: Result<StatementPayloads[StatementCheck['type']]>
  readonly transactions: readonly boolean[]
  readonly proposedBlock: Result<BlockFacts>
}
export type Answer = Answers[Check['kind']]

export type Verification<Outcome, Asked extends Check = Check> = Generator<Asked, Outcome, Answer>

/** The keys and clusters that count now. */
export interface NetworkKeys {
  readonly network: NetworkId
  readonly authorityKeys: readonly PublicKey[]
  readonly clusters: readonly GenesisCluster[]
}

/** What the verification of a block learns without waiting. */
export interface BlockContext {
  readonly state: () => NodeState
  readonly hash: HashFunction
  readonly isVoteSigned: (vote: Vote, key: PublicKey) => boolean
  /** A transaction whose signatures this node has verified. */
  readonly verifiedTransaction: (id: Hash) => SignedTransaction | undefined
  /** Called before the signatures of a proposed block are verified. */
  readonly onProposed?: (transactions: readonly SignedTransaction[]) => void
}

/** What the verification of any message learns without waiting. */
export interface MessageContext extends BlockContext {
  readonly genesis: NetworkKeys
  readonly isProposalSigned: (proposal: Proposal, key: PublicKey) => boolean
  /** The token that a statement of the sync set names, not verified. Null if the statement cannot be read. */
  readonly peekSyncSet: (statement: Jws) => Token | null
  readonly wallNow: () => UnixMs
}

export function* ask<Asked extends Check>(check: Asked): Verification<Answers[Asked['kind']], Asked> {
  return (yield check) as Answers[Asked['kind']]
}

export function* askStatement<Type extends StatementCheck['type']>(
  type: Type,
  statement: Jws,
  keys: readonly PublicKey[],
): Verification<Result<StatementPayloads[Type]>, StatementCheck> {
  return (yield { kind: 'statement', type, statement, keys }) as Result<StatementPayloads[Type]>
}

/** Ends at the first credential that is wrong. */
export function* verifyGrants(credentials: readonly Credential[]): Verification<Result<readonly VerifiedGrant[]>> {
  const grants: VerifiedGrant[] = []
  for (const credential of credentials) {
    const grant = yield* ask({ kind: 'credential', credential })
    if (!grant.ok) return grant
    grants.push(grant.value)
  }
  return success(grants)
}

/** Verifies all credentials, whether or not some are wrong. */
export function* sortCredentials(
  credentials: readonly Credential[],
): Verification<{ readonly grants: readonly VerifiedGrant[]; readonly wrong: readonly Credential[] }> {
  const grants: VerifiedGrant[] = []
  const wrong: Credential[] = []
  for (const credential of credentials) {
    const grant = yield* ask({ kind: 'credential', credential })
    if (grant.ok) grants.push(grant.value)
    else wrong.push(credential)
  }
  return { grants, wrong }
}
