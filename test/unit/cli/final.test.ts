import { PassThrough } from 'node:stream'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { Notice } from '@baton/shared/trust/notices'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { mayEnd } from '../../../node-runtime/src/cli/owner/notices/final.ts'
import { whatEnds } from '../../../node-runtime/src/cli/owner/notices/what-ends.ts'
import { refusePlainToken } from '../../../node-runtime/src/platform/http/plain-http.ts'
import type { ListedNode, ListedNodes } from '../../../node-runtime/src/setup/identity/identity-client.ts'

const KEY = (await generateKeyPair()).publicKey

function node(name: string, role: ListedNode['role'], change: Partial<ListedNode> = {}): ListedNode {
  const said = {
    cluster: 'c1',
    site: 'x',
    key: `key of ${name}`,
    peerAddress: 'a:1',
    apiAddress: 'a:2',
    expiresAt: 9e15,
  }
  const state = { revoked: false, barred: false, session: 'open', reportAgeMs: 1, joinToken: null }
  return { ...said, ...state, node: name, role, ...change } as unknown as ListedNode
}

const NODES = [node('c1-n1', 'standby'), node('c1-n2', 'master'), node('c1-n3', 'ordinary', { joinToken: 'jt' })]
const listed = (nodes: readonly ListedNode[], neverStarted: readonly object[] = []): ListedNodes =>
  ({ nodes, neverStarted }) as ListedNodes

function revocation(subject: object): Notice {
  return { kind: 'revocation', payload: { cluster: 'c1', subject } } as unknown as Notice
}
const ofNode = (name: string) => revocation({ kind: 'node', node: name, key: `key of ${name}` })

describe('what a final statement ends', () => {
  it('[CLI9, ID8] names the role of the node, and who takes over', () => {
    const key = (name: string) => `the key key of ${name} can never be used again`
    expect(whatEnds(ofNode('c1-n2'), listed(NODES))).toEqual([
      'c1-n2 is master of c1: its standby c1-n1 takes over',
      key('c1-n2'),
    ])
    const away = [node('c1-n1', 'standby', { session: 'closed' }), ...NODES.slice(1)]
    expect(whatEnds(ofNode('c1-n2'), listed(away))[0]).toContain('no standby is ready: it stays master until')
    expect(whatEnds(ofNode('c1-n1'), listed(NODES))[0]).toContain('c1-n1 is the only standby of c1')
    const holder = NODES.map((one) => ({ ...one, barred: one.node === 'c1-n1' }))
    expect(whatEnds(ofNode('c1-n1'), listed(holder))[0]).toContain('c1-n1 is quarantined, but holds the log of c1')
    expect(whatEnds(ofNode('c1-n3'), listed(NODES))[0]).toContain('c1-n3 is an ordinary node of c1')
    expect(whatEnds(ofNode('c1-n4'), listed(NODES))[0]).toContain('has never seen c1-n4')
    expect(whatEnds(ofNode('c1-n2'), null)).toEqual([key('c1-n2')])
  })

  it('[CLI9, ID8] names every node that has joined with a join token', () => {
    const waiting = { cluster: 'c1', node: 'c1-n4', key: KEY, joinToken: 'jt', revoked: false }
    const token = revocation({ kind: 'token', token: 'jt' })
    expect(whatEnds(token, listed(NODES, [waiting, { ...waiting, node: 'c1-n5', joinToken: 'other' }]))).toEqual([
      'no other node can join c1 with the join token jt',
      'c1-n3 is an ordinary node of c1: master and standby stay; its key key of c1-n3 can never be used again',
      `c1-n4 has never started; its key ${KEY} can never be used again`,
    ])
  })
})

describe('a final command', () => {
  const terminal = (isTTY: boolean, typed = '') => {
    const stdin = Object.assign(new PassThrough(), { isTTY })
    stdin.write(typed)
    vi.spyOn(process, 'stdin', 'get').mockReturnValue(stdin as never)
    Object.defineProperty(process.stderr, 'isTTY', { value: isTTY, configurable: true })
  }
  let printed = ''
  beforeEach(() => {
    printed = ''
    const write = (text: string | Uint8Array) => {
      printed += String(text)
      return true
    }
    vi.spyOn(process.stdout, 'write').mockImplementation(write)
    vi.spyOn(process.stderr, 'write').mockImplementation(write)
  })
  afterEach(() => {
    terminal(false)
    vi.restoreAllMocks()
  })
  const look = vi.fn(async () => ({ cluster: 'c1', ends: ['the key can never be used again'] }))

  it('[CLI9] says on a terminal what it will end, and asks', async () => {
    terminal(true, 'c1\n')
    expect(await mayEnd({}, look)).toBe(true)
    expect(printed).toMatch(/^This is final:\n {2}the key can never be used again\n.*Type c1 to continue: /)
    terminal(true, 'c2\n')
    await expect(mayEnd({}, look)).rejects.toThrow('not confirmed')
  })

  it('[CLI9] goes on without a question with --yes, which it needs without a terminal', async () => {
    terminal(true)
    expect(await mayEnd({ yes: true }, look)).toBe(true)
    terminal(false)
    expect(await mayEnd({ yes: true }, look)).toBe(true)
    await expect(mayEnd({}, look)).rejects.toMatchObject({ code: 'BAD_REQUEST' })
    expect(printed).toBe('')
  })

  it('[CLI9] ends after a dry run', async () => {
    expect(await mayEnd({ dryRun: true, yes: true, json: true }, look)).toBe(false)
    expect(JSON.parse(printed)).toEqual({ dryRun: true, cluster: 'c1', ends: ['the key can never be used again'] })
  })
})

it('[CLI11, ID7] no token leaves the host over plain http', () => {
  const refused = ['http://baton.example.org', 'http://10.0.0.1:7101', 'http://127.example.org']
  const allowed = ['https://baton.example.org', 'http://127.0.0.1:8787/x', 'http://[::1]:1', 'http://localhost:8787']
  for (const url of refused) expect(() => refusePlainToken(url)).toThrow(`no token is sent to ${url}`)
  for (const url of allowed) refusePlainToken(url)
})
