import { formatAccount } from '@baton/shared/base/codec/account'
import { expect, onTestFinished, test } from 'vitest'
import { refusalText } from '../../../node-runtime/src/ledger-tools/submit/refusal-text.ts'
import { startLedgerNode } from '../api/ledger-node.ts'
import { bundle, OWNER, publicKey } from '../ledger/ledger-network.ts'
import { runBaton } from './run-baton.ts'

test('[CLI2] an asset that does not exist has no balance', async () => {
  const node = await startLedgerNode(3)
  onTestFinished(node.stop)
  const { member } = node.read<{ member: string }[]>(`key/${OWNER}`)![0]!
  node.ledger.run(bundle(OWNER, [{ kind: 'asset', asset: `${member}/eur`, limit: 1 }]))
  const balanceOf = (name: string) => runBaton(['query', 'balance', `${OWNER}/${member}/${name}`, '--url', node.url])
  expect(await balanceOf('eur')).toEqual({ status: 0, stdout: '0\n', stderr: '' })
  const stderr = expect.stringContaining(`NOT_FOUND: there is no asset "${member}/euro"`)
  expect(await balanceOf('euro')).toEqual({ status: 65, stdout: '', stderr })
})

test('[CLI14] people get an amount with its decimals and an account in its written form, and programs what they always got', async () => {
  const node = await startLedgerNode(3)
  onTestFinished(node.stop)
  const [asset, to] = [`${node.read<{ member: string }[]>(`key/${OWNER}`)![0]!.member}/eur`, publicKey(60)]
  node.ledger.run(bundle(OWNER, [{ kind: 'asset', asset, limit: 10_000, decimals: 2 }]))
  node.ledger.run(bundle(OWNER, [{ kind: 'issue', asset, to, amount: 1_250, reference: 'r' }]))
  const ask = (...words: string[]) => runBaton(['query', ...words, '--url', node.url])
  const [balance, json, reference] = await Promise.all([
    ask('balance', `${to}/${asset}`),
    ask('balance', `${to}/${asset}`, '--json'),
    ask('reference', `member:${asset.split('/')[0]}/r`),
  ])
  expect(balance).toEqual({ status: 0, stdout: '1250\n', stderr: `balance 12.50 ${asset}\n` })
  expect([JSON.parse(json.stdout).value, json.stderr]).toEqual([1_250, ''])
  expect(JSON.parse(reference.stdout).action).toMatchObject({ to, amount: 1_250 })
  expect(reference.stderr).toBe(`issue 12.50 ${asset} to ${formatAccount(to)}\n`)
})

test('[CLI14] a refusal is told with decimals and written accounts', async () => {
  const pay = { kind: 'pay', to: OWNER, amount: 200, asset: 'c1/eur' } as const
  const told = (why: string) => refusalText(why, [{ kind: 'require', key: 'k', version: 0 }, pay], async () => 2)
  expect(await told('action 2: the account holds 5, 200 are asked for')).toContain('for (0.05 c1/eur and 2.00 c1/eur)')
  expect(await told(`only the holder of account ${OWNER} can do this`)).toContain(formatAccount(OWNER))
  expect(await told(`there is no record ${OWNER}`)).toContain(OWNER)
})
