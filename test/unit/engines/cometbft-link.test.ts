/** Who gets signatures. That CometBFT accepts the handshake is tested in `e2e/long/cometbft-tcp.test.ts`. */
import { randomBytes } from 'node:crypto'
import { chmodSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { PassThrough } from 'node:stream'
import { afterAll, expect, test } from 'vitest'
import {
  bytesField,
  messageOf,
  textField,
  varintField,
} from '../../../node-runtime/src/daemon/engines/cometbft/fields.ts'
import { Channel } from '../../../node-runtime/src/daemon/engines/cometbft/link/channel.ts'
import { screen } from '../../../node-runtime/src/daemon/engines/cometbft/link/screen.ts'
import { secretConnection } from '../../../node-runtime/src/daemon/engines/cometbft/link/secret-connection.ts'
import { cometbftSigner } from '../../../node-runtime/src/daemon/engines/cometbft/signer.ts'
import { preparedSocketPath } from '../../../node-runtime/src/daemon/engines/socket-path.ts'
import { folder, GOOD, problemsIn } from '../config/fixture.ts'

const path = folder()
afterAll(() => rmSync(path, { recursive: true }))

/** Two ends of a wire. `carry` says what arrives. */
function wire() {
  const streams = [new PassThrough(), new PassThrough()]
  const line = { carry: (bytes: Uint8Array): Uint8Array => bytes }
  const ends = streams.map((stream, at) => {
    const parts = stream[Symbol.asyncIterator]()
    return new Channel(
      async () => (await parts.next()).value,
      (bytes) => streams[1 - at]!.write(line.carry(bytes)),
    )
  })
  return { line, ends }
}

test('a message of several frames arrives whole, and a repeated frame is refused', async () => {
  const { line, ends } = wire()
  const [a, b] = await Promise.all(ends.map((end) => secretConnection(end)))
  const long = randomBytes(2 ** 20)
  b!.send(long)
  expect(long.equals(await a!.receive(long.length))).toBe(true)
  line.carry = (bytes) => Buffer.concat([bytes, bytes])
  a!.send(Buffer.of(7))
  expect(await b!.receive()).toEqual(Buffer.of(7))
  await expect(b!.receive()).rejects.toThrow('authenticate')
})

test.each([
  ['of small order', 32, /deriv/i],
  ['that is too short', 31, /no X25519 key/],
  ['that is too long', 20_000, /20004 bytes/],
])('a handshake with a key %s fails', async (_, length, why) => {
  const [a, b] = wire().ends
  b!.send(messageOf([bytesField(1, new Uint8Array(length))]))
  await expect(secretConnection(a!)).rejects.toThrow(why)
})

test('[SG1] the cluster is not asked for another chain, a height far above the chain, or a place that does not exist', async () => {
  const heights: number[] = []
  const signer = cometbftSigner({
    key: { publicKey: new Uint8Array(32), address: '' },
    signing: () => ({ finish: () => [Buffer.from('SIGNED')] }),
    screen: (ask) => screen({ chain: 'ours', knownHeight: () => 5, readHeight: async () => 50 }, ask),
    async ask({ height, date }) {
      heights.push(height)
      return { signs: true, date }
    },
    onAnswered: () => undefined,
  })
  const answer = async (chain: string, height: number) => {
    const vote = bytesField(1, messageOf([varintField(1, 1), varintField(2, height)]))
    return Buffer.from(await signer(messageOf([bytesField(3, messageOf([vote, textField(2, chain)]))]))).toString()
  }
  expect(await answer('theirs', 6)).toContain('for the chain ours')
  expect(await answer('ours', 61)).toContain('only at height 50')
  await expect(answer('ours', -1)).rejects.toThrow('no height -1')
  expect(await answer('ours', 51)).toContain('SIGNED')
  expect(heights).toEqual([51])
})

test('a socket that does not fit into the data folder is in a folder that only this user can reach', () => {
  const long = `/${'d'.repeat(120)}`
  const socket = preparedSocketPath(long, 'signer.sock', path)
  expect(preparedSocketPath(long, 'signer.sock', path)).toBe(socket)
  chmodSync(dirname(socket), 0o777)
  expect(() => preparedSocketPath(long, 'signer.sock', path)).toThrow('other users can reach')
})

const REST = 'rpc = "http://127.0.0.1:1"\nchain = "ours"'
test.each([
  [`signer = "127.0.0.1:2"\n${REST}`, []],
  [`signer = "192.0.2.1:2"\n${REST}`, ['set engine.trustNetwork']],
  [`signer = "192.0.2.1:2"\ntrustNetwork = true\n${REST}`, []],
  ['program = ["cosmovisor", "run"]', []],
  ['program = ["", "run"]', ['engine.program must begin with a program']],
  [`signer = "127.0.0.1:2"\nprogram = "simd"\n${REST}`, ['engine.program is not started']],
  ['signer = "127.0.0.1:2"', ['needs engine.rpc', 'needs engine.chain']],
  ['chain = "ours"', ['needs engine.signer']],
])('the settings %j have the problems %j', (lines, problems) => {
  const text = `${GOOD}[engine]\nkind = "cometbft"\nhome = "home"\nkey = "key.json"\n${lines}`
  expect(problemsIn(text, path)).toEqual(problems.map((part) => expect.stringContaining(part)))
})
