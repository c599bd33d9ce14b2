/** An ABCI application with the results of CometBFT's `kvstore`. It can compute wrong ones, halt, dismiss a validator, execute slowly, and send long vote extensions. */
import { createServer, type Server } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { BinaryWriter } from '@bufbuild/protobuf/wire'
import {
  bytesField,
  delimited,
  type Field,
  firstFrame,
  Message,
  messageOf,
  textField,
  varintField,
} from '../../../node-runtime/src/daemon/engines/cometbft/fields.ts'
import type { CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'

/** Numbers in the oneof of `Request`. That of the answer is the next one. */
const REQUEST = {
  info: 3,
  initChain: 5,
  commit: 11,
  prepareProposal: 16,
  processProposal: 17,
  extendVote: 18,
  verifyExtension: 19,
  finalizeBlock: 20,
} as const
const MESSAGE_BYTES = 2 ** 24
const HASH_BYTES = 8

export class TestApplication {
  isWrong = false
  extensionBytes = 0
  /** From this height on CometBFT ends its consensus and goes on answering, as at the upgrade height of a Cosmos chain. */
  haltsAt = Number.POSITIVE_INFINITY
  /** The block of this height takes so long, once. */
  slow: { readonly height: number; readonly ms: number } | null = null
  /** Every block takes so long. */
  blockMs = 0
  /** The block of this height takes the validator with this Ed25519 key out of the set. */
  dismisses: { readonly height: number; readonly key: Uint8Array } | null = null
  readonly #server: Server
  #transactions = 0
  #height = 0
  #hash = hashOf(0)

  constructor(port: number) {
    this.#server = createServer((socket) => {
      let received = Buffer.alloc(0)
      let answered = Promise.resolve()
      socket.on('error', () => undefined)
      socket.on('data', (part: Buffer) => {
        received = Buffer.concat([received, part])
        for (let frame = firstFrame(received, MESSAGE_BYTES); frame !== null;) {
          received = received.subarray(frame.end)
          const message = new Message(frame.message)
          answered = answered.then(async () => {
            await this.#delay(message)
            if (!socket.destroyed) socket.write(delimited(this.#answer(message)))
          })
          frame = firstFrame(received, MESSAGE_BYTES)
        }
      })
    }).listen(port, '127.0.0.1')
  }

  stop(): void {
    this.#server.close()
  }

  async #delay(message: Message): Promise<void> {
    const { slow } = this
    if (message.fields[0]!.number !== REQUEST.finalizeBlock) return
    if (this.blockMs > 0) await sleep(this.blockMs, undefined, { ref: false })
    if (slow?.height !== new Message(message.bytes(REQUEST.finalizeBlock)).integer(5)) return
    this.slow = null
    await sleep(slow.ms, undefined, { ref: false })
  }

  #answer(message: Message): Uint8Array {
    const { number } = message.fields[0]!
    const request = new Message(message.bytes(number))
    return messageOf([bytesField(number + 1, messageOf(this.#fieldsFor(number, request)))])
  }

  /** An update without a power removes the validator. */
  #validatorUpdates(): readonly Field[] {
    if (this.dismisses?.height !== this.#height) return []
    const { key } = this.dismisses
    const before1 = bytesField(1, messageOf([bytesField(1, key)]))
    const since1 = [bytesField(3, key), textField(4, 'ed25519')]
    return [bytesField(3, messageOf([before1, ...since1]))]
  }

  #fieldsFor(number: number, request: Message): readonly Field[] {
    switch (number) {
      case REQUEST.info:
        return [varintField(3, 1), varintField(4, this.#height), bytesField(5, this.#hash)]
      case REQUEST.initChain:
        return [bytesField(3, this.#hash)]
      case REQUEST.prepareProposal:
        return transactionsIn(request, 2).map((field) => ({ ...field, number: 1 }))
      case REQUEST.extendVote:
        return [bytesField(1, new Uint8Array(this.extensionBytes).fill(this.#height))]
      case REQUEST.processProposal:
      case REQUEST.verifyExtension:
        return [varintField(1, 1)]
      case REQUEST.finalizeBlock: {
        const transactions = transactionsIn(request, 1)
        // One result too many.
        if (request.integer(5) >= this.haltsAt)
          return [...transactions, null].map(() => bytesField(2, new Uint8Array(0)))
        this.#transactions += transactions.length
        this.#height = request.integer(5)
        this.#hash = hashOf(this.#transactions + (this.isWrong ? 1 : 0))
        return [
          ...transactions.map(() => bytesField(2, new Uint8Array(0))),
          ...this.#validatorUpdates(),
          bytesField(5, this.#hash),
        ]
      }
      default:
        return []
    }
  }
}

/** Gives every node of the chain an application of its own, and returns them by the names of the nodes. */
export async function giveApplications(chain: CometbftChain): Promise<ReadonlyMap<string, TestApplication>> {
  const ports = await freePorts(chain.homes.length)
  return new Map(
    chain.homes.map((home, at) => {
      chain.configure(home, { proxy_app: `tcp://127.0.0.1:${ports[at]}` })
      return [home.name, new TestApplication(ports[at]!)]
    }),
  )
}

function transactionsIn({ fields }: Message, number: number): readonly Field[] {
  return fields.filter((field) => field.number === number)
}

/** As `kvstore` does: the number of transactions so far. */
function hashOf(transactions: number): Uint8Array {
  const hash = new Uint8Array(HASH_BYTES)
  hash.set(new BinaryWriter().sint64(transactions).finish())
  return hash
}
