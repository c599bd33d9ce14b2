/** A file that is submitted again after the members have rolled back blocks. */
import { setTimeout as sleep } from 'node:timers/promises'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, onTestFinished, test, vi } from 'vitest'
import { startLedgerNode } from '../../api/ledger-node.ts'
import { hireClerk, PAYER, pay, payee } from './clerk.ts'

/** Three payments, each in its own block. The returned node has a chain with the first `kept` of them, and says that it continued after `said`. */
async function continuedAfter(kept: number, said: number, comeSigned = false) {
  const [clerk, node] = [await hireClerk(2, 100), await startLedgerNode(2)]
  onTestFinished(clerk.leave)
  onTestFinished(node.stop)
  clerk.write('a', [pay(1, 5), pay(2, 5), pay(3, 5)])
  await clerk.submit('a', { perTransaction: 1, concurrency: 1 })
  if (comeSigned) {
    clerk.write(
      'a',
      clerk.node.service.submitted.map((bytes) => JSON.stringify({ signed: Buffer.from(bytes).toString('base64url') })),
    )
    expect((await clerk.submit('a', { restart: true })).status).toBe(0)
  }
  node.fund(PAYER, 100)
  const continuations = [{ height: node.ledger.chain.tip.height + said, time: 7 }]
  for (const bytes of clerk.node.service.submitted.slice(0, kept)) await node.execute(bytes)
  const { status } = node.service
  node.service.status = () => ({ ...status(), continuations })
  return {
    node,
    submit: (yes = true) => clerk.submit('a', { url: [node.url], yes }),
    received: () => [1, 2, 3].map((number) => node.balance(payee(number))),
  }
}

test('[CLI7, RC5] the same command pays the lines of given-up blocks again, and only once', async () => {
  const { node, submit, received } = await continuedAfter(1, 1)
  expect(await submit()).toEqual({ status: 0, said: expect.stringContaining('so 2 lines are sent again') })
  const sent = node.service.submitted.length
  expect(await submit()).toEqual({ status: 0, said: '' })
  expect([received(), node.service.submitted.length]).toEqual([[5, 5, 5], sent])
})

test('[CLI7, RC5] a node that invents a continuation makes no line execute twice', async () => {
  const { submit, received } = await continuedAfter(3, 0)
  expect(await submit()).toEqual({ status: 0, said: expect.stringContaining('so 3 lines are sent again') })
  expect(received()).toEqual([5, 5, 5])
})

test.each(['unsigned', 'signed'])(
  '[CLI21, RC5] %s payments without a reference are not sent again before somebody confirms it',
  async (kind) => {
    const { submit, received } = await continuedAfter(1, 1, kind === 'signed')
    for (const _ of ['first', 'second'])
      expect(await submit(false)).toEqual({
        status: 65,
        said: expect.stringContaining('in another way since, add --yes'),
      })
    expect(received()).toEqual([5, 0, 0])
    expect([(await submit()).status, received()]).toEqual([0, [5, 5, 5]])
  },
)

test('[CLI7, RC5] the transactions of given-up blocks keep their order, also if the first one is slow', async () => {
  const { node, submit, received } = await continuedAfter(0, 0)
  const seen: unknown[] = []
  let delayMs = 100
  node.service.submit = async (bytes) => {
    const delay = sleep(delayMs)
    delayMs = 0
    await delay
    seen.push(received().join())
    return node.execute(bytes)
  }
  await submit()
  expect(seen).toEqual(['0,0,0', '5,0,0', '5,5,0'])
})

test('[CLI7, RC5] lines that were skipped for their references are paid when that block is given up', async () => {
  const [clerk, node] = [await hireClerk(3, 100), await startLedgerNode(3)]
  onTestFinished(clerk.leave)
  onTestFinished(node.stop)
  for (const name of ['a', 'copy']) {
    clerk.write(name, [pay(1, 5, { reference: 'r1' }), pay(2, 5, { reference: 'r2' })])
    expect((await clerk.submit(name)).status).toBe(0)
  }
  node.fund(PAYER, 100)
  const [{ status }, continuations] = [node.service, [{ height: node.ledger.chain.tip.height, time: 7 }]]
  node.service.status = () => ({ ...status(), continuations })
  const submitAfter = (days: number) => {
    vi.setSystemTime(clerk.node.ledger.chain.tip.time + days * 86_400_000)
    return clerk.submit('copy', { url: [node.url] }).finally(vi.useRealTimers)
  }
  // The ledger has forgotten the references by then, so a node that invents a continuation could have them paid twice.
  expect(await submitAfter(LIMITS.referenceDays)).toEqual({ status: 0, said: '' })
  expect(await submitAfter(1)).toEqual({ status: 0, said: expect.stringContaining('so 2 lines are sent again') })
  expect(await submitAfter(1)).toEqual({ status: 0, said: '' })
  expect([1, 2].map((number) => node.balance(payee(number)))).toEqual([5, 5])
})
