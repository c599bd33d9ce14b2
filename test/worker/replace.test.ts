import type { NodeId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { join, makeToken, nodeSubject, revocationOf, sendNotice, tokenNode } from './identity-fixture.ts'
import { CLUSTERS, keyOf } from './network.ts'
import { TestNode } from './test-node.ts'

const [C1, C2] = CLUSTERS

async function answerTo(token: Parameters<typeof tokenNode>[0], letter: string, host: string): Promise<string> {
  const keys = await keyOf(host)
  const answer = await join(await tokenNode(token, letter, { key: keys.publicKey }), keys)
  return (await answer.json<{ error?: string }>()).error ?? 'joined'
}

test('[ID15] a name goes to one new host, by a token for that name, and only after a revocation', async () => {
  const lost = await TestNode.online(C1, 'a')
  const named = await makeToken(C1, { node: lost.node as NodeId, uses: 3 })
  expect(await answerTo(named, 'a', 'new host')).toBe('NODE_EXISTS')
  await sendNotice(await revocationOf(C1, nodeSubject(lost)))
  await expect.poll(() => answerTo(named, 'a', 'new host')).toBe('joined')
  expect(await answerTo(named, 'a', 'new host')).toBe('joined')
  expect(await answerTo(named, 'a', 'third host')).toBe('NODE_EXISTS')
})

test('[ID15] a revoked host regains its name neither with its own token nor with one for any name', async () => {
  await TestNode.online(C2, 'a')
  const node = (await TestNode.make(C2, 'n')).node as NodeId
  const own = await makeToken(C2, { node, uses: 3 })
  const lost = await tokenNode(own, 'n')
  await lost.connect()
  await sendNotice(await revocationOf(C2, nodeSubject(lost)))
  await expect.poll(() => lost.closed).toBeDefined()
  expect(await answerTo(own, 'n', 'old host')).toBe('NODE_EXISTS')
  expect(await answerTo(await makeToken(C2), 'n', 'old host')).toBe('NODE_EXISTS')
  expect(await answerTo(await makeToken(C2, { node }), 'n', 'new host')).toBe('joined')
})
