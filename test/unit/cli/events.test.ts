/** The control plane here is a log behind an HTTP server. `test/worker/operator-insight.test.ts` shows that the real one pages in the same way. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { signStatement } from '@baton/shared/trust/statements'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runBaton } from './run-baton.ts'

const TIMEOUT_MS = 60_000
/** Every fourth event is a grant; the log has more than two pages. */
const LOG = Array.from({ length: 450 }, (_, at) => {
  const event = (at + 1) % 4 === 0 ? 'granted' : 'reshaped'
  return { seq: at + 1, at: at * 1_000, event: { event, who: 'c1-n1', why: 'a test', code: null }, hash: '' }
})

let folder: string
const servers: Server[] = []
const added: (typeof LOG)[number][] = []

/** @param version none: an arbiter node */
async function controlPlane(version: 'present' | 'none'): Promise<string> {
  const server = createServer((request, response) => {
    if (version === 'none') {
      response.writeHead(404).end(JSON.stringify({ error: 'NOT_FOUND', message: 'this node has no such route' }))
      return
    }
    const query = new URL(request.url!, 'http://x').searchParams
    const limit = Number(query.get('limit'))
    const before = query.get('before')
    const log = [...LOG, ...added]
    const last = log.filter(({ seq }) => seq < Number(before)).slice(-limit)
    const first = last[0]?.seq ?? 1
    const events = log.filter(({ seq }) => seq > Number(query.get('after'))).slice(0, limit)
    const body =
      before === null ? { events, next: null } : { events: last, next: null, previous: first > 1 ? first : null }
    response.setHeader('content-type', 'application/json').end(JSON.stringify(body))
  })
  servers.push(server)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'baton-events-'))
  const owner = await generateKeyPair()
  const said = { network: 'trade', cluster: 'c1', name: 'Ann', role: 'viewer', id: 'ann', issuedAt: 0, expiresAt: 9e15 }
  writeFileSync(join(folder, 'ann.token'), await signStatement('operatorToken', said as never, owner.privateKey))
})
afterAll(() => {
  for (const server of servers) server.close()
  rmSync(folder, { recursive: true })
})

const events = (url: string, ...options: string[]) =>
  runBaton(['events', 'c1', '--authority-url', url, '--token', join(folder, 'ann.token'), ...options])
const numbers = (text: string) =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => Number(line.split(' ')[0]))

describe('baton events', { timeout: TIMEOUT_MS }, () => {
  it('[RG11] shows the newest events of a kind, oldest first', async () => {
    const url = await controlPlane('present')
    const [last, grants, all, some] = await Promise.all([
      events(url, '--last', '3'),
      events(url, '--last', '60', '--kind', 'granted,paused', '--json'),
      events(url, '--kind', 'granted'),
      events(url, '--last', '9', '--after', '448'),
    ])
    expect(numbers(last.stdout)).toEqual([448, 449, 450])
    const seqs = grants.stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line).seq)
    expect([seqs.length, seqs[0], seqs.at(-1)]).toEqual([60, 212, 448])
    expect(numbers(all.stdout)).toHaveLength(112)
    expect(numbers(some.stdout)).toEqual([449, 450])
  })

  it('[RG11] --follow goes on after the newest events, with the same kinds', async () => {
    const url = await controlPlane('present')
    let text = ''
    await new Promise<void>((resolve, reject) => {
      void runBaton(
        [
          'events',
          'c1',
          '--authority-url',
          url,
          '--token',
          join(folder, 'ann.token'),
          '--last',
          '1',
          '--kind',
          'granted',
          '--follow',
        ],
        {
          onOutput: (more, signal) => {
            text += more
            if (added.length === 0) added.push({ ...LOG[0]!, seq: 451 }, { ...LOG[3]!, seq: 452 })
            if (text.includes('452')) signal('SIGTERM')
          },
        },
      ).then(() => resolve(), reject)
    })
    expect(numbers(text)).toEqual([448, 452])
  })

  it('[MJ1, CLI1] says that an arbiter node has no event log, and who has it', async () => {
    const refused = await events(await controlPlane('none'))
    expect(refused).toMatchObject({ stdout: '' })
    expect(refused.stderr).toContain('a node has no event log')
    expect(refused.stderr).toContain('do:  give the address of the control plane')
  })

  it('[CLI1] refuses an unknown kind, and names those that are near', async () => {
    const refused = await events('http://127.0.0.1:1', '--kind', 'granted,switchover')
    expect(refused).toMatchObject({ status: 65, stdout: '' })
    expect(refused.stderr).toContain('there are no events of the kind "switchover"')
    expect(refused.stderr).toContain('switchover-done')
    expect((await events('http://127.0.0.1:1', '--kind', 'grnated')).stderr).toContain('do:  use granted')
    expect((await events('http://127.0.0.1:1', '--kind', 'zzz')).stderr).toContain('do:  choose from: ')
  })
})
