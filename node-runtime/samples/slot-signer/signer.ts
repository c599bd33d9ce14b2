/**
 * Guards a signer as a BFT engine would: at most one value for each slot, and no slot below the last one.
 *
 *     node signer.ts KEY.pem NODE=HOST:PORT...
 *     curl -d VALUE http://HOST:PORT/7
 */
import { createPrivateKey, sign } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, request } from 'node:http'
import { buffer, text } from 'node:stream/consumers'

const [keyFile, ...addresses] = process.argv.slice(2)
const key = createPrivateKey(readFileSync(keyFile!))
const own = addresses.map((one) => one.split('=')).find(([node]) => node === process.env.BATON_NODE)
const { hostname, port } = new URL(`http://${own?.[1]}`)

/** A call that fails ends the process, as an unhandled rejection. Baton starts it again if this node is still master. */
async function call(name: 'read' | 'checkpoint', writer = '', record?: Buffer) {
  const options = { socketPath: process.env.BATON_LOG!, path: `/v1/${name}`, method: 'POST' }
  const asking = request({ ...options, headers: { 'baton-writer': writer }, signal: AbortSignal.timeout(20_000) })
  const length = Buffer.alloc(4)
  length.writeUInt32BE(record?.length ?? 0)
  asking.end(record && Buffer.concat([length, record]))
  const [response] = (await once(asking, 'response')) as [IncomingMessage]
  const body = await buffer(response)
  if (response.statusCode! >= 300) throw new Error(`${name}: ${body}`)
  return { writer: String(response.headers['baton-writer']), body }
}

// Each record is a checkpoint, so the log has at most one.
const { writer, body } = await call('read')
let last: { slot: number; value: string } = body.length > 0 ? JSON.parse(`${body.subarray(4)}`) : { slot: -1 }
let stored: Promise<unknown> = Promise.resolve()

createServer(async (incoming, response) => {
  const value = await text(incoming).catch(() => null)
  const slot = Number(incoming.url!.slice(1))
  if (value === null || !Number.isSafeInteger(slot) || slot < last.slot || (slot === last.slot && value !== last.value))
    return void response.writeHead(409).end(`the last slot is ${last.slot}\n`)
  last = { slot, value }
  const record = Buffer.from(JSON.stringify(last))
  // Persist, then send. The checkpoints go one after the other, so that an earlier one cannot replace a later one.
  stored = stored.then(() => call('checkpoint', writer, record))
  await stored
  response.end(`${sign(null, record, key).toString('base64')}\n`)
}).listen(Number(port), hostname)
