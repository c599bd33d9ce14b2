/** A program's side of the write-ahead log (WL1), for tests and the benchmark. */
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { socketPath } from '../../../node-runtime/src/daemon/engines/socket-path.ts'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'

export function framed(...records: readonly (string | Buffer)[]): Buffer {
  return Buffer.concat(
    records.flatMap((record) => {
      const length = Buffer.alloc(4)
      length.writeUInt32BE(Buffer.byteLength(record))
      return [length, typeof record === 'string' ? Buffer.from(record) : record]
    }),
  )
}

export function recordsIn(body: Buffer): string[] {
  const records: string[] = []
  for (let at = 0; at < body.length; at += 4 + body.readUInt32BE(at))
    records.push(body.toString('utf8', at + 4, at + 4 + body.readUInt32BE(at)))
  return records
}

/** A refusal throws an error whose message begins with the status and the code, such as `409 LOWER_TOKEN`. */
export class LogClient {
  readonly socket: string
  writer: string | null = null

  constructor({ dataFolder }: Pick<NodeFiles, 'dataFolder'>) {
    this.socket = socketPath(dataFolder, 'engine.sock')
  }

  /** Resolves before the body of the answer is read. */
  async post(call: string, body?: Buffer): Promise<IncomingMessage> {
    const headers = this.writer === null ? {} : { 'baton-writer': this.writer }
    const asking = request({ socketPath: this.socket, path: `/v1/${call}`, method: 'POST', headers }).end(body)
    const [response] = (await once(asking, 'response')) as [IncomingMessage]
    // The node may die while a refused body is still being sent.
    asking.on('error', () => undefined)
    if (response.statusCode! < 300) return response
    const { error, message } = JSON.parse(`${await buffer(response)}`)
    throw new Error(`${response.statusCode} ${error}: ${message}`)
  }

  async read(): Promise<Buffer> {
    const response = await this.post('read')
    this.writer = String(response.headers['baton-writer'])
    return buffer(response)
  }

  /** Resolves with the size of the log. */
  async append(body: Buffer, call: 'append' | 'checkpoint' = 'append'): Promise<number> {
    const response = await this.post(call, body)
    await once(response.resume(), 'end')
    return Number(response.headers['baton-log-bytes'])
  }

  checkpoint(body: Buffer): Promise<number> {
    return this.append(body, 'checkpoint')
  }
}
