import { spawnSync } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { LogFields } from '@baton/shared/ports/log'
import { expect, test } from 'vitest'
import { createLogger } from '../../../node-runtime/src/cli/logger.ts'
import { untilTrue } from '../../support/until-true.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const BASE = { node: 'c1-a', cluster: 'c1' }

async function written(lines: number, write: (log: Awaited<ReturnType<typeof createLogger>>) => void) {
  const file = join(temporaryFolder(), 'log')
  write(await createLogger({ level: 'info', base: BASE, readable: false, to: openSync(file, 'w') }))
  const read = () => readFileSync(file, 'utf8').trimEnd().split('\n')
  await untilTrue('written', () => read().length === lines && read()[0] !== '')
  return read()
}

test('a log line is one JSON object with the node, its level, time and message', async () => {
  const lines = await written(2, (log) => {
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
  const lines = await written(4, (log) => {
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
  const file = join(temporaryFolder(), 'log')
  const to = openSync(file, 'w')
  const log = await createLogger({ level: 'info', base: BASE, readable: true, to })
  log.info({ height: 7 }, 'decided')
  closeSync(to)
  expect(readFileSync(file, 'utf8')).toMatch(/INFO.*decided[\s\S]*height/)
})

test('[EL2] a reader that does not read blocks no writer', () => {
  // An unread pipe is full after 64 KiB. spawnSync reads only at the end and kills a process that hangs.
  const script = `
    import { createLogger } from '${join(import.meta.dirname, '../../../node-runtime/src/cli/logger.ts')}'
    import { spawn } from 'node:child_process'
    const reader = spawn('sleep', ['20'], { stdio: ['pipe', 'ignore', 'ignore'] })
    const log = await createLogger({ level: 'info', base: {}, readable: false, to: reader.stdin._handle.fd })
    const started = performance.now()
    for (let i = 0; i < 20_000; i++) log.info({ i, text: 'x'.repeat(200) }, 'a line')
    await new Promise((resolve) => setTimeout(resolve, 50))
    console.error(performance.now() - started)
    reader.kill('SIGKILL')
    process.kill(process.pid, 'SIGKILL')
  `
  const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], {
    encoding: 'utf8',
    timeout: 15_000,
  })
  const tookMs = /^\d+\.\d+$/m.exec(stderr)?.[0]
  expect(tookMs).toBeDefined()
  expect(Number(tookMs)).toBeLessThan(10_000)
}, 20_000)
