/**
 * The signed statements of Baton: compact JWS (Ed25519) with these payloads. `typ` in the protected header names the
 * kind, so that a statement cannot be accepted as one of another kind.
 */

import type {
  ClusterId,
  Credential,
  Epoch,
  Generation,
  Hash,
  Jws,
  LogIndex,
  NetworkId,
  NodeId,
  PublicKey,
  SiteId,
  Token,
  UnixMs,
  Version,
} from '../../base/ids.ts'
import type { Comparison } from '../fitness.ts'
import type { NumberedPolicy } from '../genesis/cluster-policy.ts'
import type { ClusterPolicy } from '../genesis/genesis.ts'
import type { Offer, RegistryRecord } from '../registry-memory.ts'
import type { LastClean } from '../registry-view.ts'
import type { Reach } from './reach.ts'
import type { SessionProof } from './session-proof.ts'

export type { SessionProof }

export const STATEMENT_TYPES = {
  grant: 'baton-grant+jws',
  reshape: 'baton-reshape+jws',
  syncSet: 'baton-sync-set+jws',
  offer: 'baton-offer+jws',
  record: 'baton-record+jws',
  eventHead: 'baton-event-head+jws',
  certificate: 'baton-certificate+jws',
  claim: 'baton-claim+jws',
  resignation: 'baton-resignation+jws',
  session: 'baton-session+jws',
  resultReport: 'baton-results+jws',
  findings: 'baton-findings+jws',
  masterTable: 'baton-masters+jws',
  joinToken: 'baton-join+jws',
  order: 'baton-order+jws',
  operatorToken: 'baton-operator+jws',
  accessToken: 'baton-access+jws',
  joinRequest: 'baton-join-request+jws',
  renewal: 'baton-renewal+jws',
  renewedCertificate: 'baton-renewed-certificate+jws',
  revocation: 'baton-revocation+jws',
  authorityKeys: 'baton-authority-keys+jws',
  ownerRotation: 'baton-owner-rotation+jws',
  recordedRotation: 'baton-recorded-rotation+jws',
  grantVote: 'baton-grant-vote+jws',
  memberKey: 'baton-member-key+jws',
  policy: 'baton-policy+jws',
  answer: 'baton-answer+jws',
  memberFile: 'baton-member-file+jws',
  address: 'baton-address+jws',
} as const
export type StatementKind = keyof typeof STATEMENT_TYPES

/**
 * Gives the mastership (network, cluster, token) to `node`. Signed by the authority (RG2), or by a majority of the
 * arbiter nodes (`GrantVote`, MJ1).
 */
export interface Grant {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly version: Version
  readonly node: NodeId
  readonly syncSet: readonly NodeId[]
  /** The new master lacks the logged votes of earlier masters (RG6, RC1). */
  readonly recovering: boolean
  /** RC3: the mark of that recovery. Arbiter nodes sign none, because their registry is never restored. */
  readonly lastClean?: LastClean | undefined
  /** The next standby, only announced here (EL7). */
  readonly coming: NodeId | null
  /** Repeats the nonce of the claim: only the process that sent the claim becomes master (EL5). */
  readonly nonce: string
  readonly issuedAt: UnixMs
}

/** RG11: the last event of a page that the authority has given to a node. Its hash covers all earlier events. */
export interface EventHead {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly hash: Hash
}

/** Signed by the cluster's owner key, or by the key of a join token that the owner signed (ID2, ID3). */
export interface NodeCertificate {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly node: NodeId
  readonly key: PublicKey
  readonly site: SiteId
  readonly issuedAt: UnixMs
  readonly expiresAt: UnixMs
  /** The latest date to which node and authority together can extend the certificate. Only an owner sets it. Default: no renewal (ID8). */
  readonly renewUntil?: UnixMs | undefined
  /** The join token under which it was signed. Without it the owner has signed it. */
  readonly token?: Jws | undefined
}

/** Where a node listens for links. Signed by the node of the certificate, so that any peer can pass it on (MB40). */
export interface NodeAddress extends Reach {
  readonly certificate: Jws
  /** Of two statements by one key, the later one counts. */
  readonly issuedAt: UnixMs
}

/** A change of the sync set at the master's token. Signed by the master (RG4, ID4). */
export interface Reshape {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  /** The registry version that the change is based on (compare-and-set). */
  readonly version: Version
  readonly node: NodeId
  readonly syncSet: readonly NodeId[]
}

/** Why a candidate considers the mastership free. */
export type ClaimEvidence =
  /** The link closed and the master's host refused a reconnect: its process is dead (EL1). */
  | { readonly kind: 'refused' }
  /** The master was silent for this long. */
  | { readonly kind: 'silence'; readonly forMs: number }
  /** The master has resigned with this signed statement. */
  | { readonly kind: 'resigned'; readonly resignation: Jws }
  /** The claimant is the registered master, which cannot go on under its token (RG3). */
  | { readonly kind: 'own' }
  /** An order is active against the master, so RG3 does not apply (RG9). */
  | { readonly kind: 'ordered'; readonly order: string }
  /** A planned switchover to the claimant is due, so RG3 does not apply (EL8). */
  | { readonly kind: 'planned'; readonly switchover: string }
  /** RG6: the claimant is outside the sync set. Neither it nor any peer that it reaches has heard a node of the sync set for this long. */
  | { readonly kind: 'lost'; readonly forMs: number }

/** A request for the mastership `(generation, epoch)`. Signed by the candidate, so that any peer can relay it. */
export interface Claim {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly generation: Generation
  /** The requested epoch: the recorded one plus one. */
  readonly epoch: Epoch
  readonly version: Version
  readonly node: NodeId
  readonly nonce: string
  readonly evidence: ClaimEvidence
  readonly durableIndex: LogIndex
  readonly coming: NodeId | null
  /** RG2: the process is not current. */
  readonly restarted?: true | undefined
  /** RG2: a clean grant would drop a node whose log this process has not read, so it asks for a recovering one. */
  readonly recover?: true | undefined
  /** With `restarted`: the cluster signs for a foreign engine, so only an operator lets it recover. */
  readonly signs?: true | undefined
  /** SG9: a signer that needs no operator, because it can fence its earlier masters and its engine's chain goes on. */
  readonly fences?: true | undefined
  /** RG8: the node has lost its master and its arbiter together, so it may have been removed unknowingly. */
  readonly mayBeRemoved?: true | undefined
  /** PO4: the newest policy that the claimant has. Missing: it knows no change. */
  readonly policy?: { readonly sequence: number; readonly durability: ClusterPolicy['durability'] } | undefined
  /** SP2: why the claimant may replace a master that runs. */
  readonly comparison?: Comparison | undefined
  /**
   * SP1: whether the old master stays in the sync set. `yes`: the claimant does not know yet that it can vote. `if-late`: a quorum has just answered it, which
   * says nothing if the claim has long been on its way. Missing: it does not stay.
   */
  readonly keepsMaster?: 'yes' | 'if-late' | undefined
}

/** The registry's decision on a claim or reshape that another node has carried. Signed by the authority (RG12). */
export interface Answer {
  readonly statement: Jws
  /** Chosen by the author of the statement for each attempt. */
  readonly nonce: number
  /** The text of the `reply` frame that a session would have brought. */
  readonly reply: string
}

/** The master gives up its token in favor of `to`. It signs this after its last vote. */
export interface Resignation {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly node: NodeId
  readonly to: NodeId
  /** For people. */
  readonly why?: string | undefined
  /** The master shuts down, or its engine cannot take part (SG4). So the switch is forced (EL8). */
  readonly unable?: true | undefined
}

/** Results of a range of heights, signed by the master (NW4). */
export interface ResultReport {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly node: NodeId
  readonly results: readonly {
    readonly height: number
    /** Null, like the result, when the reporter's chain differs from the network's (GU4). */
    readonly block: Hash | null
    readonly result: Hash | null
  }[]
  /** Ranges of heights, both ends included, that were decided before any vote of that master for them had arrived (NW5). */
  readonly missed?:
    | readonly {
        readonly cluster: ClusterId
        readonly generation: Generation
        readonly epoch: Epoch
        readonly from: number
        readonly to: number
      }[]
    | undefined
  /** Milliseconds since the last vote or proposal of each other cluster; null when there was none (RG6). */
  readonly heard: readonly { readonly cluster: ClusterId; readonly forMs: number | null }[]
}

/** The contents of a signed vote or proposal that two conflicting messages do not share. */
export interface SaidValue {
  readonly generation: Generation
  readonly epoch: Epoch
  readonly block: Hash | null
  /** For a proposal; null for a vote. */
  readonly validRound: number | null
  /** Signature of the vote or proposal, in base64url. */
  readonly signature: string
}

/** Two conflicting signed messages of one cluster. Anyone with its keys can verify them (NW4). */
export interface StatedEquivocation {
  readonly cluster: ClusterId
  readonly height: number
  readonly round: number
  readonly type: 'proposal' | 'prevote' | 'precommit'
  readonly first: SaidValue
  readonly second: SaidValue
}

/** Errors that a master has found in others, signed by it (NW4, NW5). */
export interface Findings {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly node: NodeId
  /** Credentials of the signers in `evidence`. */
  readonly credentials: readonly Credential[]
  readonly evidence: readonly StatedEquivocation[]
  /** Invalid proposals by the master `node` under its token. */
  readonly accusations: readonly {
    readonly cluster: ClusterId
    readonly generation: Generation
    readonly epoch: Epoch
    readonly node: NodeId
    readonly height: number
    readonly round: number
  }[]
}

/** The signed master table (NW2). */
export interface MasterTable {
  readonly network: NetworkId
  readonly version: number
  readonly masters: readonly Credential[]
  /** MB42: how many changes of the members the directory has. Missing: none. */
  readonly changes?: number | undefined
  /** RC5: the last of these changes, and the hash of the directory's continuations. Missing: none. */
  readonly lastChange?: { readonly number: number; readonly hash: Hash; readonly height: number } | undefined
  readonly continued?: Hash | undefined
}

/** A short-lived right to issue certificates for one cluster. Signed by the owner; `key` is the token's own (ID3). */
export interface JoinToken {
  readonly network: NetworkId
  readonly cluster: ClusterId
  /** The authority counts uses by this id. */
  readonly id: string
  readonly key: PublicKey
  readonly uses: number
  readonly issuedAt: UnixMs
  readonly expiresAt: UnixMs
  /** Limits the token to one site or one node. Default: any. */
  readonly site?: SiteId | undefined
  readonly node?: NodeId | undefined
  /** The latest date to which certificates issued with the token can be renewed (ID8). */
  readonly renewUntil?: UnixMs | undefined
}

/** Asks for admission to the cluster. Signed by the joining node, which proves that it has the key (ID3). */
export interface JoinRequest {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly node: NodeId
  readonly certificate: Jws
  readonly at: UnixMs
}

/** Asks to extend a certificate. Signed by its node; valid only with the authority's countersignature (ID8). */
export interface Renewal {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly node: NodeId
  /** As the owner or a join token signed it, never a renewed certificate. */
  readonly certificate: Jws
  readonly issuedAt: UnixMs
  readonly expiresAt: UnixMs
}

/** A renewal with the authority's countersignature. Valid wherever a certificate is (ID8). */
export interface RenewedCertificate {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly node: NodeId
  readonly renewal: Jws
  readonly issuedAt: UnixMs
}

/** Permanently revokes a node's key, a join token or an operator token. Signed by an owner (ID8). */
export interface Revocation {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly id: string
  readonly subject:
    | { readonly kind: 'node'; readonly node: NodeId; readonly key: PublicKey }
    | { readonly kind: 'token'; readonly token: string }
    | { readonly kind: 'operator'; readonly operator: string }
  readonly reason: string
  readonly at: UnixMs
}

/** A stored demand to replace a master, signed by the authority (RG9). */
export interface Order {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly id: string
  /** The master to replace. */
  readonly node: NodeId
  readonly cause: 'threshold' | 'operator'
  readonly why: string
  readonly issuedAt: UnixMs
}

/** Roles of operators (ID7). Each includes the rights of the roles before it. */
export const OPERATOR_ROLES = ['viewer', 'operator', 'owner'] as const
export type OperatorRole = (typeof OPERATOR_ROLES)[number]

/** A bearer token for an operator of one cluster. The owner signs it offline (ID7). */
export interface OperatorToken {
  readonly network: NetworkId
  readonly cluster: ClusterId
  /** The operator's name, as shown in events. */
  readonly name: string
  readonly role: OperatorRole
  /** A revocation names this id. */
  readonly id: string
  readonly issuedAt: UnixMs
  readonly expiresAt: UnixMs
}

/**
 * A bearer token that allows no operation (ID11). An owner signs it, or a node. It counts for one audience only, so that the control plane cannot
 * read the ledger with a token that it has seen.
 */
export interface AccessToken extends Pick<OperatorToken, 'network' | 'cluster' | 'name' | 'id' | 'expiresAt'> {
  /** `api`: the API of the nodes of this cluster. `registry`: reads of the control plane. */
  readonly audience: 'api' | 'registry'
  /** The certificate of the node that has signed; absent if the owner has. */
  readonly certificate?: Jws | undefined
}

/** An authority key that may not sign new grants. */
export interface RetiredKey {
  readonly key: PublicKey
  /** For each cluster, the highest token that the key may have granted. */
  readonly upTo: readonly (Token & { readonly cluster: ClusterId })[]
}

/** The valid keys of the authority. Signed by the owner of `cluster`; takes effect when enough owners have signed the same (ID1). */
export interface AuthorityKeys {
  readonly network: NetworkId
  readonly cluster: ClusterId
  /** From 1. Of those in effect, the highest wins. */
  readonly sequence: number
  readonly keys: readonly PublicKey[]
  readonly retired: readonly RetiredKey[]
  /** MB44: the number of the last change of the members. The voters after it decide. Default: 0, those of genesis. */
  readonly members?: number | undefined
}

/** Replaces the owner key `from` by `to`. Signed by `from`; takes effect when the authority has recorded it (ID1). */
export interface OwnerRotation {
  readonly network: NetworkId
  readonly cluster: ClusterId
  /** 1 for the first rotation of the cluster, then one more for each recorded one. */
  readonly sequence: number
  readonly from: PublicKey
  readonly to: PublicKey
  readonly issuedAt: UnixMs
  /** Until then both keys are valid. Afterwards nothing signed by `from` admits a node (ID8). */
  readonly until: UnixMs
}

/**
 * An owner rotation with the authority's countersignature. The authority signs only one for each number, so a stolen old
 * key cannot present a different rotation to nodes that were offline.
 */
export interface RecordedRotation {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly rotation: Jws
}

/** FO1: an owner signs the public file of its member. */
export interface SignedMemberFile {
  readonly network: NetworkId
  readonly cluster: ClusterId
  /** Of the canonical CBOR of the file without its signature. */
  readonly hash: Hash
}

/** A verified credential; `key` is the node's. Never build one from unverified data. */
export interface Mastership {
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly node: NodeId
  readonly key: PublicKey
  readonly recovering: boolean
  readonly credential: Credential
}

export interface StatementPayloads {
  readonly grant: Grant
  readonly reshape: Reshape
  readonly syncSet: RecordedSyncSet
  readonly offer: Offer
  readonly record: RegistryRecord
  readonly eventHead: EventHead
  readonly certificate: NodeCertificate
  readonly claim: Claim
  readonly resignation: Resignation
  readonly session: SessionProof
  readonly resultReport: ResultReport
  readonly findings: Findings
  readonly masterTable: MasterTable
  readonly joinToken: JoinToken
  readonly order: Order
  readonly operatorToken: OperatorToken
  readonly accessToken: AccessToken
  readonly joinRequest: JoinRequest
  readonly renewal: Renewal
  readonly renewedCertificate: RenewedCertificate
  readonly revocation: Revocation
  readonly authorityKeys: AuthorityKeys
  readonly ownerRotation: OwnerRotation
  readonly recordedRotation: RecordedRotation
  readonly grantVote: GrantVote
  readonly memberKey: ArbiterKey
  readonly policy: PolicyChange
  readonly answer: Answer
  readonly memberFile: SignedMemberFile
  readonly address: NodeAddress
}

/** What an arbiter node signs when it has accepted the value with this grant. The ballot keeps votes of different ballots apart (MJ1). */
export interface GrantVote extends Grant {
  readonly ballot: { readonly counter: number; readonly node: NodeId }
}

/** The whole policy of a cluster from now on (PO1). Signed by its owner. */
export interface PolicyChange extends NumberedPolicy {
  readonly network: NetworkId
  readonly cluster: ClusterId
  /** The hash of the policy that the owner has changed. Programs before 0.4.0 do not name it. */
  readonly previous?: Hash | undefined
  /** ID8: frees the places of earlier policies, and of the revocations of operator tokens that have expired by this time. */
  readonly frees?: UnixMs | undefined
  readonly reason: string
}

/** The owner of the cluster replaces the key `from` of an arbiter node by `to` (MJ1). Signed by the owner; cannot be undone. */
export interface ArbiterKey {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly node: NodeId
  /** 1 for the first replacement of this node's key, then one more for each. */
  readonly sequence: number
  readonly from: PublicKey
  readonly to: PublicKey
  readonly reason: string
  readonly issuedAt: UnixMs
}

/**
 * The sync set under this token at this version of the registry. Signed by the authority, so that any peer can pass it on
 * to a master that cannot reach the authority (RG4). `reshape` is the master's statement behind it; null while the sync
 * set is the one of the grant.
 */
export interface RecordedSyncSet {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly version: Version
  readonly syncSet: readonly NodeId[]
  readonly reshape: Jws | null
}
