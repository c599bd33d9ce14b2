/** The protobuf of a CometBFT node's requests. A request is refused when it is read, or never: afterwards the cluster's log has it. */
import assert from 'node:assert/strict'
import { bytesField, fieldsOf, Message, messageOf } from '../../../node-runtime/src/daemon/engines/cometbft/fields.ts'
import type { ValidatorKey } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { type Ask, readAsk } from '../../../node-runtime/src/daemon/engines/cometbft/privval.ts'
import { golden } from '../target.ts'

/** No parser looks at a signature, and real ones would take most of the time. */
const KEY: ValidatorKey = {
  publicKey: new Uint8Array(32),
  address: '',
  sign: () => new Uint8Array(64),
  verify: () => false,
}

/** The numbers of a request with a vote, and with a proposal. */
const SIGNING = [3, 5]

/** An empty field of each number, as a number and as bytes. */
export const WORDS = Array.from({ length: 12 }, (_, at) =>
  [0, 2].map((type) => String.fromCharCode(8 * at + type, 0)),
).flat()

/** Also votes and proposals alone: inside a request, most changes break the lengths around them. */
export function seeds() {
  const { messages } = golden('cometbft-signer') as { messages: { request: string }[] }
  const requests = messages.map(({ request }) => Buffer.from(request, 'hex'))
  const inner = requests.flatMap((request) => SIGNING.map((at) => new Message(new Message(request).bytes(at)).bytes(1)))
  return [...requests, ...inner.filter(({ length }) => length > 0)]
}

export function check(input: Buffer): void {
  const wrapped = SIGNING.map((number) => messageOf([bytesField(number, messageOf([bytesField(1, input)]))]))
  for (const ask of [input, ...wrapped].map(askIn)) {
    if (ask?.ask !== 'sign') continue
    const { height, round, date } = ask.request
    assert.ok([height, round].every((count) => Number.isSafeInteger(count) && count >= 0))
    for (const answer of [ask.signed(ask.texts(date).map(KEY.sign), date), ask.refused('no')])
      assert.equal(fieldsOf(answer).length, 1)
  }
}

/** `readAsk` declares any `Error`: the link then closes. */
function askIn(input: Uint8Array): Ask | null {
  try {
    return readAsk(input)
  } catch (error) {
    assert.ok(error instanceof Error)
    return null
  }
}
