/**
 * MB61: the file in which a change travels between the owners. It has all that an offline machine needs beside genesis: the earlier changes with
 * their proofs, and the newcomer's member file. Each owner adds a signature to a copy.
 */
import { isDeepStrictEqual } from 'node:util'
import { fromBase64Url, toBase64Url } from '@baton/shared/base/crypto/bytes'
import { verifyEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { ClusterId, Hash, Jws, PublicKey } from '@baton/shared/base/ids'
import { parseJson } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { Change, Motion, SignedChange } from '@baton/shared/formats/members/change'
import { changeHash, changeSignBytes, motionSchema } from '@baton/shared/formats/members/change-codec'
import { type MemberList, newestSet } from '@baton/shared/formats/members/member-list'
import { changeProblem } from '@baton/shared/formats/members/next-set'
import { isAsked, neededFor } from '@baton/shared/formats/members/signers'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import type { SignBytes } from '@baton/shared/trust/statements'
import * as z from 'zod'
import { verifiedNotices } from '../../../setup/identity/known-notices.ts'
import { countingOwnerKeys } from '../../../setup/identity/owner-signer.ts'
import { readPublicFile } from '../../../setup/identity/public-file.ts'
import { type MemberFile, printable, verifiedMember } from '../member-file.ts'
import { genesisCluster } from '../new-genesis.ts'

const FORMAT = 'baton-change/1'
const FILE_BYTES = 32 * 1024 * 1024

const fileSchema = z.strictObject({
  format: z.literal(FORMAT),
  change: motionSchema,
  member: z.unknown().optional(),
  signatures: z.array(z.strictObject({ key: id.publicKey, signature: z.string() })).max(2 * LIMITS.clusters),
  notices: z.array(z.string()).max(READ_LIMITS.fileStatements),
})

/** Its signatures and its member file are verified. */
export interface ChangeFile extends SignedChange {
  /** Of the cluster that is admitted or promoted. */
  readonly member: MemberFile | null
  /** With the proofs of the earlier changes; not verified. */
  readonly notices: readonly Jws[]
}

/** A change that fits the members before it, as genesis proves them. */
export interface Proposal extends ChangeFile {
  readonly members: MemberList
  readonly trust: BookTrust
}

export function hashOf({ change }: { readonly change: Change }): Hash {
  return changeHash(sha256, change)
}

export function changeText({ change, member, signatures, notices }: ChangeFile): string {
  const written = signatures.map(({ key, signature }) => ({ key, signature: toBase64Url(signature) }))
  const content = { format: FORMAT, change, ...(member === null ? {} : { member }), signatures: written, notices }
  return `${JSON.stringify(content, null, 2)}\n`
}

/** @throws BatonError CONFIG_UNREADABLE, STATEMENT_INVALID, BAD_REQUEST for a private key */
export async function readChangeFile(file: string): Promise<ChangeFile> {
  const text = readPublicFile(file, FILE_BYTES)
  if (!text.includes(FORMAT)) throw damaged(`${file} is not the file of a change`)
  const read = parseJson(fileSchema, text, 'STATEMENT_INVALID', 'it')
  if (!read.ok) throw damaged(`${file} is damaged: ${printable(read.why)}`)
  const { change } = read.value
  const member =
    read.value.member === undefined ? null : await verifiedMember(`the member in ${file}`, read.value.member)
  if (!describes(member, change.what)) throw damaged(`${file} has a member file that does not fit its change`)
  const signatures = read.value.signatures.map(({ key, signature }) => ({
    key,
    signature: fromBase64Url(signature) ?? new Uint8Array(),
  }))
  for (const { key, signature } of signatures) {
    if (await verifyEd25519(key, changeSignBytes(sha256, change), signature)) continue
    throw damaged(`${file} was changed after ${key} signed it`)
  }
  return { change, member, signatures, notices: read.value.notices as Jws[] }
}

/** Copies of one change, with the signatures of all. @throws BatonError as `readChangeFile`; BAD_REQUEST for different changes */
export async function readCopies([first, ...others]: readonly string[]): Promise<ChangeFile> {
  let all = await readChangeFile(first!)
  for (const file of others) {
    const copy = await readChangeFile(file)
    if (hashOf(copy) !== hashOf(all)) {
      throw new BatonError('BAD_REQUEST', `${first} and ${file} have different changes`, {
        remedy: 'all owners must sign copies of one file, which `baton member propose` has written once',
      })
    }
    all = withSignatures(all, copy.signatures)
  }
  return all
}

function withSignatures<File extends ChangeFile>(file: File, more: ChangeFile['signatures']): File {
  const byKey = new Map([...file.signatures, ...more].map((one) => [one.key, one]))
  return { ...file, signatures: [...byKey.values()] }
}

export function admission(member: MemberFile): Motion {
  return { kind: 'admit', member: genesisCluster(member), nodes: member.nodes.map(({ node }) => node) }
}

export function promotion({ cluster, nodes }: MemberFile): Motion {
  return { kind: 'promote', cluster, nodeKeys: nodes.map(({ key }) => key) }
}

function describes(member: MemberFile | null, what: Motion): boolean {
  if (what.kind !== 'admit' && what.kind !== 'promote') return member === null
  return member !== null && isDeepStrictEqual(what, what.kind === 'admit' ? admission(member) : promotion(member))
}

/** Needs no network. @throws BatonError as `proposalAfter` */
export async function proposalIn(genesis: Genesis, file: ChangeFile, now: number): Promise<Proposal> {
  return proposalAfter((await verifiedNotices(genesis, file.notices)).trust, file, now)
}

/** @throws BatonError BAD_REQUEST when the change cannot follow the known ones; STATEMENT_INVALID when a key has signed it that is not asked */
export function proposalAfter(trust: BookTrust, file: ChangeFile, now: number): Proposal {
  const { members } = trust
  const proposal = { ...file, members, trust }
  const problem = changeProblem(members, file.change, now) ?? keyProblem(proposal)
  if (problem !== null) {
    const isElsewhere = file.change.genesis !== members.genesis
    throw new BatonError('BAD_REQUEST', `this change cannot be made: ${problem}`, {
      remedy: isElsewhere
        ? 'give the genesis of its network as --genesis'
        : '`baton member list` shows the members and their changes. If it is still wanted, propose it anew',
    })
  }
  const stranger = file.signatures.find(({ key }) => !askedKeys(proposal).has(key))
  if (stranger !== undefined)
    throw damaged(`the change is signed by ${stranger.key}, which is no key of an owner who is asked`)
  return proposal
}

/** What the ledger cannot see: member files, and keys that owners have rotated to. */
function keyProblem({ change: { what }, member, trust, members }: Proposal): string | null {
  if (member !== null && member.network !== members.network) {
    return `the member file is for the network ${member.network}, not ${members.network}`
  }
  if (what.kind === 'promote' && !countingOwnerKeys(trust, what.cluster).includes(member!.ownerKey)) {
    return `the member file is not signed by the owner of ${what.cluster}`
  }
  const key = what.kind === 'admit' ? member!.ownerKey : what.kind === 'claim-owner' ? what.key : null
  const holder = trust.clusters.find(({ ownerKeys }) => key !== null && ownerKeys.includes(key))
  return holder === undefined ? null : `${key} is or was an owner key of ${holder.cluster}`
}

/** The member for which each key may sign the change. */
function askedKeys({ members, trust, change }: Proposal): ReadonlyMap<PublicKey, ClusterId> {
  const needed = neededFor(newestSet(members), change.what)
  const asked = trust.clusters.filter(({ cluster }) => isAsked(needed, cluster))
  return new Map(asked.flatMap(({ cluster, ownerKeys }) => ownerKeys.map((key) => [key, cluster] as const)))
}

/** The members whose signatures are in the file, sorted. */
export function signersOf(proposal: Proposal): readonly ClusterId[] {
  const keys = askedKeys(proposal)
  return [...new Set(proposal.signatures.map(({ key }) => keys.get(key)!))].sort()
}

/**
 * The signature shows whose key it is, so an HSM is asked once, and need not name its key.
 * @throws BatonError IDENTITY_INVALID, SIGNER_FAILED
 */
export async function signProposal(
  proposal: Proposal,
  sign: SignBytes,
): Promise<{ readonly signed: Proposal; readonly cluster: ClusterId }> {
  const message = changeSignBytes(sha256, proposal.change)
  const signature = await sign(message)
  const keys = askedKeys(proposal)
  for (const [key, cluster] of keys) {
    if (await verifyEd25519(key, message, signature))
      return { signed: withSignatures(proposal, [{ key, signature }]), cluster }
  }
  const names = [...new Set(keys.values())].join(', ')
  throw new BatonError('IDENTITY_INVALID', `the key that signed is not an owner key of ${names}`, {
    remedy: 'only these members sign this change. If your key is newer than the file, let the change be proposed anew',
  })
}

function damaged(why: string): BatonError {
  return new BatonError('STATEMENT_INVALID', why, {
    remedy: 'ask for the file as `baton member propose` or `baton member sign` has written it',
  })
}
