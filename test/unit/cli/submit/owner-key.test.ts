import { readFileSync, writeFileSync } from 'node:fs'
import { exportPrivatePem } from '@baton/shared/base/crypto/keys'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { sealOwnerKey } from '../../../../node-runtime/src/setup/identity/owner-key-file.ts'
import { OUTSIDER, OWNER_C2 } from '../../../support/samples/fixed-network.ts'
import { signerCommandFor } from '../../../support/signer-command.ts'
import { type Clerk, hireClerk, PAYER, pay } from './clerk.ts'

let clerk: Clerk
beforeEach(async () => {
  clerk = await hireClerk(3, 100)
  clerk.write('pay.jsonl', [pay(1, 1), pay(2, 2), pay(3, 3)])
})
afterEach(() => clerk.leave())

test('[FO4, CLI7] a signer that fails or has another key ends the run, and the next run pays the rest once', async () => {
  const calls = clerk.at('calls')
  const signer = (key: string) => signerCommandFor(clerk.at(key))
  const submit = (signerCommand: string) =>
    clerk.submit('pay.jsonl', { key: undefined, publicKey: PAYER, signerCommand, perTransaction: 1 })
  writeFileSync(clerk.at('payer.pem'), await exportPrivatePem(OUTSIDER))
  writeFileSync(clerk.at('other.pem'), await exportPrivatePem(OWNER_C2))

  expect(await submit(signer('other.pem'))).toMatchObject({
    status: 78,
    said: expect.stringContaining('has not signed with the key'),
  })
  const failsSecond = `echo >> ${calls}; test $(wc -l < ${calls}) = 1 || exit 3; ${signer('payer.pem')}`
  expect(await submit(failsSecond)).toMatchObject({ status: 78, said: expect.stringContaining('ended with status 3') })
  expect({ calls: readFileSync(calls, 'utf8').length, received: clerk.received(1, 2, 3) }).toEqual({
    calls: 2,
    received: [1, 0, 0],
  })
  expect(await submit(signer('payer.pem'))).toMatchObject({ status: 0 })
  expect(clerk.received(1, 2, 3)).toEqual([1, 2, 3])
})

test('[ID1] an owner key with a passphrase submits', async () => {
  writeFileSync(clerk.at('owner.json'), await sealOwnerKey(OUTSIDER, 'correct horse'))
  writeFileSync(clerk.at('passphrase'), 'correct horse')
  vi.stubEnv('BATON_PASSPHRASE_FILE', clerk.at('passphrase'))
  expect(await clerk.submit('pay.jsonl', { key: clerk.at('owner.json') })).toMatchObject({ status: 0 })
  expect(clerk.received(1, 2, 3)).toEqual([1, 2, 3])
})
