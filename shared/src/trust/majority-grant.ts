/**
 * Grants of a cluster whose own nodes are its arbiter (MJ1). Each arbiter node signs a *grant vote*: the grant, and the
 * ballot under which it accepted the value with that grant. The votes of a majority under one ballot are combined into
 * one text in the form of a compact JWS: the header and payload that all of them signed, and a list of signatures by
 * node. This text is valid wherever a grant of the authority is.
 */

import { fromBase64Url, fromUtf8, toBase64Url, toUtf8 } from '../base/crypto/bytes.ts'
import { type Jws, NAME_PATTERN, type NodeId } from '../base/ids.ts'
import { failure, type Result, success } from '../base/result.ts'
import type { MajorityArbiter } from '../formats/genesis/genesis.ts'
import { clusterOf } from '../formats/genesis/schema.ts'
import { type Grant, type GrantVote, STATEMENT_TYPES } from '../formats/statements/types.ts'
import { keysOfArbiterNode } from './arbiter-keys.ts'
import type { Trust } from './authority-keys.ts'
import { verifyBound } from './binding.ts'
import { peekStatement, typeOf } from './statements.ts'

/** The name of an arbiter node, and the signature part of its vote. */
export type VoteSignature = readonly [node: NodeId, signature: string]

export function isMajorityGrant(text: string): boolean {
  return typeOf(text) === STATEMENT_TYPES.grantVote
}

/** Combines the votes of one ballot into one text. Throws when they differ, because our own code has collected them under one ballot. */
export function assembleGrant(votes: ReadonlyMap<NodeId, Jws>): Jws {
  let said: string | null = null
  const signatures: VoteSignature[] = []
  for (const [node, vote] of [...votes].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const end = vote.lastIndexOf('.')
    if (said !== null && said !== vote.slice(0, end)) throw new Error('MJ1: votes of different ballots or grants')
    said = vote.slice(0, end)
    signatures.push([node, vote.slice(end + 1)])
  }
  return `${said}.${toBase64Url(toUtf8(JSON.stringify(signatures)))}` as Jws
}

/** Verifies the vote of an arbiter node with its present key; a replaced key cannot vote. Fails with `STATEMENT_INVALID`. */
export async function verifyVote(trust: Trust, node: NodeId, vote: string): Promise<Result<GrantVote>> {
  const read = peekStatement('grantVote', vote)
  if (!read.ok) return read
  const nodes = arbiterNodesOf(trust, read.payload)
  if (!nodes.ok) return nodes
  const key = nodes.value.find((each) => each.node === node)?.key
  if (key === undefined)
    return failure('STATEMENT_INVALID', `${node} is not an arbiter node of ${read.payload.cluster}`)
  const verified = await verifyBound(trust, 'grantVote', vote, [key])
  return verified.ok ? success(verified.payload) : verified
}

/**
 * Verifies that more than half of the cluster's arbiter nodes have signed the grant under one ballot, each with its
 * present or a former key. Fails with `STATEMENT_INVALID`.
 */
export async function verifyMajorityGrant(trust: Trust, text: string): Promise<Result<Grant>> {
  const read = peekStatement('grantVote', text)
  if (!read.ok) return read
  const nodes = arbiterNodesOf(trust, read.payload)
  if (!nodes.ok) return nodes
  const end = text.lastIndexOf('.')
  const signatures = readSignatures(text.slice(end + 1), nodes.value.length)
  if (signatures === null) return failure('STATEMENT_INVALID', 'the signatures of the arbiter nodes cannot be read')
  const problem = signersProblem(
    nodes.value.map(({ node }) => node),
    signatures.map(([node]) => node),
  )
  if (problem !== null) return failure('STATEMENT_INVALID', problem)
  for (const [node, signature] of signatures) {
    const keys = keysOfArbiterNode(trust, read.payload.cluster, node)
    const vote = await verifyBound(trust, 'grantVote', `${text.slice(0, end)}.${signature}`, keys)
    if (!vote.ok) return failure('STATEMENT_INVALID', `the signature of ${node}: ${vote.why}`)
  }
  return success(grantOfVote(read.payload))
}

/** Why these signers are not a majority, or null. */
export function signersProblem(nodes: readonly NodeId[], signers: readonly NodeId[]): string | null {
  const outside = signers.find((node) => !nodes.includes(node))
  if (outside !== undefined) return `${outside} is not an arbiter node`
  if (new Set(signers).size !== signers.length) return 'an arbiter node has signed twice'
  if (2 * signers.length > nodes.length) return null
  return `only ${signers.length} of ${nodes.length} arbiter nodes have signed, which is not a majority`
}

export function grantOfVote({ ballot: _, ...grant }: GrantVote): Grant {
  return grant
}

type ArbiterNodes = MajorityArbiter['members']

/** The arbiter nodes. There must be at least three, with different names and keys: otherwise one host could count as two. */
function arbiterNodesOf(trust: Trust, { network, cluster }: GrantVote): Result<ArbiterNodes> {
  if (network !== trust.network) return failure('STATEMENT_INVALID', `the grant is for another network: ${network}`)
  const arbiter = clusterOf(trust, cluster)?.arbiter
  if (arbiter === undefined)
    return failure('STATEMENT_INVALID', `cluster ${cluster} has no arbiter nodes: the authority is its arbiter`)
  const { members: nodes } = arbiter
  const distinct = Math.min(new Set(nodes.map(({ node }) => node)).size, new Set(nodes.map(({ key }) => key)).size)
  if (distinct < 3 || distinct < nodes.length) {
    return failure('STATEMENT_INVALID', `genesis names fewer than three different arbiter nodes of ${cluster}`)
  }
  return success(nodes)
}

/** Null for anything that `assembleGrant` would not write, so that each set of signatures has one text. */
function readSignatures(part: string, most: number): readonly VoteSignature[] | null {
  const bytes = fromBase64Url(part)
  const text = bytes === null ? null : fromUtf8(bytes)
  if (text === null) return null
  let read: unknown
  try {
    read = JSON.parse(text)
  } catch {
    return null
  }
  if (!Array.isArray(read) || read.length > most || !read.every(isSignature)) return null
  const signatures: readonly VoteSignature[] = read
  const inOrder = signatures.every(([node], at) => at === 0 || signatures[at - 1]![0] <= node)
  return inOrder && JSON.stringify(read) === text ? signatures : null
}

function isSignature(value: unknown): value is VoteSignature {
  if (!Array.isArray(value) || value.length !== 2) return false
  const [node, signature] = value as unknown[]
  return typeof node === 'string' && NAME_PATTERN.test(node) && typeof signature === 'string' && signature.length === 86
}
