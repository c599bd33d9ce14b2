import type { Log, LogFields } from '@baton/shared/base/log'
import { expect, test } from 'vitest'
import { createLogger } from '../../../node-runtime/src/cli/logger.ts'

const BASE = { node: 'c1-a', cluster: 'c1' }

async function written(write: (log: Log) => void, readable = false): Promise<readonly string[]> {
  const lines: string[] = []
  write(await createLogger({ level: 'info', base: BASE, readable, to: { write: (line) => void lines.push(line) } }))
  return lines
}

test('a log line is one JSON object with the node, its level, time and message', async () => {
  const lines = await written((log) => {
    log.debug({}, 'not written')
    log.with({ peer: 'c1-b' }).warn({ reason: 'lost' }, 'link closed')
    log.error({}, 'second')
  })
  const [first, second] = lines.map((line) => JSON.parse(line))
  expect(first).toMatchObject({ level: 'warn', ...BASE, peer: 'c1-b', reason: 'lost', msg: 'link closed' })
  expect(first.at).toBeGreaterThan(0)
  expect(second.peer).toBeUndefined()
})

test('a log line has no key twice: a field with the name of a field of the logger moves into `about`', async () => {
  // The type refuses these names, so the object is put together at run time, as by a spread.
  const other = (fields: Record<string, unknown>): LogFields => fields
  const lines = await written((log) => {
    log.info(other({ event: 'revoked', node: 'c1-b', at: 7 }), 'another node')
    // @ts-expect-error: the same in plain sight does not compile
    log.info({ cluster: 'c2' }, 'another cluster')
    log.with({ peer: 'c1-b' }).info({ peer: 'c1-c' }, 'another peer')
    log.with(other({ node: 'c1-b' })).info(other({ node: 'c1-c' }), 'two other nodes')
  })
  const outer = lines.map((line) => line.replaceAll(/"about[^"]*":\{.*?\}/g, ''))
  for (const name of ['node', 'cluster', 'at', 'peer']) {
    for (const line of outer) expect(line.split(`"${name}":`).length - 1).toBeLessThanOrEqual(1)
  }
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([
    { ...BASE, at: expect.any(Number), event: 'revoked', about: { node: 'c1-b', at: 7 } },
    { ...BASE, about: { cluster: 'c2' } },
    { ...BASE, peer: 'c1-b', about: { peer: 'c1-c' } },
    { ...BASE, about: { node: 'c1-b' }, 'about-more': { node: 'c1-c' } },
  ])
})

test('the log is readable text on a terminal', async () => {
  const lines = await written((log) => log.info({ height: 7 }, 'decided'), true)
  expect(lines.join('\n')).toMatch(/INFO.*decided[\s\S]*height/)
})

test.each([false, true])('[CLI29] a text of another party adds no line to the log; readable: %s', async (readable) => {
  const why = 'x\nFORGED\rFORGED\u0085FORGED\u2028FORGED\u001b[2J'
  const text = (await written((log) => log.warn({ why }, `refused: ${why}`), readable)).join('')
  expect(text).not.toMatch(/[\n\r\u0085\u2028]\s*FORGED/)
  expect(text).not.toContain('\u001b[2J')
  if (!readable) expect(JSON.parse(text).why).toBe(why)
})
