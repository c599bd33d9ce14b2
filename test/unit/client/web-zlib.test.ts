import * as node from 'node:zlib'
import { expect, test } from 'vitest'
import * as web from '../../../node-runtime/src/client/web/zlib.ts'

const BITS = new Uint8Array(16_384).fill(7)
const GOOD = new Uint8Array(node.gzipSync(BITS))

test.each([
  ['a list', GOOD],
  ['a longer one', node.gzipSync(new Uint8Array(1e6))],
  ['a wrong checksum', GOOD.with(-8, GOOD.at(-8)! ^ 1)],
  ['a wrong length', GOOD.with(-1, 1)],
  ['a second member', Buffer.concat([GOOD, node.gzipSync('more')])],
])('[API33, DI5] the web file and Node agree on the gzip of a status list: %s', (_, bytes) => {
  const [there, here] = [web, node].map(({ gunzipSync }) => {
    try {
      return Buffer.compare(gunzipSync(bytes, { maxOutputLength: BITS.length }), BITS) === 0
    } catch {
      return false
    }
  })
  expect(there).toBe(here)
})
