import type { ClusterId, Jws } from '@baton/shared/base/ids'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { expect, test } from 'vitest'
import { C1, C5, FIFTH, FOUR } from '../../../support/samples/four-members.ts'
import { keyOf, ProvenChanges } from '../../../support/samples/proven-changes.ts'
import { certify, peerAt, startNode } from './mesh.ts'

const ADMISSION = { kind: 'admit', member: FIFTH } as const
const identityOf = async (node: string, cluster: ClusterId) =>
  certify(node, { cluster, owner: await keyOf(`owner ${cluster}`) })

/** The newcomer `a` dials `b`, which knows only genesis. */
async function meeting(proof: Jws) {
  const book = new NoticeBook(FOUR)
  const handed: (readonly string[])[] = []
  const onStatements = async (lines: readonly string[]) => {
    for (const { notice } of (await book.verifyAll(lines as Jws[], null)).verified) book.add(notice)
    return handed.push(lines) > 0
  }
  const away = await startNode('b', { identity: await identityOf('b', C1), genesis: book.trust, onStatements })
  const newcomer = await startNode('a', { identity: await identityOf('a', C5), genesis: FOUR, statements: [proof] })
  newcomer.links.setPeers(peerAt('b', away.address(), C1))
  return { away, newcomer, handed }
}

test('[MB42] a newcomer that is refused hands over the proof of its admission, and gets its link', async () => {
  const { away, newcomer } = await meeting(await new ProvenChanges(FOUR).next(ADMISSION))
  await expect.poll(() => away.events, { timeout: 20_000 }).toEqual(['+a'])
  expect(newcomer.refused[0]).toMatchObject({ reason: 'unknown-member', by: 'them' })
})

test('[MB42, ID5] a false proof opens no link, and is not sent with every attempt', async () => {
  const { line } = await new ProvenChanges(FOUR).draft(ADMISSION, { by: [C1, C5] })
  const { away, newcomer, handed } = await meeting(line)
  await expect.poll(() => newcomer.refused.length, { timeout: 20_000 }).toBeGreaterThan(3)
  expect([away.events, handed[0]]).toEqual([[], [line]])
  expect(handed.length).toBeLessThan(newcomer.refused.length)
})
