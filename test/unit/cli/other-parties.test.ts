/** The commands beside nodes and control planes that lie, and with files that are made to harm. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { signStatement } from '@baton/shared/trust/statements'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { inventoryOf } from '../../../node-runtime/src/cli/operate/known-sources.ts'
import { Surveyor, surveyOnce } from '../../../node-runtime/src/operator/status/survey.ts'
import { serve } from '../../support/connections/serve.ts'
import { QUIET_STATUS } from '../api/memory-service.ts'
import { runBaton } from './run-baton.ts'

const FORGING = 'x\nFORGED\rFORGED\u0085FORGED\u2028FORGED\u001b[2J\u202e'
const folder = mkdtempSync(join(tmpdir(), 'baton-parties-'))
const golden = JSON.parse(readFileSync(join(import.meta.dirname, '../../golden/drill-report.json'), 'utf8'))

function file(name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

let operator: readonly string[]
beforeAll(async () => {
  const said = { network: 'trade', cluster: 'c1', name: 'Ann', role: 'viewer', id: 'ann', issuedAt: 0, expiresAt: 9e15 }
  const token = await signStatement('operatorToken', said as never, (await generateKeyPair()).privateKey)
  operator = ['--token', file('ann.token', token)]
})
afterAll(() => rmSync(folder, { recursive: true }))

/** A node that names `nodes`, and notes the tokens that it gets. */
async function node(name: string, nodes: Record<string, string> = {}, status: object = {}) {
  const [tokens, sockets] = [new Set<string | undefined>(), new Set<{ readonly closed: boolean }>()]
  const address = await serve((request, response) => {
    sockets.add(request.socket)
    tokens.add(request.headers.authorization)
    const named = Object.entries(nodes).map(([one, apiAddress]) => ({
      cluster: one.slice(0, 2),
      node: one,
      apiAddress,
    }))
    const own = { node: name, cluster: name.slice(0, 2), site: 'x', role: 'master', generation: 0, epoch: 1 }
    const answers: Record<string, object> = {
      '/v1/status': { ...QUIET_STATUS, ...own, height: 9, syncSet: [name], ...status },
      '/health': { healthy: false, reasons: [{ code: 'stalled', why: FORGING }], warnings: [] },
      '/v1/masters': { masters: [], nodes: named },
    }
    response.end(JSON.stringify(answers[request.url!] ?? {}))
  })
  return { address, tokens, isConnected: () => [...sockets].some(({ closed }) => !closed) }
}

function expectInert(text: string): void {
  expect(text).toContain('FORGED')
  expect(text).not.toMatch(/^\s*FORGED|[^\P{Cc}\n]|[\u2028\u202e]/mu)
}

describe('a survey of the network', () => {
  function withToken(): typeof surveyOnce {
    vi.stubEnv('BATON_API_TOKEN_FILE', file('api.token', 'secret\n'))
    onTestFinished(() => void vi.unstubAllEnvs())
    return surveyOnce
  }

  test('[API12] sends the token to the nodes that a given node names for its own member, and to none that a rival names', async () => {
    const [planted, sibling] = [await node('c1-n9'), await node('c1-n2')]
    const rival = await node('c2-n1', { 'c1-n9': planted.address })
    const own = await node('c1-n1', { 'c1-n2': sibling.address, 'c2-n1': rival.address })
    await withToken()({ urls: [own.address] })
    const got = [own, sibling, rival, planted].map(({ tokens }) => [...tokens])
    expect(got).toEqual([['Bearer secret'], ['Bearer secret'], [undefined], [undefined]])
  })

  test('[API12] sends no token when it begins with the masters that the control plane reports', async () => {
    const second = await node('c2-n2')
    const rival = await node('c2-n1', { 'c2-n2': second.address })
    await withToken()({ urls: [] }, [rival.address])
    expect([...rival.tokens, ...second.tokens]).toEqual([undefined, undefined])
  })

  test('[API12] sends the new token when its file has changed since the last survey', async () => {
    const sibling = await node('c1-n2')
    const own = await node('c1-n1', { 'c1-n2': sibling.address })
    withToken()
    const surveyor = new Surveyor({ urls: [own.address] })
    onTestFinished(() => surveyor.close())
    await surveyor.survey()
    file('api.token', 'rotated\n')
    await surveyor.survey()
    for (const { tokens } of [own, sibling]) expect([...tokens]).toEqual(['Bearer secret', 'Bearer rotated'])
  })

  test('[RT10] the inventory of a recovery is of its own network, also if BATON_URL names a node of another one', async () => {
    const own = await node('c1-n1', {}, { network: 'trade', height: 900 })
    vi.stubEnv('BATON_URL', (await node('c1-n1', {}, { network: 'rehearsal' })).address)
    onTestFinished(() => void vi.unstubAllEnvs())
    const state = { network: 'trade', members: [{ apiAddress: own.address }] }
    const arbiter = { status: async () => ({ state }), overview: async () => null }
    expect((await inventoryOf(arbiter as never, 'c1')).tips).toEqual([{ cluster: 'c1', node: 'c1-n1', height: 900 }])
  })

  test('[LM10] keeps nothing for an address that is no longer named', async () => {
    const [first, second] = [await node('c2-n1'), await node('c2-n1')]
    const named = { 'c2-n1': first.address }
    const surveyor = new Surveyor({ urls: [(await node('c1-n1', named)).address] })
    onTestFinished(() => surveyor.close())
    await surveyor.survey()
    named['c2-n1'] = second.address
    await surveyor.survey()
    await expect.poll(() => [first.isConnected(), second.isConnected()], { timeout: 500 }).toEqual([false, true])
  })

  test('[MJ1] asks the named nodes with TLS if it begins at an arbiter node with TLS', async () => {
    const own = await node('c1-n1', { 'c1-n2': (await node('c1-n2')).address })
    const { nodes } = await surveyOnce({ urls: [own.address] }, [`https://${own.address}`])
    expect(nodes.at(-1)?.url).toMatch(/^https:/)
  })

  test('[LM10] a rival can neither flood it with names, nor end it with a wrong answer, nor speak for a given node', async () => {
    const broken = await node('c3-n1', {}, { syncSet: 7 })
    const flood = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [`c2-x${at}`, broken.address]))
    const rival = await node('c2-n1', { 'c2-bad': '[[', ...flood })
    const twin = await node('c1-n1', {}, { height: 999 })
    const own = await node('c1-n1', { 'c2-n1': rival.address, 'c3-n1': broken.address, 'c4-n1': twin.address })
    const { nodes } = await surveyOnce({ urls: [own.address] })
    expect(nodes.length).toBe(4 + 32)
    expect(nodes.find((one) => one.node === 'c1-n1')?.answer?.status.height).toBe(9)
    expect(nodes.find((one) => one.node === 'c3-n1')?.why).toContain('does not answer as a node does')
  })
})

describe('text of another party', { timeout: 60_000 }, () => {
  test('[CLI29] the reason of a revocation is one line of `baton events`, and exact with --json', async () => {
    const events = [{ seq: 1, at: 0, event: { event: 'revoked', who: FORGING, why: FORGING, code: null } }]
    const address = await serve(({ url }, response) =>
      response.end(JSON.stringify({ events: url!.includes('after=0') ? events : [] })),
    )
    const command = ['events', 'c1', '--authority-url', `http://${address}`, ...operator]
    const [text, json] = await Promise.all([runBaton(command), runBaton([...command, '--json'])])
    expectInert(text.stdout)
    expectInert(json.stdout)
    expect(JSON.parse(json.stdout)).toEqual(events[0])
  })

  test('[CLI29] a node forges no line of `baton status`, and none of an error', async () => {
    const { address } = await node('c1-n1', {}, { site: FORGING })
    const refusal = { error: 'BAD_REQUEST', message: FORGING, remedy: FORGING }
    const refusing = await serve((_, response) => response.writeHead(400).end(JSON.stringify(refusal)))
    const [status, block] = await Promise.all([
      runBaton(['status', '--url', address]),
      runBaton(['block', '1', '--url', refusing]),
    ])
    expectInert(status.stdout)
    expectInert(block.stderr)
    expect(block.stderr.trimEnd().split('\n')).toHaveLength(3)
  })
})

describe('blocks of another party', { timeout: 60_000 }, () => {
  const block = (height: number) => ({ height, hash: '', header: { time: 0 }, votes: [], executed: [] })
  const EXPORT = ['export', 'blocks', '--to', '2']

  test.each([
    ['a block without its fields', ['block', '1'], { height: 1 }],
    ['a page of blocks without their fields', EXPORT, { blocks: [1, 2], next: null }],
    ['a page that leads to itself', EXPORT, { blocks: [block(1)], next: 1 }],
    ['a page that leaves out a block', EXPORT, { blocks: [block(1)], next: null }],
  ])('[LM10] %s is the fault of the node', async (_, command, answer) => {
    const address = await serve((_request, response) => response.end(JSON.stringify(answer)))
    const { status, stderr } = await runBaton([...command, '--url', address])
    expect([status, stderr]).toEqual([76, expect.stringContaining('error PEER_MALFORMED')])
  })

  test('[API25] a read from a former member needs --allow-stale, and comes with a warning', async () => {
    const page = JSON.stringify({ blocks: [block(1), block(2)], next: null })
    const address = await serve((_, response) => response.setHeader('x-baton-stale', 'former-member').end(page))
    const stderr = expect.stringContaining('belongs to a former member')
    expect(await runBaton(['query', 'record', 'a', '--url', address])).toEqual({ status: 75, stdout: '', stderr })
    expect(await runBaton([...EXPORT, '--url', address, '--allow-stale'])).toMatchObject({ status: 0, stderr })
  })
})

describe('a file of another party', { timeout: 60_000 }, () => {
  const many = (item: string, bytes: number) => `[${Array(Math.floor(bytes / (item.length + 1))).fill(item)}]`
  const report = (fields: string) => `{\n  "format": "baton-drill/1",\n  "signature": "${'A'.repeat(86)}", ${fields}}`
  const deep = (levels: number, inner: string) => `${'['.repeat(levels)}${inner}${']'.repeat(levels)}`

  test.each([
    ['a report with a million wrong steps', 'verify', report(`"steps": ${many('{}', 2e6)}`), 'PROOF_INVALID'],
    [
      'a report with wrong names',
      'verify',
      report(`"plan": {"crash": {"nodes": ${many('""', 2e6)}}}`),
      'PROOF_INVALID',
    ],
    [
      'a deep proof',
      'verify',
      `{\n  "format": "baton-proof/1", "shows": ${deep(2_000, many('0', 2e5))}}`,
      'PROOF_INVALID',
    ],
    [
      'a wide proof',
      'verify',
      `{\n  "format": "baton-proof/1", "shows": ${deep(100, many('0', 2e6))}}`,
      'PROOF_INVALID',
    ],
    [
      'a change with a million notices',
      'member show',
      `{"format": "baton-change/1", "notices": ${many('0', 2e6)}}`,
      'STATEMENT_INVALID',
    ],
    [
      'a change of empty objects',
      'member show',
      `{"format": "baton-change/1", "member": ${many('{}', 3e7)}}`,
      'STATEMENT_INVALID',
    ],
  ])('[LM10] %s is refused within a heap of 150 MB', async (_, command, text, code) => {
    const given = [file('given', text), '--genesis', file('genesis.json', JSON.stringify(golden.genesis))]
    const { stderr } = await runBaton([...command.split(' '), ...given], {
      env: { NODE_OPTIONS: '--max-old-space-size=150' },
    })
    expect(stderr).toContain(`error ${code}`)
  })
})
