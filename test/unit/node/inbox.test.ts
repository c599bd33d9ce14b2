/** The inbox of the core, in a simulated node. */

import type { Height, NodeId, Round } from '@baton/shared/base/ids'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { Vote } from '@baton/shared/formats/votes/messages'
import { expect, test, vi } from 'vitest'
import { PEER_SAMPLES } from '../../support/samples/peer-samples.ts'
import { settledWorld } from '../../support/world/settled.ts'

/** The inputs that the inbox makes do not reach the machine. */
function listeningMaster() {
  const world = settledWorld()
  const host = world.masterOf('c1')!
  const inputs: NodeInput[] = []
  vi.spyOn(host, 'feed').mockImplementation((input) => void inputs.push(input))
  world.rejected.length = 0
  const inbox = world.inboxes.of(host)
  const receive = (from: NodeId, message: PeerMessage) => inbox.receive(from, message, 0)
  const masterOf = (cluster: string) => host.state.peers.masterships.get(cluster as never)!
  return { world, host, inbox, inputs, receive, masterOf }
}

test('[RG2] one wrong signature among the acts of a message refuses all of them', () => {
  const { world, inputs, receive, masterOf } = listeningMaster()
  const { cluster, generation, epoch, key } = masterOf('c1')
  const voteIn = (round: number): Vote => {
    const vote = {
      cluster,
      generation,
      epoch,
      height: 9 as Height,
      round: round as Round,
      type: 'prevote',
      block: null,
    } as const
    return { ...vote, signature: world.signer.vote(key, vote) }
  }
  const acts = { ...PEER_SAMPLES.acts, credentials: [], proposals: [] }
  receive(masterOf('c2').node, { ...acts, votes: [voteIn(0), { ...voteIn(1), round: 2 as Round }] })
  expect([inputs, world.rejected]).toMatchObject([[], [{ code: 'PEER_SIGNATURE' }]])
  receive(masterOf('c2').node, { ...acts, votes: [voteIn(0), voteIn(1)] })
  expect(inputs).toMatchObject([{ kind: 'acts', acts: [{ round: 0 }, { round: 1 }] }])
})

test('[LM3] a 17th early proposal takes the place of one of the cluster that has sent most', () => {
  const { world, host, inbox, receive, masterOf } = listeningMaster()
  const { chain } = host.state
  const proposeEarly = (name: string) => {
    const { cluster, generation, epoch, node } = masterOf(name)
    const proposal = {
      ...PEER_SAMPLES.proposal.proposal,
      cluster,
      generation,
      epoch,
      height: (chain.tip.height + 2) as Height,
    }
    receive(node, { ...PEER_SAMPLES.proposal, proposal })
  }
  for (let sent = 0; sent < 16; sent++) proposeEarly('c2')
  proposeEarly('c3')
  expect(world.rejected).toEqual([])
  host.state = { ...host.state, chain: { ...chain, tip: { ...chain.tip, height: (chain.tip.height + 1) as Height } } }
  inbox.heightExecuted()
  // The signatures are wrong, so each proposal that was kept is refused now.
  const refusedOf = (cluster: string) => world.rejected.filter(({ why }) => why.includes(`proposal of ${cluster}`))
  expect([refusedOf('c2').length, refusedOf('c3').length]).toEqual([15, 1])
})
