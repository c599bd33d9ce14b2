/** The signer's messages, compared with those of CometBFT's own one, which `test/golden/cometbft-signer.go` recorded. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fromHex, toHex } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { NOTHING_SIGNED } from '@baton/shared/core/mastership/signer/sign-rules'
import { afterAll, expect, test } from 'vitest'
import {
  bytesField,
  delimited,
  Message,
  messageOf,
  varintField,
} from '../../../node-runtime/src/daemon/engines/cometbft/fields.ts'
import { readValidatorKey } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { KeyFile } from '../../../node-runtime/src/daemon/engines/cometbft/key-file.ts'
import { SignerLink } from '../../../node-runtime/src/daemon/engines/cometbft/link/signer-link.ts'
import { readAsk } from '../../../node-runtime/src/daemon/engines/cometbft/privval.ts'
import { RecentVotes, unlessLong } from '../../../node-runtime/src/daemon/engines/cometbft/recent-votes.ts'
import { extensionSignBytes, VOTE } from '../../../node-runtime/src/daemon/engines/cometbft/sign-bytes.ts'
import { cometbftSigner, signWithKey } from '../../../node-runtime/src/daemon/engines/cometbft/signer.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-signer-'))
afterAll(() => rmSync(folder, { recursive: true }))

const recorded = JSON.parse(readFileSync(join(import.meta.dirname, '../../golden/cometbft-signer.json'), 'utf8')) as {
  readonly key: unknown
  readonly messages: readonly { readonly what: string; readonly request: string; readonly answer: string }[]
}
const keyFile = join(folder, 'key.json')
writeFileSync(keyFile, JSON.stringify(recorded.key))
const key = readValidatorKey(new KeyFile({ keyFile, passphraseFile: null }))
const signs = cometbftSigner({
  key,
  signing: signWithKey(key),
  ask: async ({ date }) => ({ signs: true, date }),
  onAnswered: () => undefined,
})
const requestOf = (what: string) => fromHex(recorded.messages.find((each) => each.what === what)!.request)!

const answerTo = (what: string) => recorded.messages.find((each) => each.what === what)!.answer

test('the answer to a public key has the one of CometBFT’s own signer, and the fields of version 1.0 after it', async () => {
  const answer = new Message(await signs(requestOf('public key')))
  const own = new Message(fromHex(answerTo('public key'))!)
  const [both, before1] = [new Message(answer.bytes(2)), new Message(own.bytes(2))]
  expect(toHex(both.bytes(1))).toBe(toHex(before1.bytes(1)))
  expect([toHex(both.bytes(3)), both.text(4)]).toEqual([toHex(key.publicKey), 'ed25519'])
})

test('[SG1] a request of version 1.0 to sign any bytes is refused, and the connection stays open', async () => {
  const request = messageOf([bytesField(9, messageOf([bytesField(1, Uint8Array.of(1, 2, 3))]))])
  const answer = new Message(await signs(request))
  expect(new Message(answer.bytes(10)).has(1)).toBe(false)
  expect(new Message(new Message(answer.bytes(10)).bytes(2)).text(2)).toBe('Baton signs only votes and proposals')
})

test.each(recorded.messages.filter(({ what }) => what !== 'public key'))(
  '[SG1] the answer to a $what is that of CometBFT’s own signer',
  async ({ request, answer }) => {
    expect(toHex(await signs(fromHex(request)!))).toBe(answer)
  },
)

test('[SG1] a precommit with a malformed extension is refused before the cluster is asked', () => {
  const vote = new Message(new Message(new Message(requestOf('precommit')).bytes(3)).bytes(1))
  const malformed = messageOf([...vote.fields, varintField(9, 0)])
  expect(() => readAsk(messageOf([bytesField(3, messageOf([bytesField(1, malformed)]))]))).toThrow(
    'field 9 has another type',
  )
})

test('[SG1] a vote that differs only in its date has the same content, and gets the first date', () => {
  const first = readAsk(requestOf('precommit'))
  const other = readAsk(requestOf('precommit with an extension'))
  if (first.ask !== 'sign' || other.ask !== 'sign') throw new Error('both ask to sign')
  expect(first.request).toMatchObject({ height: 7, round: 1, step: 'precommit' })
  expect(other.request.content).not.toBe(first.request.content)
  expect(other.request.block).toBe(first.request.block)
  const date = Uint8Array.of(8, 1)
  const redated = toHex(first.signed(first.texts(date).map(key.sign), date))
  expect(redated).toContain('2a020801')
  expect(redated).not.toContain(toHex(first.request.date))
})

test('[SG1] a vote extension of 1 MiB is signed, and no answer is longer than CometBFT reads', () => {
  const request = new Message(new Message(requestOf('precommit with an extension')).bytes(3))
  const vote = messageOf([...new Message(request.bytes(1)).fields, bytesField(9, new Uint8Array(2 ** 20))])
  const ask = readAsk(messageOf([bytesField(3, messageOf([...request.fields, bytesField(1, vote)]))]))
  if (ask.ask !== 'sign') throw new Error('it asks to sign')
  const signed = ask.signed(ask.texts(ask.request.date).map(key.sign), ask.request.date)
  const signature = new Message(new Message(new Message(signed).bytes(4)).bytes(1)).bytes(10)
  expect(key.verify(extensionSignBytes(new Message(vote), ask.chain), signature)).toBe(true)
  expect(Math.max(signed.length, ask.refused('no').length)).toBeLessThan(10 * 1_024)
})

test.each([2_100, 9_000, 2 ** 20])(
  '[SG15] a standby has a vote with an extension of %i bytes before its log entry, and its signatures with the next request; an ordinary node gets it only as next master',
  async (bytes) => {
    const [standby, ordinary] = [new RecentVotes(() => undefined), new RecentVotes(() => undefined)]
    const master = cometbftSigner({
      key,
      signing: signWithKey(key),
      votes: new RecentVotes((request, answered) => {
        standby.heard(request, answered)
        ordinary.heard(unlessLong(request), unlessLong(answered))
      }),
      async ask({ date }, beforeLogWrite) {
        beforeLogWrite!(date)
        expect(standby.at(7)).toHaveLength(1)
        return { signs: true, date }
      },
      onAnswered: () => undefined,
    })
    const request = new Message(new Message(requestOf('precommit')).bytes(3))
    const vote = messageOf([...new Message(request.bytes(1)).fields, bytesField(VOTE.extension, new Uint8Array(bytes))])
    standby.heard(Uint8Array.of(0xff), new Uint8Array(0))
    await master(messageOf([bytesField(3, messageOf([...request.fields, bytesField(1, vote)]))]))
    expect([standby.at(7)[0]!.signed, standby.at(6)]).toEqual([null, []])
    await master(requestOf('proposal'))
    const signed = new Message(standby.at(7)[0]!.signed!)
    expect(signed.bytes(VOTE.extension).length).toBe(bytes)
    expect(key.verify(extensionSignBytes(signed, request.text(2)), signed.bytes(VOTE.extensionSignature))).toBe(true)
    expect(ordinary.at(7)).toEqual([])
    for (const _ of [1, 2]) standby.passOn((request, answered) => ordinary.heard(request, answered))
    expect(ordinary.at(7).map(({ signed }) => sha256(signed!))).toEqual([sha256(standby.at(7)[0]!.signed!)])
  },
)

test('[SG15] a master that has restarted gets the requests of a stalled height from another node', () => {
  const [other, master] = [new RecentVotes(() => undefined), new RecentVotes(() => undefined)]
  const stepsAfter = (stalledAt?: number) => {
    other.passOn((request, answered) => master.heard(request, answered), stalledAt)
    return master.at(7).map(({ request }) => request.step)
  }
  for (const step of ['proposal', 'prevote'] as const) other.heard(requestOf(step), new Uint8Array(0))
  expect([stepsAfter(), stepsAfter(6), stepsAfter(7)]).toEqual([[], [], ['prevote']])
})

test('a refusal names the last signature, and CometBFT reads it as an error', async () => {
  const last = { height: 9, round: 0, step: 'prevote' } as const
  const refuses = cometbftSigner({
    key,
    signing: signWithKey(key),
    ask: async () => ({ signs: false, why: 'this node is not master', last }),
    onAnswered: () => undefined,
  })
  const answer = Buffer.from(await refuses(requestOf('prevote')))
  expect(answer.toString()).toContain('this node is not master; last signed: prevote 9/0')
  expect(NOTHING_SIGNED.last).toBeNull()
})

test.each([
  ['no JSON', 'not a key', /pub_key and priv_key/],
  ['a key of another type', JSON.stringify(recorded.key).replace('PrivKeyEd25519', 'PrivKeySecp256k1'), /Secp256k1/],
  ['a pair that does not fit', JSON.stringify(recorded.key).replace('vEbimnT', 'vEbimnU'), /does not fit/],
  ['a damaged seed', JSON.stringify(recorded.key).replace('oH1Qc36', 'oH1Qc37'), /is damaged/],
])('%s is refused as a key, with the reason', (_, text, why) => {
  const file = join(folder, 'wrong.json')
  writeFileSync(file, text)
  expect(() => readValidatorKey(new KeyFile({ keyFile: file, passphraseFile: null }))).toThrow(why)
})

test('requests that arrive in pieces or together are answered in order, and a closed connection is dialled again', async () => {
  const path = join(folder, 'signer.sock')
  const { promise, resolve } = Promise.withResolvers<Socket>()
  let accept = resolve
  const server = createServer((socket) => accept(socket)).listen(path)
  const link = new SignerLink({ address: { path }, answer: signs, failed: () => undefined })
  link.start()
  const answers = async (socket: Socket, pieces: readonly Uint8Array[], length: number): Promise<string> => {
    let received = Buffer.alloc(0)
    const all = new Promise<string>((done) => {
      socket.on('data', (data: Buffer) => {
        received = Buffer.concat([received, data])
        if (received.length >= length) done(toHex(received))
      })
    })
    for (const piece of pieces) {
      socket.write(piece)
      await new Promise((later) => setTimeout(later, 5))
    }
    return all
  }
  try {
    const [ping, vote] = [delimited(requestOf('ping')), delimited(requestOf('prevote'))]
    const both = Buffer.concat([ping, vote])
    const expected = ['ping', 'prevote'].map((what) => {
      return toHex(delimited(fromHex(answerTo(what))!))
    })
    const first = await promise
    const length = expected.join('').length / 2
    expect(await answers(first, [both.subarray(0, 5), both.subarray(5)], length)).toBe(expected.join(''))
    const again = Promise.withResolvers<Socket>()
    accept = again.resolve
    first.destroy()
    expect(await answers(await again.promise, [ping], 3)).toBe(expected[0])
  } finally {
    link.stop()
    server.close()
  }
})
