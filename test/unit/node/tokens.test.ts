import type { ClusterId, Epoch, Generation, Height, NodeId, Round } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { decodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { beginStep } from '@baton/shared/core/node/current-step'
import { mastershipOfVote } from '@baton/shared/core/node/peers/screen'
import { keepMastership } from '@baton/shared/core/node/peers/superseded'
import { decodeContent } from '@baton/shared/formats/log/content-codec'
import { expect, test } from 'vitest'
import { tellRejected } from '../../../node-runtime/src/daemon/links/rejected-inputs.ts'
import { describeWorld, violations } from '../../support/world/checks.ts'
import { contextOf } from '../../support/world/context.ts'
import { contentOf } from '../../support/world/decoded.ts'
import type { Host } from '../../support/world/host.ts'
import { epochOf, settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import { openCredential } from '../../support/world/statements.ts'
import type { World } from '../../support/world/world.ts'

const C2 = 'c2' as ClusterId

function handOver(world: World, cluster: string, epoch: number): void {
  expect(
    world.run(3_000, () => syncSetOf(world, cluster).length > 1),
    describeWorld(world),
  ).toBe(true)
  world.run(200)
  world.masterOf(cluster)!.feed({ kind: 'resign', to: null, leaving: false })
  expect(
    world.run(3_000, () => epochOf(world, cluster) === epoch),
    describeWorld(world),
  ).toBe(true)
}

/** Tokens of other clusters in a node's log, as `cluster epoch`. With `under`, only those written under that epoch. */
function tokensInLog(host: Host, under?: number): readonly string[] {
  return host.disk.entries.flatMap(({ kind, body, token }) => {
    const content = decodeContent(kind, body)
    if (under !== undefined && token.epoch !== under) return []
    if (!content.ok || content.value.kind !== 'token') return []
    const grant = openCredential(content.value.credential)
    return grant === null ? [] : [`${grant.mastership.cluster} ${grant.mastership.epoch}`]
  })
}

function isolate(world: World, node: string): void {
  world.cutEdge(node)
  for (const other of world.hosts.keys()) if (other !== node) world.cut(node, other)
}

test("[NW1] what a master learns of another cluster's token is in its log, and so in that of its standby", () => {
  const world = settledWorld()
  handOver(world, 'c2', 2)
  world.run(500)
  expect(tokensInLog(world.host('c1-n1'))).toContain('c2 2')
  expect(tokensInLog(world.host('c1-n2'))).toContain('c2 2')
})

test('[NW1] a new master writes the tokens of other clusters to the log that it learned while it was a follower', () => {
  const world = settledWorld()
  world.kill('c1-n1')
  expect(
    world.run(3_000, () => world.masterOf('c1')?.node === 'c1-n2'),
    describeWorld(world),
  ).toBe(true)
  world.run(200)
  expect(tokensInLog(world.host('c1-n2'), 2).toSorted()).toEqual(['c2 1', 'c3 1', 'c4 1'])
})

test('[NW1 RC1 GU6] a token that no block names yet stays in the log, with its first height, when a master that catches up compacts it', () => {
  const world = settledWorld()
  const master = world.host('c1-n1')
  for (const { node } of world.nodesOf('c1')) if (node !== master.node) world.kill(node)
  expect(world.run(3_000, () => syncSetOf(world, 'c1').length === 1)).toBe(true)
  isolate(world, master.node)
  const ahead = () => world.masterOf('c3')!.state.chain.tip.height - master.state.chain.tip.height
  while (ahead() < 2 * LIMITS.logHeightsKept) {
    world.submit('c3-n1', `key-${world.now}`)
    world.run(50)
  }
  handOver(world, 'c2', 2)
  const learnedAt = master.state.chain.tip.height + 1
  world.mend(master.node, 'c3-n1')
  expect(world.run(3_000, () => tokensInLog(master).includes('c2 2'))).toBe(true)
  const { last } = master.state.guard
  expect(world.run(3_000, () => master.disk.base.index >= last.index)).toBe(true)
  expect(master.state.chain.tokens.entries.find(({ cluster }) => cluster === C2)?.epoch).toBe(1)
  const contents = master.disk.entries.map(contentOf).filter((content) => content.kind === 'token')
  const { credential } = master.state.peers.masterships.get(C2)!
  expect(contents.at(-1)).toEqual({ kind: 'token', credential, height: learnedAt })
  expect(violations(world)).toEqual([])
})

test('[NW1] a node that dies before it has verified a token in its log knows the token after a restart', () => {
  const world = settledWorld()
  handOver(world, 'c2', 2)
  world.run(500)
  const host = world.host('c1-n2')
  world.kill(host.node)
  host.disk.masterships.delete(C2)
  isolate(world, host.node)
  world.start(host.node)
  world.run(20)
  expect(host.state.peers.masterships.get(C2)?.epoch).toBe(2)
  expect(host.disk.masterships.get(C2)?.epoch).toBe(2)
})

test('[NW1 NW2] a block that names an older mastership does not replace a newer one, on disk neither', () => {
  const world = settledWorld()
  const host = world.host('c1-n3')
  world.kill(host.node)
  handOver(world, 'c2', 2)
  submitsUntilAcknowledged(world, 1)
  handOver(world, 'c2', 3)
  world.start(host.node)
  expect(
    world.run(3_000, () => host.state.chain.tip.height === world.host('c1-n1').state.chain.tip.height),
    describeWorld(world),
  ).toBe(true)
  world.run(100)
  expect(host.state.peers.masterships.get(C2)?.epoch).toBe(3)
  expect(host.disk.masterships.get(C2)?.epoch).toBe(3)
})

test('[NW1 NW2] a master that was cut off steps down as soon as any node shows it the higher grant', () => {
  const world = settledWorld()
  isolate(world, 'c1-n1')
  expect(
    world.run(5_000, () => world.masterOf('c1')?.node === 'c1-n2'),
    describeWorld(world),
  ).toBe(true)
  expect(world.host('c1-n1').state.guard.role.kind).toBe('leading')
  // Neither its own cluster nor the control plane tells it, but a master of another cluster.
  world.mend('c1-n1', 'c3-n1')
  world.run(50)
  expect(world.host('c1-n1').state.guard.role.kind).toBe('following')
  expect(violations(world)).toEqual([])
})

test('[EL5] an old grant that is delivered again after a restart makes no master', () => {
  const world = settledWorld()
  const host = world.host('c1-n1')
  const old = openCredential(host.state.peers.masterships.get('c1' as ClusterId)!.credential)!
  handOver(world, 'c1', 2)
  world.kill(host.node)
  world.start(host.node)
  world.run(100)
  host.feed({ kind: 'granted', from: null, grants: [old] })
  world.run(300)
  expect(host.state.guard.role.kind).toBe('following')
  expect(host.disk.own).toMatchObject({ node: 'c1-n2', token: { epoch: 2 } })
  expect(world.rejected.some(({ node, why }) => node === host.node && why.startsWith('granted'))).toBe(true)
  const brought = { kind: 'granted', from: 'c1-n2' as NodeId, grants: [old] } as const
  host.feed(brought)
  const { code, why } = world.rejected.at(-1)!
  const told: unknown[] = []
  const ports = {
    metrics: { add: () => {} },
    refusals: { refused: (one: unknown) => told.push(one) },
    log: { debug: () => {} },
  }
  tellRejected(ports, { code: code!, why }, brought)
  expect(told).toMatchObject([{ event: 'peer-message-refused', source: 'c1-n2', code: 'LOWER_TOKEN' }])
  expect(violations(world)).toEqual([])
})

test('[NW3 GU7] after a switch, the cluster repeats its votes and never contradicts them', () => {
  for (const at of [0, 1, 2, 3, 4, 5, 6, 8, 10, 15]) {
    const world = settledWorld({ commitMs: 1, seed: 100 + at })
    for (let n = 0; n < 5; n++) world.submit('c1-n1', `k${n}`)
    world.run(at)
    world.kill('c1-n1')
    expect(
      world.run(3_000, () => epochOf(world, 'c1') === 2),
      describeWorld(world),
    ).toBe(true)
    submitsUntilAcknowledged(world, 2)
    expect(violations(world)).toEqual([])
  }
})

/**
 * A lying cluster hides its switch from one other cluster and votes there under its old token. That cluster locks a
 * block with the vote. The others know the new token. If they refused the old vote, the polka could never be shown to
 * them, and the height would never end.
 */
test('[NW3] a vote under the token before a clean one counts, and one before a token that this node missed does not', () => {
  const world = settledWorld()
  const host = world.host('c1-n1')
  const voteUnder = (epoch: number) => ({
    cluster: C2,
    generation: 0 as Generation,
    epoch: epoch as Epoch,
    height: (host.state.chain.tip.height + 1) as Height,
    round: 0 as Round,
    type: 'prevote' as const,
    block: null,
    signature: new Uint8Array(64),
  })
  const signerOf = (epoch: number) => mastershipOfVote(host.state, voteUnder(epoch))?.node
  const { masterships: beforeTheSwitch } = host.state.peers
  handOver(world, 'c2', 2)
  world.run(100)
  expect([signerOf(1), signerOf(2), signerOf(3)]).toEqual(['c2-n1', 'c2-n2', undefined])

  // From now on, the chain names token 2.
  submitsUntilAcknowledged(world, 1)
  expect([signerOf(1), signerOf(2)]).toEqual([undefined, 'c2-n2'])
  // Also for a node that knows of token 2 only from that block. A lock on such a vote could not be shown to any other cluster.
  expect(
    mastershipOfVote({ ...host.state, peers: { ...host.state.peers, masterships: beforeTheSwitch } }, voteUnder(1)),
  ).toBe(null)

  // RG8: epochs of a restored registry continue in a higher generation.
  const known = host.state.peers.masterships.get(C2)!
  const restoredAt = (epoch: number) => ({ ...known, generation: 1 as Generation, epoch: epoch as Epoch })
  const after = (epoch: number) => ({
    ...host.state,
    peers: { ...host.state.peers, masterships: new Map(host.state.peers.masterships).set(C2, restoredAt(epoch)) },
  })
  expect(mastershipOfVote(after(3), voteUnder(2))?.node).toBe('c2-n2')
  expect(mastershipOfVote(after(4), voteUnder(2))).toBe(null)

  isolate(world, 'c1-n1')
  handOver(world, 'c2', 3)
  handOver(world, 'c2', 4)
  const newest = world.masterOf('c2')!.state.peers.masterships.get(C2)!
  const missed = {
    ...host.state,
    peers: { ...host.state.peers, masterships: new Map(host.state.peers.masterships).set(C2, newest) },
  }
  expect(mastershipOfVote(missed, voteUnder(2))).toBe(null)
  const told = { ...newest, recovering: true }
  const recovering = {
    ...host.state,
    peers: { ...host.state.peers, masterships: new Map(host.state.peers.masterships).set(C2, told) },
  }
  expect(mastershipOfVote(recovering, voteUnder(2))).toBe(null)
})

/**
 * c2 has voted under token 2, and others have locked a block with that vote. Then c2 switches twice more and falls
 * silent. The masters of the other clusters were followers meanwhile and know only token 4. If they refused the vote,
 * the polka could never be shown to them.
 */
test('[NW3 GU7] votes under the tokens before a clean one also count for a master that was a follower when these tokens were replaced', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 1)
  handOver(world, 'c2', 2)
  handOver(world, 'c2', 3)
  handOver(world, 'c1', 2)
  const master = world.masterOf('c1')!
  expect(master.node).not.toBe('c1-n1')
  const vote = (epoch: number) => ({
    cluster: C2,
    generation: 0 as Generation,
    epoch: epoch as Epoch,
    height: (master.state.chain.tip.height + 1) as Height,
    round: 0 as Round,
    type: 'prevote' as const,
    block: null,
    signature: new Uint8Array(64),
  })
  const signers = () => [1, 2, 3].map((epoch) => mastershipOfVote(master.state, vote(epoch))?.node)
  expect(signers()).toEqual(['c2-n1', 'c2-n2', expect.stringMatching(/^c2/)])

  // Its process restarts. What its predecessors knew is in the log.
  world.kill(master.node)
  world.start(master.node)
  expect(
    world.run(5_000, () => signers()[1] !== undefined),
    describeWorld(world),
  ).toBe(true)
})

test('[NW3 GU7] a lock can be proved after more epochs of a voter than a node keeps', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 1)
  for (const cluster of ['c1', 'c4']) for (const { node } of world.nodesOf(cluster)) world.kill(node)
  world.submit('c3-n1', 'waits')
  world.run(200)
  const host = world.host('c3-n1')
  const { consensus, log, peers } = host.state
  if (consensus.kind !== 'running') throw new Error('no height runs')
  const [round, kept] = [...consensus.proposals][0]!
  const { height, block } = kept.first.proposal
  const under = (epoch: number) => ({ ...peers.masterships.get(C2)!, epoch: epoch as Epoch })
  const vote = { ...under(2), height, round, type: 'prevote', block, signature: new Uint8Array(64) } as const
  const polka = { index: host.state.guard.last.index, content: { kind: 'polka', ...vote, votes: [vote] } } as const
  const step = beginStep({ ...host.state, log: { ...log, acts: [polka] } }, contextOf(world, host))
  for (let epoch = 2; epoch < 2 * LIMITS.supersededTokens; epoch++) keepMastership(step, under(epoch))
  expect(step.state.peers.superseded).toHaveLength(LIMITS.supersededTokens)
  expect(mastershipOfVote(step.state, vote)).toBeNull()

  const again = { ...kept, first: { ...kept.first, proposal: { ...kept.first.proposal, validRound: round } } }
  const proposals = new Map(consensus.proposals).set((round + 1) as Round, again)
  expect(mastershipOfVote({ ...step.state, consensus: { ...consensus, proposals } }, vote)).toEqual(under(2))
})

test('[NW3] a master that missed a token learns of it from the node that shows votes from before it', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 1)
  for (const { node } of world.nodesOf('c4')) world.kill(node)
  for (const { node } of world.nodesOf('c1')) isolate(world, node)
  // Two of four clusters cannot decide. c3 has the vote of c2 under its first token, and learns of the later tokens from the authority.
  world.submit('c2-n1', 'waits')
  world.run(200)
  for (const { node } of world.nodesOf('c2')) for (const other of world.nodesOf('c3')) world.cut(node, other.node)
  handOver(world, 'c2', 2)
  handOver(world, 'c2', 3)
  world.run(500)
  for (const { node } of world.nodesOf('c2')) world.kill(node)
  const told = () => world.masterOf('c1')?.state.peers.superseded.map(({ cluster, epoch }) => `${cluster} ${epoch}`)
  expect(told()).toEqual([])
  for (const { node } of world.nodesOf('c1')) for (const other of world.hosts.keys()) world.mend(node, other)
  expect(
    world.run(5_000, () => told()?.includes('c2 2') === true),
    describeWorld(world),
  ).toBe(true)
  expect(violations(world)).toEqual([])
})

/**
 * c1 has the precommit of c2 under token 2 when c2 switches to token 3, and then decides. The block names neither
 * token, so the certificate needs the credential of token 2, which c1 has replaced by then. Without it, no node could
 * verify the certificate or catch up with it.
 */
test('[NW3] a certificate has the credential of a vote whose cluster has switched again before the decision', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 1)
  world.run(500)
  const follower = world.host('c1-n3')
  world.kill(follower.node)
  // The proposer of height 2 does not learn of token 2.
  const others = [...world.hosts.keys()].filter((node) => !node.startsWith('c3'))
  world.cutEdge('c3-n1')
  world.cutEdge('c3-n2')
  for (const node of others) for (const c3 of ['c3-n1', 'c3-n2']) world.clog(c3, node)
  handOver(world, 'c2', 2)
  world.run(1_000, () => syncSetOf(world, 'c2').length > 1)
  world.run(200)
  const { signatures } = world.watch
  world.submit('c1-n1', 'key')
  expect(world.run(200, () => world.watch.signatures > signatures)).toBe(true)
  world.run(1)
  for (const node of others) world.mend('c3-n1', node)
  world.run(0.4)
  // c1 has the proposal, and gets only the vote of c2.
  for (const node of ['c3-n1', 'c4-n1']) world.clog('c1-n1', node)
  expect(
    world.run(100, () => world.host('c3-n1').state.chain.tip.height === 2),
    describeWorld(world),
  ).toBe(true)
  const master = world.host('c1-n1')
  expect(master.state.chain.tip.height).toBe(1)
  world.masterOf('c2')!.feed({ kind: 'resign', to: null, leaving: false })
  expect(
    world.run(100, () => master.state.peers.masterships.get(C2)?.epoch === 3),
    describeWorld(world),
  ).toBe(true)
  for (const node of ['c3-n1', 'c4-n1']) world.mend('c1-n1', node)
  expect(world.run(15, () => master.state.chain.tip.height === 2)).toBe(true)
  const { certificate } = world.host('c1-n1').store.block(2 as Height)!
  const decoded = decodeCertificate(certificate)
  expect(decoded.ok && decoded.value.votes.find(({ cluster }) => cluster === 'c2')?.epoch).toBe(2)
  world.start(follower.node)
  expect(
    world.run(3_000, () => follower.state.chain.tip.height === master.state.chain.tip.height),
    describeWorld(world),
  ).toBe(true)
  expect(follower.events.filter(({ event }) => event.kind === 'certificate-refused')).toEqual([])
})
