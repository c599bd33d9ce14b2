/** A file that is submitted again after the members have given up blocks. */
import { expect, onTestFinished, test } from 'vitest'
import { startLedgerNode } from '../../api/ledger-node.ts'
import { hireClerk, PAYER, pay, payee } from './clerk.ts'

/** Three payments, each in its own block. The returned node has a chain with the first `kept` of them, and says that it continued after `said`. */
async function continuedAfter(kept: number, said: number) {
  const [clerk, node] = [await hireClerk(2, 100), await startLedgerNode(2)]
  onTestFinished(clerk.leave)
  onTestFinished(node.stop)
  clerk.write('a', [pay(1, 5), pay(2, 5), pay(3, 5)])
  await clerk.submit('a', { perTransaction: 1, concurrency: 1 })
  node.fund(PAYER, 100)
  const continuations = [{ height: node.ledger.chain.tip.height + said, time: 7 }]
  for (const bytes of clerk.node.service.submitted.slice(0, kept)) await node.execute(bytes)
  const { status } = node.service
  node.service.status = () => ({ ...status(), continuations })
  return {
    node,
    submit: () => clerk.submit('a', { url: [node.url] }),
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
