/** Thirteen clusters need nine votes. The masters of c1 to c8 are on one side, those of c9 to c12 on the other. c1 and c9 have a standby beyond the cut. */
import { expect, test } from 'vitest'
import { allMasters } from './audited.ts'
import { eventually } from './eventually.ts'
import { CLUSTERS, NETWORK } from './network.ts'
import { bearer, operatorToken } from './operator-client.ts'
import { get, ORIGIN, TestNode } from './test-node.ts'

test('[SP2, SP3] the control plane moves a stranded master to the side where its vote completes a quorum, and no other', async () => {
  const masters = await allMasters()
  const [here, there] = [masters.slice(0, 8), masters.slice(8)].map((side) => side.map(({ node }) => node))
  const withStandby = async (master: TestNode) => {
    const standby = await TestNode.online(master.cluster, 'b')
    await master.seeState(({ members }) => members.length === 2)
    await master.reshape([master.node, standby.node])
    await standby.seeState(({ syncSet }) => syncSet.length === 2)
    return [master, standby] as const
  }
  const [first, firstStandby] = await withStandby(masters[0]!)
  const [, ninthStandby] = await withStandby(masters[8]!)
  const [near, far] = [
    [...here!, ninthStandby.node],
    [...there!, firstStandby.node],
  ]

  const report = async () => {
    await Promise.all(masters.map((master, at) => master.report({ links: at < 8 ? near : far, stranded: true })))
    await Promise.all([ninthStandby.report({ links: near }), firstStandby.report({ links: far })])
  }
  const planned = async () => {
    await report()
    const { switchover } = ninthStandby.known
    if (!switchover) throw new Error('no side is chosen yet')
    return switchover
  }
  expect(await eventually(planned, 100)).toMatchObject({
    to: ninthStandby.node,
    due: true,
    why: 'the network is split, and 9 of 13 clusters can vote at site x',
  })
  // Anybody may ask.
  await eventually(async () => {
    await report()
    const headers = bearer(await operatorToken(CLUSTERS[0], 'viewer'))
    const told = await (await get(`${ORIGIN}/v1/networks/${NETWORK}/split`, { headers })).json()
    expect(told).toMatchObject({ split: { state: 'stalls', running: expect.arrayContaining([first.node]) } })
  })
  // A move is dropped after `LIMITS.splitMoveMs`, and is then ordered again under another id.
  const reply = await eventually(async () => {
    const { id } = await planned()
    const answer = await ninthStandby.claim({ kind: 'planned', switchover: id })
    if (!answer.ok && ninthStandby.known.switchover?.id !== id) throw new Error(`the move ${id} was dropped`)
    return answer
  }, 100)
  expect(reply).toMatchObject({ ok: true, state: { master: ninthStandby.node, recovering: false } })
  expect(first.known).toMatchObject({ master: first.node, switchover: null })
})
