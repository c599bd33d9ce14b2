/** Transactions of clients while verification takes time, masters change, and others send the same transactions. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { Hash, Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Application } from '@baton/shared/core/chain/application'
import { encodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { decodeSigned, transactionId } from '@baton/shared/core/chain/codec/transaction'
import { withoutResult } from '@baton/shared/core/chain/state/first-block'
import type { Receipt } from '@baton/shared/core/chain/types'
import { trafficOf } from '@baton/shared/core/node/peers/traffic'
import type { PeerMessage, SubmitResult } from '@baton/shared/formats/peer-messages'
import { expect, onTestFinished, test, vi } from 'vitest'
import { signMint, signPut } from '../../../node-runtime/src/client/sign.ts'
import { bounded } from '../../../node-runtime/src/daemon/chain/application/bounded.ts'
import { withMethods } from '../../../node-runtime/src/daemon/chain/application/with-methods.ts'
import { Mempool } from '../../../node-runtime/src/daemon/chain/transactions/mempool.ts'
import { Submissions } from '../../../node-runtime/src/daemon/chain/transactions/submissions.ts'
import { StoredReceipts } from '../../../node-runtime/src/daemon/chain/verification/stored-receipts.ts'
import { ed25519Verifier } from '../../../node-runtime/src/daemon/chain/verifier/verifier.ts'
import { DEFAULT_LIMITS, weightOf } from '../../../node-runtime/src/platform/memory-budget.ts'
import { MemoryStore } from '../../support/memory-store.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { changingWorld, makes } from '../../support/world/changing.ts'
import { admit, eject } from '../../support/world/plan.ts'
import { settledWorld } from '../../support/world/settled.ts'

const world = settledWorld()
const master = world.masterOf('c1')!
const standby = world.host(master.node === 'c1-n1' ? 'c1-n2' : 'c1-n1')
const put = (key: string, value = 'v') => signPut({ network: world.genesis.network, pair: OUTSIDER }, { key, value })

/** The submissions of a node in the state of `host`, with its own chain. */
function submissionsOf(
  host: Pick<typeof master, 'state'>,
  application: Application = world.application,
  whyNoRoom: string | null = null,
) {
  const mempool = new Mempool()
  const sent: PeerMessage[] = []
  const spread: Hash[] = []
  const batches: number[] = []
  const store = new MemoryStore()
  const node = { is: host }
  let height = 0
  const submissions = new Submissions({
    state: () => node.is.state,
    application,
    hash: sha256,
    mempool,
    reader: store,
    receipts: new StoredReceipts(sha256, store, () => world.now),
    verifier: ed25519Verifier(),
    send: (_, message) => sent.push(message) > 0,
    spread(...all) {
      spread.push(...all.map(({ id }) => id))
      batches.push(all.length)
    },
    hasWork: () => {},
    whyNoRoom: () => whyNoRoom,
  })
  onTestFinished(() => submissions.stop())
  /** As the node does when a block is decided: stores it, removes its transactions from the mempool, and reports the height. */
  function execute(...ids: readonly Hash[]): readonly Receipt[] {
    height++
    const receipts = ids.map((id, index): Receipt => ({ id, height: height as Height, index, ok: true }))
    store.apply(receipts.map((each) => ({ kind: 'transaction', ...each, receipt: encodeReceipt(each) })))
    mempool.remove(ids)
    submissions.executed(height as Height, receipts)
    return receipts
  }
  return { submissions, mempool, sent, spread, batches, node, execute }
}

const asked = (message: PeerMessage | undefined) => {
  if (message?.t !== 'submit') throw new Error(`no submission: ${message?.t}`)
  return message
}
const settled = () => new Promise((resolve) => setImmediate(resolve))

test("[LE4] a transaction that another master's block executed during its verification does not enter the mempool", async () => {
  const { submissions, mempool, execute } = submissionsOf(master)
  const [own, gossiped] = await Promise.all([put('own'), put('gossiped')])
  const answer = submissions.submit(own.bytes)
  const received = submissions.receive([gossiped.bytes])
  execute(own.id, gossiped.id)
  submissions.held(1 as Height)
  await received
  expect(await answer).toMatchObject({ id: own.id, height: 1 })
  expect(mempool.size).toBe(0)
})

test('[LM7] a full node still takes the vote of a member on the rules, and no other record', async () => {
  const { chain } = standby.state
  const votes = { ...chain.votes, minters: new Map([[OUTSIDER.publicKey, standby.cluster]]) }
  const owned = { state: { ...standby.state, chain: { ...chain, votes } } }
  const answer = async (host: Pick<typeof standby, 'state'>, key: string) => {
    const { submissions, sent } = submissionsOf(host, world.application, 'the disk is full')
    const refusal = submissions.submit((await put(key, '500')).bytes).catch(({ code }) => code)
    return sent.length > 0 ? 'sent on' : await refusal
  }
  expect([await answer(owned, 'rules/2/c1'), await answer(owned, 'a'), await answer(standby, 'rules/2/c1')]).toEqual([
    'sent on',
    'STORAGE_FULL',
    'STORAGE_FULL',
  ])
})

test('[GU2] a transaction whose node is no longer master goes to the current master instead', async () => {
  const { submissions, mempool, sent, node } = submissionsOf(master)
  const { bytes } = await put('late')
  const answer = submissions.submit(bytes).catch(({ code }) => code)
  node.is = standby
  submissions.mastershipChanged()
  await expect.poll(() => sent.length).toBe(1)
  expect([mempool.size, [...asked(sent[0]).transaction]]).toEqual([0, [...bytes]])
  submissions.stop()
  expect(await answer).toBe('NOT_HELD')
})

test('[GU2] a standby that takes over answers for transactions that its master has executed, after their block is held', async () => {
  const { submissions, sent, node, execute } = submissionsOf(standby)
  const puts = await Promise.all(['a', 'b', 'c'].map((key) => put(key)))
  const answers = puts.map(({ bytes }) => submissions.submit(bytes))
  expect(sent).toHaveLength(3)
  execute(...puts.map(({ id }) => id))
  node.is = master
  submissions.mastershipChanged()
  await settled()
  expect(submissions.open).toBe(3)
  submissions.held(1 as Height)
  expect((await Promise.all(answers)).map(({ id }) => id)).toEqual(puts.map(({ id }) => id))
  expect(submissions.open).toBe(0)
})

test('[GU4, FL9] a master with another result than the network refuses at once, and its standby keeps the client waiting', async () => {
  const differing = ({ state }: typeof master) => ({
    state: { ...state, results: { ...state.results, differing: { at: 1 as Height, told: 0 as Height } } },
  })
  const [stopped, follower] = [submissionsOf(differing(master)), submissionsOf(differing(standby))]
  const { bytes } = await put('refused')
  await expect(stopped.submissions.submit(bytes)).rejects.toMatchObject({
    code: 'NOT_MASTER',
    message: expect.stringContaining('another result than the network'),
  })
  follower.submissions.submit(bytes).catch(() => {})
  stopped.submissions.onPeer(standby.node, asked(follower.sent[0]))
  await expect.poll(() => stopped.sent).toMatchObject([{ outcome: { ok: false, code: 'NOT_MASTER' } }])
  follower.submissions.onPeer(master.node, stopped.sent[0] as SubmitResult)
  await settled()
  expect([stopped.mempool.size, stopped.spread, follower.submissions.open]).toEqual([0, [], 1])
})

test("[API16] a standby passes on its master's receipt when it has executed the block", async () => {
  const { submissions, sent, execute } = submissionsOf(standby)
  execute()
  const { id, bytes } = await put('read next')
  const answer = submissions.submit(bytes)
  const receipt = encodeReceipt({ id, height: 2 as Height, index: 0, ok: true })
  submissions.onPeer(master.node, {
    t: 'submitResult',
    request: asked(sent[0]).request,
    outcome: { ok: true, receipt },
  })
  await settled()
  expect(submissions.open).toBe(1)
  execute(id)
  expect(await answer).toMatchObject({ id, height: 2 })
})

test('[API3] a copy with an invalid signature does not cause a refusal of the same transaction with a valid one', async () => {
  const { submissions, sent } = submissionsOf(standby)
  const { id, bytes } = await put('copied')
  const forged = new Uint8Array(bytes).fill(7, bytes.length - 64)
  expect(decodeSigned(sha256, forged)).toMatchObject({ value: { id } })
  const refused = submissions.submit(forged).catch(({ code }) => code)
  const answer = submissions.submit(bytes)
  const { request } = asked(sent[0])
  const wrong = { ok: false, code: 'TRANSACTION_SIGNATURE', why: 'not valid', reason: {}, master: null } as const
  submissions.onPeer(master.node, { t: 'submitResult', request, outcome: wrong })
  expect(await refused).toBe('TRANSACTION_SIGNATURE')
  await expect.poll(() => sent.length).toBe(2)
  const again = asked(sent[1])
  expect([...again.transaction]).toEqual([...bytes])
  const receipt = encodeReceipt({ id, height: 1 as Height, index: 0, ok: true })
  submissions.onPeer(master.node, {
    t: 'submitResult',
    request: again.request,
    outcome: { ok: true, receipt },
  })
  expect(await answer).toMatchObject({ id })
})

test('[API3] the number of waiting submissions is limited, and each answer makes room', async () => {
  const { submissions, sent } = submissionsOf(standby)
  const { bytes } = await put('again and again', 'v'.repeat(LIMITS.recordValueBytes))
  const most = Math.floor(DEFAULT_LIMITS.submissionWeight / weightOf(bytes.length))
  const answers = Array.from({ length: most }, () => submissions.submit(bytes))
  await expect(submissions.submit(bytes)).rejects.toMatchObject({ code: 'MEMPOOL_FULL' })
  const { request } = asked(sent[0])
  const full = { ok: false, code: 'TRANSACTION_REJECTED', why: 'too late', reason: {}, master: null } as const
  submissions.onPeer(master.node, { t: 'submitResult', request, outcome: full })
  const codes = await Promise.all(answers.map((answer) => answer.catch(({ code }) => code)))
  expect(new Set(codes)).toEqual(new Set(['TRANSACTION_REJECTED']))
  expect(submissions.open).toBe(0)
})

test('[API10] a master is sent only as many submissions as it accepts at once, and the rest as it answers', async () => {
  const { submissions, sent } = submissionsOf(standby)
  const count = LIMITS.submissionsForwarded + 200
  const puts = await Promise.all(Array.from({ length: count }, (_, n) => put(`many-${n}`)))
  const answers = puts.map(({ bytes }) => submissions.submit(bytes))
  expect(sent).toHaveLength(LIMITS.submissionsForwarded)
  for (let answered = 0; answered < count; answered++) {
    if (sent.length === answered) await expect.poll(() => sent.length).toBeGreaterThan(answered)
    const { request, transaction } = asked(sent[answered])
    const receipt = encodeReceipt({ id: transactionId(sha256, transaction), height: 1 as Height, index: 0, ok: true })
    submissions.onPeer(master.node, { t: 'submitResult', request, outcome: { ok: true, receipt } })
  }
  expect((await Promise.all(answers)).map(({ id }) => id)).toEqual(puts.map(({ id }) => id))
})

test('[GU4] gossip that a proposal has overtaken is not verified a second time', async () => {
  const { submissions, mempool } = submissionsOf(master)
  const [before, meanwhile, other] = await Promise.all([put('before'), put('meanwhile'), put('other')])
  mempool.proposed([before as never])
  const received = submissions.receive([before, meanwhile, other].map(({ bytes }) => bytes))
  mempool.proposed([meanwhile as never])
  await received
  expect([...mempool.transactions()].map(({ id }) => id)).toEqual([other.id])
})

test('[LM3] the gossip of one member leaves room for that of another', async () => {
  const { submissions, mempool } = submissionsOf(master)
  const [first, second] = await Promise.all([put('first'), put('second')])
  await Promise.all([
    submissions.receive([new Uint8Array(DEFAULT_LIMITS.gossipBytes)], 'c2'),
    submissions.receive([first.bytes], 'c2'),
    submissions.receive([second.bytes], 'c3'),
  ])
  expect([first, second].map(({ id }) => mempool.get(id) !== undefined)).toEqual([false, true])
})

test('[LM3] the open submissions of one address leave room for those of another', async () => {
  const { submissions } = submissionsOf(standby)
  const { bytes } = await put('large', 'v'.repeat(LIMITS.recordValueBytes))
  const submit = (source: string) => submissions.submit(bytes, source).catch(({ code }) => code)
  const most = Math.floor(DEFAULT_LIMITS.submissionWeight / weightOf(bytes.length))
  for (let count = 0; count < most; count++) void submit('a')
  expect(await submit('a')).toBe('MEMPOOL_FULL')
  void submit('b')
  expect(submissions.open).toBe(most + 1)
})

test('[MB21, MB22] an observer repeats the gossip of a transaction that waits, and tells its client when it has left', async () => {
  const changing = changingWorld({ nodes: 1 })
  makes(changing, admit('c5'))
  changing.run(500)
  const { submissions, mempool, spread } = submissionsOf(changing.masterOf('c5')!)
  const { id, bytes } = await put('through an observer')
  const answer = submissions.submit(bytes).catch(({ message }) => message)
  await expect.poll(() => spread.slice(0, 2), { timeout: 10_000 }).toEqual([id, id])
  makes(changing, eject('c5'))
  changing.run(500)
  expect(await answer).toContain('this member has left the network')
  expect(mempool.size).toBe(0)
  await expect(submissions.submit(bytes)).rejects.toThrow('c5 is a former member')
})

test('submissions have a timer only while one is open', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers())
  const { submissions, execute } = submissionsOf(master)
  const { id, bytes } = await put('timed')
  expect(vi.getTimerCount()).toBe(0)
  const answer = submissions.submit(bytes)
  expect(vi.getTimerCount()).toBe(1)
  execute(id)
  submissions.held(1 as Height)
  await answer
  vi.advanceTimersToNextTimer()
  expect(vi.getTimerCount()).toBe(0)
})

test('[LE36] gossip is admitted as a submission is', async () => {
  const { submissions, mempool } = submissionsOf(master)
  const signer = { network: world.genesis.network, pair: OUTSIDER }
  const [good, refused] = await Promise.all([put('a'), signMint(signer, { to: OUTSIDER.publicKey, amount: 1 })])
  await expect(submissions.submit(refused.bytes)).rejects.toThrow('NOT_A_MINTER')
  await submissions.receive([refused.bytes, good.bytes])
  expect([...mempool.transactions()].map(({ id }) => id)).toEqual([good.id])
})

test('[API32] a refusal names the height of the master, also through a standby', async () => {
  const check = () => ({ ok: false, code: 'QUOTA_EXCEEDED', why: 'none left' }) as const
  const [leading, following] = [
    submissionsOf(master, withMethods(world.application, { check })),
    submissionsOf(standby),
  ]
  const answer = following.submissions.submit((await put('refused')).bytes).catch((error) => error)
  leading.submissions.onPeer(standby.node, asked(following.sent[0]))
  await expect.poll(() => leading.sent.length).toBe(1)
  following.submissions.onPeer(master.node, leading.sent[0] as SubmitResult)
  expect(await answer).toMatchObject({
    code: 'TRANSACTION_REJECTED',
    message: 'QUOTA_EXCEEDED: none left',
    details: { refusal: 'QUOTA_EXCEEDED', height: master.state.chain.tip.height },
  })
})

test.each(['link', 'master', 'mastership'])(
  '[API32] a node that has lost its %s with a transaction on its way passes on no refusal',
  async (lost) => {
    const { submissions, sent, spread, node } = submissionsOf(lost === 'mastership' ? master : standby)
    const answer = submissions.submit((await put('twice')).bytes).catch(({ code }) => code)
    await expect.poll(() => sent.splice(0).length + spread.length).toBe(1)
    node.is = standby
    if (lost === 'link') submissions.linkClosed(master.node)
    else submissions.mastershipChanged()
    await expect.poll(() => sent.length).toBe(1)
    const outcome = {
      ok: false,
      code: 'TRANSACTION_REJECTED',
      why: 'QUOTA_EXCEEDED: none left',
      reason: {},
      master: null,
    } as const
    submissions.onPeer(master.node, { t: 'submitResult', request: asked(sent[0]).request, outcome })
    expect(await answer).toBe('NOT_HELD')
  },
)

test('[LE36] a transaction that was spread and then left out has an unknown outcome, also through a standby', async () => {
  let isRefused = false
  const check = () =>
    isRefused ? ({ ok: false, code: 'QUOTA_EXCEEDED', why: 'none left' } as const) : ({ ok: true } as const)
  const leading = submissionsOf(master, withMethods(world.application, { check }))
  const { id, bytes } = await put('late')
  const answer = leading.submissions.submit(bytes).catch((error) => error)
  await expect.poll(() => leading.spread).toEqual([id])
  isRefused = true
  leading.submissions.leftOut([id])
  expect(await answer).toMatchObject({ code: 'NOT_HELD', message: expect.stringContaining('QUOTA_EXCEEDED') })
  await expect(leading.submissions.submit(bytes)).rejects.toMatchObject({ code: 'TRANSACTION_REJECTED' })

  const { submissions, sent } = submissionsOf(standby)
  const forwarded = submissions.submit(bytes).catch(({ code }) => code)
  for (const [at, code] of ['NOT_HELD', 'TRANSACTION_REJECTED'].entries()) {
    await expect.poll(() => sent.length).toBe(at + 1)
    const outcome = { ok: false, code, why: '', reason: {}, master: null } as const
    submissions.onPeer(master.node, { t: 'submitResult', request: asked(sent[at]).request, outcome })
  }
  expect(await forwarded).toBe('NOT_HELD')
})

test('[LE54] a transaction that was spread and then finds its module busy has an unknown outcome', async () => {
  let isBusy = false
  const check = () => (isBusy ? ({ ok: false, code: 'MODULE_BUSY', why: 'wait' } as const) : ({ ok: true } as const))
  const { submissions, spread } = submissionsOf(master, withMethods(world.application, { check }))
  const { id, bytes } = await put('busy')
  const answer = submissions.submit(bytes).catch(({ code }) => code)
  await expect.poll(() => spread).toEqual([id])
  isBusy = true
  submissions.leftOut([id])
  expect(await answer).toBe('NOT_HELD')
  await expect(submissions.submit(bytes)).rejects.toMatchObject({ code: 'BUSY' })
})

test('[LE54] a module gets no transaction with a forged signature, from a client or from another master', async () => {
  const check = vi.fn<Application['check']>(() => ({ ok: true }))
  const module = withMethods(world.application, { check })
  const ports = { module: 'm', log: { error() {} }, deaths: () => [], load: async () => module }
  const { submissions, mempool } = submissionsOf(master, await bounded(module, ports))
  const { id, bytes } = await put('forged')
  const forged = new Uint8Array(bytes).fill(7, bytes.length - 64)
  await expect(submissions.submit(forged)).rejects.toMatchObject({ code: 'TRANSACTION_SIGNATURE' })
  await submissions.receive([forged])
  expect(check).not.toHaveBeenCalled()
  await submissions.receive([bytes])
  expect(mempool.get(id)).toBeDefined()
})

test.each([
  ['lacks the block too', false, 2, { code: 'NOT_HELD', message: expect.stringContaining('at height 1') }],
  ['has an uncertified receipt', true, 1, { code: 'NOT_HELD' }],
  ['has a certified receipt', true, 2, { height: 1, receipt: { ok: true } }],
  ['has it in a given-up block', true, 2, { code: 'NOT_HELD' }, 1],
])(
  '[HI4] when the master has dropped the result, a follower that %s answers at once',
  async (_, has, tip, expected, givenUpFrom?: number) => {
    const results = { ...standby.state.results, givenUpFrom: (givenUpFrom ?? null) as Height | null }
    const chain = { ...standby.state.chain, tip: { ...standby.state.chain.tip, height: tip as Height } }
    const { submissions, sent, execute } = submissionsOf({ state: { ...standby.state, chain, results } })
    const { id, bytes } = await put('old')
    if (has) execute(id)
    const answer = submissions.submit(bytes).catch((error) => error)
    const outcome = { ...withoutResult(id, 1 as Height), master: null }
    submissions.onPeer(master.node, { t: 'submitResult', request: asked(sent[0]).request, outcome })
    expect(await Promise.race([answer, settled()])).toMatchObject(expected)
  },
)

test('[GU2] a transaction that is forwarded to a claimant just before its grant arrives is in its first block', async () => {
  const election = { ...standby.state.election, role: { kind: 'claiming' } as never }
  const { submissions, mempool, sent, node, execute } = submissionsOf({ state: { ...standby.state, election } })
  const { id, bytes } = await put('early')
  submissions.onPeer('c1-n3' as never, { t: 'submit', request: 7, transaction: bytes })
  await settled()
  node.is = master
  submissions.mastershipChanged()
  await expect.poll(() => mempool.size).toBe(1)
  execute(id)
  submissions.held(1 as Height)
  await expect
    .poll(() => sent.filter(({ t }) => t === 'submitResult'))
    .toMatchObject([{ request: 7, outcome: { ok: true } }])
})

test("[LE32 FL1] a follower lets other keys pass one key's burst, and keeps the order of that key", async () => {
  const { submissions, sent } = submissionsOf(standby)
  const other = { network: world.genesis.network, pair: await generateKeyPair() }
  const all = [
    await put('a'),
    await put('b', 'v'.repeat(30_000)),
    await put('c'),
    await signPut(other, { key: 'd', value: 'v' }),
  ]
  const submit = ({ bytes }: { bytes: Uint8Array }) => void submissions.submit(bytes).catch(() => {})
  const lanes = () =>
    sent.splice(0).map((message) => trafficOf(standby.state.guard, master.node, message, () => {}).lane)
  all.forEach(submit)
  const requests = sent.map((message) => asked(message).request)
  expect(lanes()).toEqual(['chain', 'background', 'background', 'chain'])
  const outcome = { ok: false, code: 'TRANSACTION_REJECTED', why: '', reason: {}, master: null } as const
  for (const request of requests) submissions.onPeer(master.node, { t: 'submitResult', request, outcome })
  submit(await put('e'))
  expect(lanes()).toEqual(['chain'])
})

test('[FL6] a new master passes on together what has waited for it, in batches of 16 and also if one is refused', async () => {
  const { submissions, batches, node } = submissionsOf(standby)
  const waiting = await Promise.all(Array.from({ length: 21 }, (_, n) => put(`waits-${n}`)))
  const forged = waiting.at(-1)!.bytes
  forged[forged.length - 40]! ^= 1
  const answers = waiting.map(({ bytes }) => submissions.submit(bytes).catch(({ code }) => code))
  node.is = master
  submissions.mastershipChanged()
  await answers.at(-1)
  await expect.poll(() => batches).toEqual([16, 4])
})
