/** Decides whether a signed message of a peer counts, and which inputs the node gets from it. */
import { type Credential, compareTokens, type Height, type Jws, type NodeId } from '../../../base/ids.ts'
import { type Failure, failure } from '../../../base/result.ts'
import type { Blocks, Handover, PeerMessage, ProposalMessage } from '../../../formats/peer-messages.ts'
import type { Proposal, Vote } from '../../../formats/votes/messages.ts'
import { tokensBefore } from '../../chain/blocks/tokens.ts'
import { decodeBlock } from '../../chain/codec/block.ts'
import { decodeCertificate } from '../../chain/codec/certificate.ts'
import { NO_FACTS } from '../facts.ts'
import type { CertifiedBlock, NodeInput, NodeSend } from '../io.ts'
import { mastershipOfVote } from '../peers/screen.ts'
import { signerOf } from '../peers/seen-acts.ts'
import { verifyDecidedBlock } from './blocks.ts'
import { ask, askStatement, type MessageContext, sortCredentials, type Verification, verifyGrants } from './checks.ts'
import { verifySyncSet } from './sync-set.ts'

export interface Verdict {
  readonly inputs: readonly NodeInput[]
  readonly refusal?: Failure | undefined
  /** The message is a proposal for a later height. It can be verified when the blocks before it are executed. */
  readonly isEarly?: true
}

const IGNORED: Verdict = { inputs: [] }

function accept(...inputs: readonly NodeInput[]): Verdict {
  return { inputs }
}

export function refuse(refusal: Failure): Verdict {
  return { inputs: [], refusal }
}

/**
 * A vote whose token does not count is passed on as unverified, because it still gets an answer. It may count by the time it is processed, if the
 * grant with its token is before it in the queue. But nothing has checked its signature then.
 */
export function judgeVote({ state, isVoteSigned }: MessageContext, from: NodeId, vote: Vote): Verdict {
  const signer = mastershipOfVote(state(), vote)
  if (signer === null) return accept({ kind: 'vote', from, vote, verified: false })
  if (isVoteSigned(vote, signer.key)) return accept({ kind: 'vote', from, vote })
  return refuse(failure('PEER_SIGNATURE', `a vote of ${vote.cluster} at height ${vote.height} has a wrong signature`))
}

export function* judgeProposal(
  { state, hash, isProposalSigned, wallNow }: MessageContext,
  from: NodeId,
  { proposal, body }: ProposalMessage,
): Verification<Verdict> {
  const { chain, peers } = state()
  const { cluster, height } = proposal
  const known = peers.masterships.get(cluster)
  if (height <= chain.tip.height || known === undefined || compareTokens(known, proposal) !== 0) return IGNORED
  if (height > chain.tip.height + 1) return { inputs: [], isEarly: true }
  if (!isProposalSigned(proposal, known.key)) {
    return refuse(failure('PEER_SIGNATURE', `a proposal of ${cluster} at height ${height} has a wrong signature`))
  }
  const block = decodeBlock(hash, body)
  if (!block.ok) return refuse(block)
  if (block.value.hash !== proposal.block) {
    return refuse(failure('PEER_MALFORMED', 'the body is not the block that the proposal names'))
  }
  const facts = yield* ask({ kind: 'proposedBlock', block: block.value, chain })
  if (!facts.ok) return refuse(facts)
  return accept({ kind: 'proposal', from, proposal, block: block.value, facts: facts.value, clock: wallNow() })
}

export function* judgeGrants(from: NodeId, credentials: readonly Credential[]): Verification<Verdict> {
  const grants = yield* verifyGrants(credentials)
  if (!grants.ok) return refuse(grants)
  return grants.value.length === 0 ? IGNORED : accept({ kind: 'granted', from, grants: grants.value })
}

/** RG2: if one signature is wrong, the whole message is refused. */
export function* judgeActs(
  { state, isVoteSigned, isProposalSigned }: MessageContext,
  from: NodeId,
  { height, credentials, votes, proposals, doubt }: Extract<PeerMessage, { t: 'acts' }>,
): Verification<Verdict> {
  const grants = yield* verifyGrants(credentials)
  if (!grants.ok) return refuse(grants)
  const shown = grants.value.map(({ mastership }) => mastership)
  // Without its grant, it is unknown who signed an act, so that act is left out.
  const signer = (act: Vote | Proposal) => signerOf(state(), shown, act)
  const known = { votes: votes.filter((vote) => signer(vote)), proposals: proposals.filter((one) => signer(one)) }
  const isSigned =
    known.votes.every((vote) => isVoteSigned(vote, signer(vote)!.key)) &&
    known.proposals.every((proposal) => isProposalSigned(proposal, signer(proposal)!.key))
  if (!isSigned) {
    return refuse(failure('PEER_SIGNATURE', 'a vote or proposal in the name of this cluster has a wrong signature'))
  }
  const acts: NodeInput = { kind: 'acts', from, height, acts: [...known.votes, ...known.proposals], doubt }
  return shown.length === 0 ? accept(acts) : accept({ kind: 'granted', from, grants: grants.value }, acts)
}

export function* judgeHandover({ state }: MessageContext, from: NodeId, message: Handover): Verification<Verdict> {
  const { config, peers } = state()
  const { cluster } = config.election
  const master = peers.masterships.get(cluster)
  if (master?.node !== from) return refuse(failure('PEER_UNEXPECTED', 'a resignation by a node that is not the master'))
  const resignation = yield* askStatement('resignation', message.resignation, [master.key])
  if (!resignation.ok || resignation.value.cluster !== cluster || resignation.value.node !== from) {
    return refuse(failure('PEER_SIGNATURE', 'the resignation does not verify'))
  }
  const { generation, epoch, to } = resignation.value
  return accept({ kind: 'handover', from, token: { generation, epoch }, to, resignation: message.resignation })
}

/** RG4: the authority's statement about the sync set, passed on by a node of this cluster. A known statement is not checked again. */
export function* judgeSyncSet(
  { state, genesis, peekSyncSet }: MessageContext,
  from: NodeId,
  statement: Jws,
): Verification<Verdict> {
  const { config, peers, log } = state()
  const { cluster } = config.election
  const master = peers.masterships.get(cluster)
  if (master === undefined || statement === log.syncSetWord?.statement) return IGNORED
  // Undefined: the machine learns of the link in its next iteration, before any message from it.
  const comesFrom = peers.links.get(from)
  if (comesFrom !== undefined && comesFrom !== cluster) {
    return refuse(failure('PEER_UNEXPECTED', 'a sync set of this cluster, from a node of another cluster'))
  }
  // After a switch, a peer may have the new grant a moment before this node. That is no error, and the registry shows the sync set too.
  const token = peekSyncSet(statement)
  if (token !== null && compareTokens(token, master) > 0) return IGNORED
  const verified = yield* verifySyncSet(genesis, master, statement)
  if (verified.ok) return accept({ kind: 'syncSet', from, syncSet: verified.value })
  return refuse(failure('PEER_SIGNATURE', `a sync set that the control plane has not recorded: ${verified.why}`))
}

/** GU5: the certificate of each block is checked with the token table that results from the blocks before it. The node gets the blocks up to the first wrong one. */
export function* judgeBlocks(context: MessageContext, from: NodeId, message: Blocks): Verification<Verdict> {
  const { state, hash } = context
  const { tip, nextTokens, members } = state().chain
  const blocks: CertifiedBlock[] = []
  let table = nextTokens
  let refusal: Failure | undefined
  for (const stored of message.blocks) {
    const block = decodeBlock(hash, stored.block)
    const certificate = decodeCertificate(stored.certificate)
    if (!block.ok || !certificate.ok) {
      refusal = failure('PEER_MALFORMED', 'a block or certificate that cannot be read')
      break
    }
    const { height } = block.value.header
    if (height <= tip.height) continue
    if (height !== tip.height + blocks.length + 1) break
    const decided = yield* verifyDecidedBlock(context, block.value, certificate.value, table)
    if (!decided.ok) {
      // MB4: an earlier block of this range may change the members. This node asks again when it has executed that block.
      const isEarly = decided.code === 'PEER_UNEXPECTED' && blocks.length > 0
      if (!isEarly) refusal = failure(decided.code, `block ${height}: ${decided.why}`)
      break
    }
    table = tokensBefore(hash, decided.value.after, members, height + 1)
    blocks.push({ block: block.value, certificate: certificate.value, facts: decided.value.facts })
  }
  const { request, height } = message
  return { inputs: [{ kind: 'blocks', from, request, height: height as Height, blocks }], refusal }
}

/** Verifies what the node itself asks about: a certificate or credentials in its log. Returns the inputs that answer it. */
export function* verifyForNode(
  context: MessageContext,
  request: Extract<NodeSend, { kind: 'verifyCertificate' | 'verifyCredentials' }>,
): Verification<readonly NodeInput[]> {
  if (request.kind === 'verifyCertificate') {
    const { block, certificate } = request
    const decided = yield* verifyDecidedBlock(context, block, certificate, context.state().chain.nextTokens)
    const outcome = decided.ok ? { why: '', facts: decided.value.facts } : { why: decided.why, facts: NO_FACTS }
    return [{ kind: 'certified', height: block.header.height, block: block.hash, ok: decided.ok, ...outcome }]
  }
  const { grants, wrong } = yield* sortCredentials(request.credentials)
  const inputs: NodeInput[] = []
  // Wrong credentials are reported after the valid ones: a height that waited for both then begins with everything that is known.
  if (grants.length > 0) inputs.push({ kind: 'granted', from: null, grants })
  if (wrong.length > 0) inputs.push({ kind: 'unverifiable', credentials: wrong })
  return inputs
}
