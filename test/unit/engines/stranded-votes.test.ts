/** SG15: when a master signs a vote that its daemon does not ask for now. `e2e/long/cometbft-steps.test.ts` hands such votes to real daemons. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { join } from 'node:path'
import type { Log } from '@baton/shared/base/log'
import { expect, onTestFinished, test, vi } from 'vitest'
import { bytesField, Message, messageOf } from '../../../node-runtime/src/daemon/engines/cometbft/fields.ts'
import { Channel } from '../../../node-runtime/src/daemon/engines/cometbft/link/channel.ts'
import { secretConnection } from '../../../node-runtime/src/daemon/engines/cometbft/link/secret-connection.ts'
import { pong, readAsk, type SignAsk, voteIn } from '../../../node-runtime/src/daemon/engines/cometbft/privval.ts'
import { RecentVotes } from '../../../node-runtime/src/daemon/engines/cometbft/recent-votes.ts'
import { type StrandedPorts, StrandedVotes } from '../../../node-runtime/src/daemon/engines/cometbft/stranded-votes.ts'

const { messages } = JSON.parse(readFileSync(join(import.meta.dirname, '../../golden/cometbft-signer.json'), 'utf8'))
const recorded = (what: string, part: 'request' | 'answer' = 'request') =>
  Buffer.from(messages.find((one: { what: string }) => one.what === what)[part], 'hex')
const PRECOMMIT = recorded('precommit')
const { request } = readAsk(PRECOMMIT) as SignAsk
const refuse = async (bytes: Uint8Array) => {
  const ask = readAsk(bytes)
  return ask.ask === 'sign' ? ask.refused('this node is not master') : pong()
}

/** Its cluster refuses every signature. */
function strandedVotes(more: Partial<StrandedPorts> = {}) {
  const sign = vi.fn<StrandedPorts['sign']>(async () => null)
  const recent = new RecentVotes(() => undefined)
  recent.asked(PRECOMMIT)
  const stranded = new StrandedVotes({
    url: '',
    address: 'AB',
    lastSigned: () => request,
    recent,
    ruleFor: () => 'repeat',
    sign,
    shown: () => [],
    listenAddress: () => null,
    onHanded() {},
    onSignedLate() {},
    log: { warn: expect.unreachable } as unknown as Log,
    ...more,
  })
  return { stranded, sign }
}

/** A daemon that is deciding the height of `PRECOMMIT` without any vote, and takes those of a peer. Its cluster signs. */
async function withDaemon(more: Partial<StrandedPorts>) {
  const votes: Uint8Array[] = []
  const round_state = { 'height/round/step': `${request.height}/0/6`, height_vote_set: [] }
  const rpc = createServer((_, response) => response.end(JSON.stringify({ result: { round_state } })))
  const p2p = createTcpServer(async (socket) => {
    const channel = await secretConnection(Channel.of(socket.on('error', () => {})))
    // Both sides describe themselves. Then come the vote and a ping, which gets a pong.
    channel.send(messageOf([]))
    await channel.receive()
    votes.push(new Message(await channel.receive()).bytes(3))
    await channel.receive()
    channel.send(messageOf([bytesField(2, new Uint8Array(0))]))
  })
  await Promise.all([rpc, p2p].map((server) => once(server.listen(0, '127.0.0.1'), 'listening')))
  onTestFinished(() => void [rpc.close(), p2p.close()])
  const [url, peers] = [rpc, p2p].map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`)
  const log = { info() {}, warn: expect.unreachable } as unknown as Log
  const { stranded, sign } = strandedVotes({ url: `http://${url}`, listenAddress: () => peers!, log, ...more })
  sign.mockResolvedValue(voteIn(recorded('precommit', 'answer'), PRECOMMIT))
  return { stranded, sign, votes }
}

test('[SG15] a lacking vote is handed over at the first block of a chain that begins above 1', async () => {
  expect(request.height).toBeGreaterThan(1)
  const onHanded = vi.fn()
  const { stranded, sign, votes } = await withDaemon({ onHanded })
  const clock = vi.spyOn(performance, 'now')
  onTestFinished(() => clock.mockRestore())
  for (const at of [0, 2_000]) {
    clock.mockReturnValue(at)
    await stranded.look(0, true)
  }
  expect([sign.mock.calls.length, votes.length, onHanded.mock.calls.length]).toEqual([1, 1, 1])
})

test.each([0, request.height - 1])(
  '[SG15] a late vote that the daemon has got counts once, and is not signed again: last block %i',
  async (decided) => {
    const onSignedLate = vi.fn()
    const { stranded, sign, votes } = await withDaemon({ onSignedLate })
    await stranded.inTurnWith(refuse)(PRECOMMIT)
    await stranded.signLate(decided)
    await stranded.signLate(decided)
    expect([sign.mock.calls, votes.length, onSignedLate.mock.calls]).toEqual([[[PRECOMMIT]], 1, [[request]]])
  },
)

test('[SG15] a new master signs the vote that it has just refused, before the next request of its daemon', async () => {
  const { stranded, sign } = strandedVotes()
  const signer = stranded.inTurnWith(refuse)
  const order: string[] = []
  sign.mockImplementation(() => new Promise(setImmediate).then(() => order.push('late')).then(() => null))
  await Promise.all([
    signer(PRECOMMIT),
    signer(recorded('ping')),
    stranded.signLate(request.height),
    signer(recorded('proposal')).then(() => order.push('next')),
  ])
  expect([sign.mock.calls, order]).toEqual([[[PRECOMMIT]], ['late', 'next']])
})

test.each([
  ['was signed', { signer: async () => recorded('precommit', 'answer') }],
  ['is a proposal', { bytes: recorded('proposal'), decided: 0 }],
  ['is for a height before the last block', { decided: request.height + 1 }],
  ['breaks the lock of an earlier master', { rule: 'abstain' }],
  ['came from a process that has ended', { hasEnded: true }],
] as const)('[SG15] a new master signs nothing late if the last request %s', async (_, given) => {
  const usual = { signer: refuse, bytes: PRECOMMIT, decided: request.height, rule: 'sign', hasEnded: false } as const
  const { signer, bytes, decided, rule, hasEnded } = { ...usual, ...given }
  const { stranded, sign } = strandedVotes({ ruleFor: () => rule })
  await stranded.inTurnWith(signer)(bytes)
  if (hasEnded) stranded.forget()
  await stranded.signLate(decided)
  expect(sign).not.toHaveBeenCalled()
})

test.each(['is refused', 'throws'])(
  '[SG15] a repeated signature that %s is tried again only after 5 s',
  async (how) => {
    const round_state = { 'height/round/step': `${request.height}/0/6`, height_vote_set: [] }
    const daemon = createServer((_, response) => response.end(JSON.stringify({ result: { round_state } })))
    await once(daemon.listen(0, '127.0.0.1'), 'listening')
    const clock = vi.spyOn(performance, 'now')
    onTestFinished(() => void [clock.mockRestore(), daemon.close()])
    const { stranded, sign } = strandedVotes({
      url: `http://127.0.0.1:${(daemon.address() as AddressInfo).port}`,
      log: { warn() {} } as never,
    })
    if (how === 'throws') sign.mockRejectedValue(new Error('the signer has failed'))
    const counts = []
    for (const at of [0, 2_000, 2_500, 6_999, 7_000]) {
      clock.mockReturnValue(at)
      await stranded.look(request.height - 1, true)
      counts.push(sign.mock.calls.length)
    }
    expect(counts).toEqual([0, 1, 1, 1, 2])
  },
)

test.each([
  ['has more than two thirds of the prevotes in its own step', {}, 1],
  ['has only two thirds', { power: 2 }, 0],
  ['still waits for the proposal', { step: 3 }, 0],
  ['counts the prevotes', { step: 5 }, 0],
  ['belongs to a standby', { isMaster: false }, 0],
  ['has a cluster that has precommitted meanwhile', { rule: 'refuse' }, 0],
  ['has asked for a precommit meanwhile', { last: 'precommit' }, 0],
])(
  '[SG15] a precommit for no block goes only to a daemon that would never ask: one that %s',
  async (_, given, count) => {
    const { power, step, isMaster, rule, last } = {
      rule: 'sign',
      last: 'prevote',
      power: 3,
      step: 4,
      isMaster: true,
      ...given,
    }
    const bytes = recorded('prevote')
    const { request: prevote } = readAsk(bytes) as SignAsk
    const { height, round } = prevote
    const votes = { round, prevotes: ['Vote{0:AB '], precommits: [], prevotes_bit_array: `BA{3:xxx} ${power}/3 = 1.00` }
    const round_state = { 'height/round/step': `${height}/${round}/${step}`, height_vote_set: [votes] }
    const daemon = createServer((_, response) => response.end(JSON.stringify({ result: { round_state } })))
    await once(daemon.listen(0, '127.0.0.1'), 'listening')
    const clock = vi.spyOn(performance, 'now')
    onTestFinished(() => void [clock.mockRestore(), daemon.close()])
    const url = `http://127.0.0.1:${(daemon.address() as AddressInfo).port}`
    const { stranded, sign } = strandedVotes({ url, lastSigned: () => prevote, ruleFor: () => rule as 'sign' })
    await stranded.inTurnWith(refuse)(recorded(last))
    for (const at of [0, 2_000, 2_500]) {
      clock.mockReturnValue(at)
      await stranded.look(height - 1, isMaster)
    }
    const asked = sign.mock.calls.map(([one]) => (readAsk(one) as SignAsk).request)
    expect(asked).toMatchObject(
      Array(count).fill({ chain: prevote.chain, height, round, step: 'precommit', block: null }),
    )
  },
)
