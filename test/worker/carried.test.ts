import type { Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { verifyStatement } from '@baton/shared/trust/statements'
import { parseFromAuthority } from '@baton/shared/wire/control-schemas'
import { expect, test } from 'vitest'
import { CLUSTERS, testGenesis } from './network.ts'
import { stopClock } from './stopped-clock.ts'
import { threeNodes } from './test-node.ts'

test('[RG12, ID5] the authority signs only decisions of the registry, also for a carrier that was refused too often', async () => {
  const [a, b, c] = await threeNodes(CLUSTERS[0])
  const { authorityKeys } = await testGenesis()
  const statement = await b.signedClaim({ kind: 'refused' })
  const carry = async (certificate: Jws, nonce?: number) =>
    (await c.post('claims', statement, certificate, nonce)).json<{ error?: string; signed?: string }>()
  const opened = async (nonce: number) => {
    const answer = await verifyStatement('answer', (await carry(b.certificate, nonce)).signed ?? '', authorityKeys)
    return answer.ok ? { ...answer.payload, reply: parseFromAuthority(answer.payload.reply) } : answer
  }
  stopClock()
  await a.report()
  expect(await carry(b.certificate)).not.toHaveProperty('signed')
  expect(await opened(7)).toMatchObject({ statement, nonce: 7, reply: { value: { code: 'MASTER_ALIVE' } } })
  for (let count = 0; count < LIMITS.attemptsPerSource; count += 1) {
    expect(await carry(statement, 8)).not.toHaveProperty('signed')
  }
  expect(await carry(statement, 8)).toMatchObject({ error: 'TOO_MANY_ATTEMPTS' })
  a.disconnect()
  await c.take('sessionClosed')
  expect(await opened(9)).toMatchObject({ nonce: 9, reply: { value: { ok: true, state: { master: b.node } } } })
})
