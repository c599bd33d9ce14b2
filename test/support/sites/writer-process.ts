/**
 * A program of a member: `writer-process.ts KEY-FILE CONTEXT-FILE`, or with addresses in place of the context. It writes steadily until its standard input
 * closes, and prints a line for each write: `ok`, or the error.
 */
import { randomUUID } from 'node:crypto'
import { BatonClient, loadContext, loadKey } from '../../../node-runtime/src/client/index.ts'

const WRITE_EVERY_MS = 100

const [keyFile, ...where] = process.argv.slice(2) as [string, string, ...string[]]
const key = await loadKey(keyFile)
const client = new BatonClient(where[0].endsWith('.json') ? await loadContext(where[0]) : { urls: where })
const writes: Promise<void>[] = []
const timer = setInterval(() => {
  const write = client.execute(key, { kind: 'put', key: `c1/${randomUUID()}`, value: 'written' })
  writes.push(
    write.then(
      () => console.log('ok'),
      (error) => console.log(JSON.stringify(String(error))),
    ),
  )
}, WRITE_EVERY_MS)
process.stdin.resume().once('end', async () => {
  clearInterval(timer)
  await Promise.all(writes)
  await client.close()
})
