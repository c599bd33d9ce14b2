import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import type { ClusterId, SiteId, UnixMs } from '@baton/shared/base/ids'
import type { Motion } from '@baton/shared/formats/members/change'
import { newestSet, nextChange } from '@baton/shared/formats/members/member-list'
import { afterAll, expect, test } from 'vitest'
import {
  admission,
  changeText,
  type Proposal,
  promotion,
  proposalAfter,
  proposalIn,
  readChangeFile,
  readCopies,
  signersOf,
  signProposal,
} from '../../../node-runtime/src/operator/network/changes/change-file.ts'
import {
  describeDryRun,
  describeProposal,
  sequelLines,
} from '../../../node-runtime/src/operator/network/changes/describe.ts'
import { dryRun } from '../../../node-runtime/src/operator/network/changes/dry-run.ts'
import { warningsOf } from '../../../node-runtime/src/operator/network/founding/risks.ts'
import { undisputed } from '../../../node-runtime/src/operator/network/listed-peers.ts'
import type { MemberFile } from '../../../node-runtime/src/operator/network/member-file.ts'
import { newGenesis } from '../../../node-runtime/src/operator/network/new-genesis.ts'
import { verifiedNotices } from '../../../node-runtime/src/setup/identity/known-notices.ts'
import { overviewOf } from '../console/overviews.ts'
import { keyOf, member } from './member-files.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-changes-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
let files = 0

const parties = {
  network: 'trade',
  createdAt: '2026-01-01T00:00:00.000Z',
  authorityKey: (await keyOf('authority')).publicKey,
  clusters: [await member('c1'), await member('c2'), await member('c3'), await member('c4')],
  isOnRealHosts: true,
}
const GENESIS = newGenesis(parties, {})
const { trust } = await verifiedNotices(GENESIS, [])
const C5 = await member('c5', 'x')

function proposal(what: Motion, of: MemberFile | null = null): Proposal {
  const change = { ...nextChange(trust.members, what), expiresAt: 5_000 as UnixMs }
  return proposalAfter(trust, { change, member: of, signatures: [], notices: [] }, 0)
}
const admit = (newcomer: MemberFile) => proposal(admission(newcomer), newcomer)
const remove = (cluster: string, reason: 'leaves' | 'ejected' = 'ejected') =>
  proposal({ kind: 'remove', cluster: cluster as ClusterId, reason })

async function signed(first: Proposal, ...owners: string[]): Promise<Proposal> {
  let last = first
  for (const owner of owners) {
    const { privateKey } = await keyOf(owner)
    last = (await signProposal(last, (message) => signEd25519(privateKey, message))).signed
  }
  return last
}

function written(of: Proposal, edit = (text: string) => text): string {
  const file = join(folder, String(files++))
  writeFileSync(file, edit(changeText(of)))
  return file
}

test('[MB61] copies of one change add up, each owner counts once, and other changes do not mix', async () => {
  const copies = [await signed(admit(C5), 'c1'), await signed(admit(C5), 'c3', 'c1', 'c3')].map((copy) => written(copy))
  const two = await proposalIn(GENESIS, await readCopies(copies), 0)
  expect([signersOf(two), two.signatures.length]).toEqual([['c1', 'c3'], 2])
  expect(describeProposal(two)).toContain('Signed by c1, c3: not enough yet')
  expect(describeProposal(await signed(two, 'c2'))).toContain('that is enough')
  await expect(readCopies([...copies, written(remove('c4'))])).rejects.toThrow('have different changes')
})

test('[MB61] a member that leaves must sign, and one whose key is lost cannot', async () => {
  expect(describeProposal(await signed(remove('c4', 'leaves'), 'c1', 'c2', 'c3'))).toContain('not enough yet')
  const claim = proposal({ kind: 'claim-owner', cluster: 'c4' as ClusterId, key: C5.ownerKey, windowMs: 86_400_000 })
  expect(describeProposal(claim)).toMatch(/can object for 7 days[\s\S]*count for 1 day\./)
  await expect(signed(claim, 'c4')).rejects.toThrow('not an owner key of c1, c2, c3')
  await expect(signed(admit(C5), 'c5')).rejects.toMatchObject({ code: 'IDENTITY_INVALID' })
})

test('[MB61] a file is refused that was changed, or that shows another member than it admits', async () => {
  const other = await member('c5', 'x', { owner: 'thief' })
  const refusals = {
    'was changed after': written(await signed(remove('c4'), 'c1'), (text) => text.replace('"c4"', '"c3"')),
    'does not fit its change': written({ ...admit(other), member: C5 }),
    'was changed after the owner of c5': written(admit(C5), (text) => text.replace('c5-n1.example', 'evil.example')),
    'is not the file of a change': written(admit(C5), () => JSON.stringify(C5)),
    'is damaged': written(admit(C5), (text) => text.slice(0, -40)),
  }
  for (const [why, file] of Object.entries(refusals)) await expect(readChangeFile(file)).rejects.toThrow(why)
})

test('[MB61] a change is refused that cannot follow the members that genesis proves', async () => {
  const eject = remove('c4')
  await expect(proposalIn(newGenesis(parties, { heartbeatBlockMs: 9_000 }), eject, 0)).rejects.toThrow(
    'another network',
  )
  await expect(proposalIn(GENESIS, eject, 5_001)).rejects.toThrow('has expired')
  const second = { ...eject, change: { ...eject.change, number: 2 } }
  await expect(proposalIn(GENESIS, second, 0)).rejects.toThrow('the next one must be 1')
  expect(() => proposal(promotion(C5), C5)).toThrow('c5 is not a member')
  const foreign = await member('c5', 'x', { network: 'other' })
  expect(() => admit(foreign)).toThrow('is for the network other')
})

test('[MB62] the dry run says what a change does to the quorum and to the loss of each site', () => {
  const { before, after, sites, refusal } = dryRun(overviewOf(), remove('c3'))
  expect([before, after, refusal]).toMatchObject([{ quorum: 3, faults: 1 }, { quorum: 3, faults: 0 }, null])
  expect(sites.map((one) => one.after)).toEqual(['stalls', 'stalls'])
  expect(describeProposal(remove('c3'))).toContain('WARNING: 3 members are too few')

  const atSite = (controlPlaneSite?: string) => dryRun(overviewOf({}, { controlPlaneSite }), remove('c3'))
  expect(atSite('x').sites.map((one) => one.after)).toEqual(['stops', 'stalls'])
  expect(describeDryRun(atSite(), remove('c3').change.what)).toMatch(/x +unknown +unknown.*control-plane write/s)

  // Like the newcomer, c1 has nodes at x only. Of the other members this host sees no more than any node does.
  const outside = { source: 'outside' }
  const tried = dryRun(overviewOf({ 'c1-n2': { site: 'x' }, c2: outside, c3: outside, c4: outside }), admit(C5))
  expect([tried.after.quorum, tried.sites[0]]).toEqual([4, { site: 'x', before: 'stalls', after: 'stops' }])
  expect(describeDryRun(tried, admission(C5))).toContain('WARNING: the loss of site x would stop the chain')
  expect(describeDryRun(tried, admission(C5))).toMatch(/"pauses": it goes on by itself .* "STOPS": it waits/)
})

test('after an admission, the newcomer is sent the file that its command names', () => {
  const words = { file: 'signed/admit.c2.json', fileName: 'admit.c2.json', network: '' }
  expect(sequelLines(admission(C5), newestSet(admit(C5).members), words).join('\n')).toMatch(
    /send signed\/admit.c2.json to c5.*member configure admit.c2.json /s,
  )
})

test.each([
  ['is down', { 'c2-n1': { up: false }, 'c2-n2': { up: false }, 'c2-n3': { up: false } }],
  ['is in a failover', { 'c2-n1': { up: false } }],
  ['recovers', { c2: { recovering: true } }],
  ['is unknown', { c2: { source: 'nobody' } }],
])('[MB62] while c2 %s, only c2 can be removed', (_, changes) => {
  const overview = overviewOf(changes)
  expect(dryRun(overview, remove('c3')).refusal?.why).toMatch(/would stop the chain.* and c2 cannot be seen to vote/)
  expect(dryRun(overview, remove('c2')).refusal).toBeNull()
})

test('[MB62] what one node knows of the other members is enough for a removal, if it has heard their votes', () => {
  const [outside, linked] = [{ source: 'outside' }, { height: null }]
  const overview = overviewOf({ c2: outside, c3: outside, c4: outside, 'c2-n1': linked, 'c4-n1': linked })
  expect(dryRun(overview, remove('c3'), ['c3'] as ClusterId[]).refusal).toBeNull()
  expect(dryRun(overview, remove('c3'), ['c4'] as ClusterId[]).refusal?.why).toContain('and c4 cannot be seen to vote')
})

test('[FO3, MB61] a member whose timings burden the others is shown with a warning', async () => {
  expect(describeProposal(admit(C5))).not.toContain('WARNING')
  const slow = { ...C5, policy: { ...C5.policy, masterTtlMs: 86_400_000 } }
  expect(describeProposal(admit(slow))).toMatch(/WARNING: the timings of c5 burden .* masterTtlMs \(86400000\)/)
  expect(warningsOf([slow], 'https://example.org').join()).toContain('the timings of c5 burden')
})

test('[MB64] a newcomer is not configured with a name or an address that two nodes claim', () => {
  const listed = [
    ['c1', 'c1-n1', 'a:1'],
    ['c1', 'c1-n2', 'b:1'],
    ['c1', 'c1-n3', 'c:1'],
    ['c2', 'c1-n1', 'd:1'],
    ['c2', 'c2-n1', 'b:1'],
    ['c2', 'c5-n1', 'e:1'],
    ['c2', 'c2-n2', 'c5-n1.example.org:7100'],
  ].map(([cluster, node, address]) => ({ cluster: cluster!, node: node!, address: address! }))
  expect(undisputed(listed, C5.nodes).map(({ node }) => node)).toEqual(['c1-n3'])
})

test('[MB62] a newcomer cannot be proposed with the name of a known node', async () => {
  const named = await member('c5', 'x', { first: { node: 'c1-n3' } })
  expect(dryRun(overviewOf(), admit(named)).refusal?.why).toBe('c5/c1-n3 and c1/c1-n3 have the same name')
})

test('[MB62] no member can stop an admission by claiming an address of the newcomer, or a name from its signed file', async () => {
  const there = overviewOf({ 'c1-n3': { apiAddress: 'c5-n1.example.org:7101' } })
  expect(dryRun(there, admit(C5))).toMatchObject({
    refusal: null,
    warnings: [expect.stringContaining('c5/c5-n1 and c1/c1-n3 have the same port')],
  })
  const named = admit(await member('c5', 'x', { first: { node: 'c1-n3' } }))
  const signed = { ...named, signatures: [{ key: C5.ownerKey, signature: new Uint8Array(64) }] }
  expect(dryRun(overviewOf(), signed)).toMatchObject({
    refusal: null,
    warnings: [expect.stringContaining('c1/c1-n3 loses its links')],
  })
})

test('[PO7] a change of the policy names each value and its effect, and needs a node at the preferred site', () => {
  const { policy } = newestSet(trust.members)
  const preferring = (site: string) =>
    proposal({ kind: 'policy', policy: { ...policy, preferredSite: site as SiteId, audit: { threshold: 5 } } })
  expect(describeProposal(preferring('y'))).toMatch(
    /preferredSite: \(none\) → y\naudit.threshold: 3 → 5\n.*site y does.*\n.*orders no switch/,
  )
  expect(dryRun(overviewOf(), preferring('y')).refusal).toBeNull()
  expect(dryRun(overviewOf(), preferring('w')).refusal?.why).toBe('no node is known at the preferred site w')
})
