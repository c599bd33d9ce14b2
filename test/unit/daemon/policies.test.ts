import { signStatement } from '@baton/shared/trust/statements'
import { expect, onTestFinished, test } from 'vitest'
import { C1, OWNER_C1, OWNER_C2, PAYLOADS } from '../../support/samples/fixed-network.ts'
import { opened } from './membership-fixture.ts'

const notice = await signStatement('policy', PAYLOADS.policy, OWNER_C1.privateKey)

async function started() {
  const node = await opened()
  node.membership.start()
  onTestFinished(() => node.membership.stop())
  return node
}

test('[PO1] a policy from a client reaches the machine with the timeouts that follow from it, and the control plane', async () => {
  const { membership, fed, told } = await started()
  expect([await membership.takeNotice(notice), await membership.takeNotice(notice)]).toEqual([true, false])
  const inputs = fed.filter((input) => input.kind === 'policies')
  expect(inputs.map(({ policies }) => policies.get(C1))).toEqual([PAYLOADS.policy])
  expect(inputs[0]?.timeouts.proposeMs).toBe(6 * PAYLOADS.policy.policy.heartbeatMs)
  expect(told).toEqual([[notice]])
})

test('[PO1] a node refuses a policy that the owner has not signed, and takes none before its start', async () => {
  await expect((await opened()).membership.takeNotice(notice)).rejects.toMatchObject({ code: 'BUSY' })
  const { membership } = await started()
  const forged = await signStatement('policy', PAYLOADS.policy, OWNER_C2.privateKey)
  await expect(membership.takeNotice(forged)).rejects.toMatchObject({ code: 'STATEMENT_INVALID' })
  expect(membership.notices()).toEqual([])
})
