import type { NodeId } from '@baton/shared/base/ids'
import { PEER_PROTOCOL } from '@baton/shared/formats/peer-messages'
import type { ProtocolRange } from '@baton/shared/wire/versions'
import { expect, test } from 'vitest'
import { untilTrue } from '../../../support/until-true.ts'
import { certify, introduce, startNode, type TestNode } from './mesh.ts'
import { knock, UPGRADE } from './wrong-sides.ts'

const { max } = PEER_PROTOCOL
const NEXT = { min: max, max: max + 1 }
const A = 'c1-a' as NodeId
const B = 'c1-b' as NodeId

async function pair(a: ProtocolRange, b: ProtocolRange): Promise<[TestNode, TestNode]> {
  const nodes: [TestNode, TestNode] = [await startNode(A, { protocol: a }), await startNode(B, { protocol: b })]
  introduce(...nodes)
  return nodes
}

test('[PV1] a link uses the highest version that both sides support, whichever side dials', async () => {
  for (const [a, b, agreed] of [
    [NEXT, PEER_PROTOCOL, max],
    [PEER_PROTOCOL, NEXT, max],
    [NEXT, NEXT, max + 1],
  ] as const) {
    const [first, second] = await pair(a, b)
    await untilTrue('a link', () => first.links.isOpen(B) && second.links.isOpen(A))
    expect([first.links.protocolOf(B), second.links.protocolOf(A)]).toEqual([agreed, agreed])
    expect(first.links.open()[0]).toMatchObject({ node: B, protocol: agreed })
    expect(first.links.protocolOf('c1-x' as NodeId)).toBeNull()
    await Promise.all([first.links.stop(), second.links.stop()])
  }
})

test('[PV1] sides without a common version both say which of them to upgrade', async () => {
  for (const [a, b, behind] of [
    [{ min: max + 1, max: max + 2 }, PEER_PROTOCOL, B],
    [{ min: 5, max: PEER_PROTOCOL.min - 1 }, PEER_PROTOCOL, A],
  ] as const) {
    const [dialler, listener] = await pair(a, b)
    await untilTrue('both know', () => dialler.refused.length > 0 && listener.refused.length > 0)
    const named = (self: NodeId) => (behind === self ? 'this node' : behind)
    expect(dialler.refused[0]).toMatchObject({
      reason: 'protocol',
      by: 'them',
      why: expect.stringMatching(`of the peer protocol, .*: upgrade ${named(A)}\\. .* stop all nodes first$`),
    })
    expect(listener.refused[0]).toMatchObject({
      reason: 'protocol',
      by: 'us',
      why: expect.stringMatching(`: upgrade ${named(B)}\\. .* stop all nodes first$`),
    })
    expect([dialler.events, listener.events]).toEqual([[], []])
    await Promise.all([dialler.links.stop(), listener.links.stop()])
  }
})

test('[PV1] an upgrade without a valid range of versions is refused', async () => {
  const { tls } = await certify('c1-a')
  const node = await startNode('c1-b')
  const port = Number(node.address().split(':')[1])
  const upgrade = (range: string) => UPGRADE.replace(/x-baton-protocol: .*\r\n/, range)
  for (const wrong of [
    '',
    ...['2', 'x-y', '1-2-3', '-1-2', '1-9999999'].map((range) => `x-baton-protocol: ${range}\r\n`),
  ]) {
    const answer = await knock(port, tls, upgrade(wrong))
    expect(answer, wrong).toMatch(
      /^HTTP\/1.1 403 Forbidden\r\nx-baton-refused: protocol\r\nx-baton-protocol: \d+-\d+\r\n/,
    )
  }
})
