/** What a relay tells a node on its session. A relay is trusted with nothing, and its words end in the paths of requests. */
import assert from 'node:assert/strict'
import { type News, readNews } from '../../../node-runtime/src/daemon/links/relay/protocol.ts'

const VALID: readonly News[] = [
  { t: 'here', names: ['c1/c1-n1', 'c2/c2-n3'] },
  { t: 'gone', name: 'c1/c1-n1', reset: true },
  { t: 'call', ticket: 'mJ3x_0-aZ9' },
]

export function seeds() {
  return VALID.map((news) => Buffer.from(JSON.stringify(news)))
}

export function check(input: Buffer): void {
  const news = readNews(input.toString())
  if (news === null) return
  assert.deepEqual(readNews(JSON.stringify(news)), news)
  if (news.t === 'call') assert.equal(encodeURIComponent(news.ticket), news.ticket)
}
