import type { Jws } from '@baton/shared/base/ids'
import { firstPolicy } from '@baton/shared/formats/genesis/cluster-policy'
import { policyHash } from '@baton/shared/trust/policy-changes'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, onTestFinished, test, vi } from 'vitest'
import { deliver } from '../../../node-runtime/src/cli/owner/policy/deliver.ts'
import type { PolicySource } from '../../../node-runtime/src/cli/owner/policy/source.ts'
import { GENESIS, OWNER_C1, PAYLOADS } from '../../support/samples/fixed-network.ts'

test('[PO6] a policy change waits for a master that is not heard at the first look', async () => {
  const change = { ...PAYLOADS.policy, sequence: 1, previous: policyHash(firstPolicy(GENESIS.clusters[0]!.policy)) }
  const statement = await signStatement('policy', change, OWNER_C1.privateKey)
  const [notices, heard] = [[] as Jws[], [{}, { policyNumber: 1 }]]
  const master = { node: 'c1-n1' as never, role: 'master', mayStandBy: true } as const
  const source: PolicySource = {
    notices: async () => notices,
    notice: async (one) => notices.push(one) > 0,
    cluster: async () => ({ recordedPolicy: 1, roundTrips: null, nodes: [{ ...master, ...heard.shift() }] }),
  }
  const written = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  onTestFinished(() => written.mockRestore())
  await deliver(GENESIS, source, { statement, change }, {})
  expect(written.mock.calls.join()).toContain('policy 1 of c1 is in force')
})
