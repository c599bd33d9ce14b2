import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { C4, C5, ejection, FIFTH, FOUR, signedBy } from '../../support/samples/four-members.ts'
import { ProvenChanges } from '../../support/samples/proven-changes.ts'
import { runBaton } from '../cli/run-baton.ts'
import { folder, GOOD, parseConfig, problemsIn } from './fixture.ts'

const chain = new ProvenChanges(FOUR)
await chain.next({ kind: 'admit', member: { ...FIFTH, policy: { ...FIFTH.policy, heartbeatMs: 77 } } })
await chain.next(ejection(C4))

/** The first node of `own`, with a peer in each of these clusters. */
async function node(own: string, peers: readonly string[], changes: number) {
  const path = folder()
  onTestFinished(() => rmSync(path, { recursive: true }))
  const names = { cluster: own, node: `${own}-n1` }
  writeFileSync(join(path, 'genesis.json'), JSON.stringify(FOUR))
  writeFileSync(
    join(path, 'node.certificate.jws'),
    await signedBy(`owner ${own}`, 'certificate', { ...names, site: 'x' }),
  )
  mkdirSync(join(path, 'data'))
  writeFileSync(join(path, 'data', 'notices.jws'), chain.lines.slice(0, changes).join('\n'))
  const listed = peers.map(
    (peer, at) => `[[peers]]\nnode = "${peer}-n9"\ncluster = "${peer}"\naddress = "host:${at + 1}"\n`,
  )
  const text = GOOD.slice(0, GOOD.indexOf('[[peers]]')).replaceAll('"c1', `"${own}`) + listed.join('')
  const load = (known?: 'to-come') => parseConfig(text, join(path, 'baton.toml'), known)
  writeFileSync(join(path, 'baton.toml'), text)
  return { path, load, problems: problemsIn(text, path) }
}

test('[MB46] a newcomer awaits its admission, and then has the policy that the members have admitted', async () => {
  expect((await node(C5, ['c1'], 0)).load()).toMatchObject({ ok: true, value: { awaitsAdmission: true } })
  const admitted = (await node(C5, ['c1', 'c2', 'c3'], 2)).load()
  expect(admitted).toMatchObject({ ok: true, value: { timing: { heartbeatMs: 77 }, genesis: FOUR } })
  expect(admitted).not.toHaveProperty('value.awaitsAdmission')
})

test('[MB46] a file stays valid when members come and go, and may name the newcomer in place of the former member', async () => {
  expect((await node('c1', ['c2', 'c3', 'c4'], 2)).problems).toEqual([])
  expect((await node('c1', ['c2', 'c3', 'c5'], 2)).problems).toEqual([])
  const emptied = await node('c1', ['c2', 'c3', 'c5'], 0)
  expect([emptied.problems.length, emptied.load('to-come').ok]).toEqual([2, true])
  expect((await node('c1', ['c2', 'c3', 'c6'], 2)).problems).toEqual([
    expect.stringContaining(
      '"c6" is not in genesis, whose clusters are c1, c2, c3, c4, nor among those admitted since, c5',
    ),
  ])
})

test('[MB46] a module is installed before the start, although the restored folder lacks a member of the file', async () => {
  const { path } = await node('c1', ['c2', 'c3', 'c5'], 0)
  const source = readFileSync(join(import.meta.dirname, '../../support/samples/soak-module.mjs'), 'utf8')
  writeFileSync(join(path, 'module.mjs'), source.replace('ledger.name', "'ledger'"))
  const installed = await runBaton(['application', 'install', 'module.mjs', '--config', 'baton.toml'], { cwd: path })
  expect(installed).toMatchObject({ status: 0, stderr: '' })
})
