import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { exportPrivateJwk, exportPrivatePem } from '@baton/shared/base/crypto/keys'
import type { UnixMs } from '@baton/shared/base/ids'
import { OUTSIDE } from '@baton/shared/insight/control-plane-site'
import { signStatement } from '@baton/shared/trust/statements'
import { afterAll, expect, test } from 'vitest'
import { loadConfig } from '../../../node-runtime/src/daemon/load-config.ts'
import { readControlPlane } from '../../../node-runtime/src/operator/control-plane/folder.ts'
import { configureHost } from '../../../node-runtime/src/operator/network/founding/configure-host.ts'
import { describeFounding } from '../../../node-runtime/src/operator/network/founding/describe.ts'
import { fingerprintOf, requireFingerprint } from '../../../node-runtime/src/operator/network/founding/fingerprint.ts'
import {
  assemble,
  type FoundingTerms,
  foundingFiles,
  readFounding,
  requireMember,
  reuseWarnings,
} from '../../../node-runtime/src/operator/network/founding/founding.ts'
import { siteLosses, warningsOf } from '../../../node-runtime/src/operator/network/founding/risks.ts'
import { type MemberFile, memberHash, readMemberFile } from '../../../node-runtime/src/operator/network/member-file.ts'
import { writeNewFiles } from '../../../node-runtime/src/platform/files/write-files.ts'
import { loadIdentity } from '../../../node-runtime/src/setup/identity/load-identity.ts'
import { publicKeyOption } from '../../../node-runtime/src/setup/identity/public-file.ts'
import { runBaton } from '../cli/run-baton.ts'
import { type Changes, keyOf, member } from './member-files.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-founding-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
let paths = 0
const freshPath = () => join(folder, String(paths++))

const TERMS: FoundingTerms = {
  createdAt: '2026-01-01T00:00:00.000Z',
  controlPlaneSite: OUTSIDE,
  authorityUrl: 'https://baton.example.org',
  authorityKey: (await keyOf('authority')).publicKey,
}
const [C1, C2, C3, C4] = [
  await member('c1'),
  await member('c2', 'yz'),
  await member('c3', 'zxy', { arbiter: 'majority' }),
  await member('c4', 'xz'),
]
const FOUR = [C1, C2, C3, C4]

function assembled(members: readonly MemberFile[], terms: Partial<FoundingTerms> = {}) {
  return assemble(
    members.map((each, at) => ({ file: `file-${at + 1}`, member: each })),
    { ...TERMS, ...terms },
  )
}

function written(content: string | Buffer): string {
  const file = freshPath()
  writeFileSync(file, content)
  return file
}

function folderOf(members: readonly MemberFile[]): string {
  const out = freshPath()
  writeNewFiles(out, foundingFiles(assembled(members)))
  return out
}

const TEXT = JSON.stringify(C1, null, 2)

test('[FO1] a member file survives editors and mail programs', async () => {
  const reordered = JSON.stringify(Object.fromEntries(Object.entries(C1).reverse()))
  for (const content of [
    `\uFEFF${TEXT.replaceAll('\n', '\r\n')}`,
    Buffer.from(`\uFEFF${TEXT}`, 'utf16le'),
    reordered,
  ]) {
    expect(JSON.stringify(await readMemberFile(written(content)), null, 2)).toBe(TEXT)
  }
})

test('[FO1] no value of a member file can be changed, and none added', async () => {
  const lines = TEXT.split('\n')
  for (const [at, line] of lines.entries()) {
    const changed = line.replace(/\w(?=\w?"?,?$)/, (character) => (character === '1' ? '2' : '1'))
    if (changed === line) continue
    await expect(readMemberFile(written(lines.with(at, changed).join('\n'))), line).rejects.toMatchObject({
      code: 'STATEMENT_INVALID',
    })
  }
  const added = readMemberFile(written(JSON.stringify({ ...C1, '\u001b[2Jnote': 1 })))
  await expect(added).rejects.toThrow(/was changed or is damaged: [ -~]*note[ -~]*$/)
})

test("[FO1] nobody can hand in another's owner key, and an owner must certify the nodes that it lists", async () => {
  const signedBy = async (owner: string, content: MemberFile) => {
    const payload = { network: content.network, cluster: content.cluster, hash: memberHash(content) }
    const signature = await signStatement('memberFile', payload, (await keyOf(owner)).privateKey)
    return readMemberFile(written(JSON.stringify({ ...content, signature })))
  }
  expect(await signedBy('c1', C1)).toEqual(C1)
  await expect(signedBy('c2', C1)).rejects.toThrow('is not signed by its owner key')
  await expect(signedBy('c1', { ...C1, certificates: C1.certificates.toReversed() })).rejects.toThrow(
    'no certificate for c1-n1',
  )
})

test('[FO1] a private key is refused wherever a public file or key belongs, and is not shown', async () => {
  const pair = await keyOf('c1')
  const jwk = await exportPrivateJwk(pair)
  const refusal = /^(\S+|--key) has a PRIVATE key, where only public keys belong$/
  for (const text of [jwk, await exportPrivatePem(pair), '{"format": "baton-owner-key/1"}']) {
    await expect(readMemberFile(written(text))).rejects.toThrow(refusal)
    expect(() => publicKeyOption('--key', written(text))).toThrow(refusal)
    expect(() => publicKeyOption('--key', text)).toThrow(refusal)
  }
})

test('[FO1] other files are refused with their cause', async () => {
  const huge = written('')
  truncateSync(huge, 2 ** 32)
  for (const [file, why] of [
    [written(TEXT.slice(0, 500)), 'cut off'],
    [written('null'), 'is not a member file'],
    [join(folderOf(FOUR), 'genesis.json'), 'is not a member file'],
    [written(TEXT.replace('baton-member/1', 'baton-member/2')), 'has the format baton-member/2'],
    [huge, 'at most'],
    [folder, 'it is not a file'],
  ] as const) {
    await expect(readMemberFile(file)).rejects.toThrow(why)
  }
})

test('[FO1] a member that could not run is refused, and the largest one fits its file', async () => {
  await expect(member('c1', 'xy', { arbiter: 'majority' })).rejects.toThrow('at least three')
  await expect(member('c1', 'xy', { owner: 'c1-n1' })).rejects.toThrow('the owner of c1 and c1/c1-n1 have the same key')
  await expect(member('c1', 'xy', { first: { address: '0.0.0.0:7100' } })).rejects.toThrow('nodes.0.address')
  await expect(member('c1', 'xy', { policy: { heartbeatMs: 9_000 } })).rejects.toThrow('the policy of c1')
  await expect(member('c1', 'xy', { policy: { durability: 'required', syncReplicas: 2 } })).rejects.toThrow(
    'only 1 nodes',
  )
  const largest = await member('c'.repeat(59), Array(32).fill('s'.repeat(63)))
  expect(await readMemberFile(written(JSON.stringify(largest, null, 2)))).toEqual(largest)
})

test('[FO2] the same files give the same bytes in any order, and read back', async () => {
  expect(foundingFiles(assembled([C3, C1, C4, C2]))).toEqual(foundingFiles(assembled(FOUR)))
  const founding = await readFounding(folderOf(FOUR))
  expect(foundingFiles(founding)).toEqual(foundingFiles(assembled(FOUR)))
  expect(founding.genesis.clusters[2]!.arbiter?.members).toEqual(C3.nodes.map(({ node, key }) => ({ node, key })))
  for (const own of FOUR) requireMember(founding, { file: 'own', member: own })
})

test('[ID10] a later founding from the same files has another genesis, and the members are told if that does not keep them apart', () => {
  const createdAt = '2031-01-01T00:00:00.000Z'
  const [first, later] = [assembled(FOUR), assembled(FOUR, { createdAt })]
  expect(later.genesis).toEqual({ ...first.genesis, createdAt })
  expect([first, later, assembled(FOUR, { rules: 3 })].map((one) => reuseWarnings(one).join())).toEqual([
    '',
    '',
    expect.stringContaining('Version 4 prevents that'),
  ])
})

test.each<[string, Changes]>([
  ['file-2 is for the network other, but file-1 for trade', { network: 'other' }],
  ['file-1 and file-2 are both for the member c1', { cluster: 'c1' }],
  ['the owner of c1 and the owner of c2 have the same key', { owner: 'c1' }],
  ['the control plane and the owner of c2 have the same key', { owner: 'authority' }],
  ['c1/c1-n2 and c2/c2-n1 have the same key', { first: { key: C1.nodes[1]!.key } }],
  ['c1/c1-n2 and c2/c1-n2 have the same name', { first: { node: 'c1-n2' } }],
  ['have the same address, c1-n1.example.org:7101', { first: { address: 'C1-N1.example.org.:7101' } }],
])('[FO2] assembling refuses: %s', async (why, changes) => {
  const second = await member('c2', 'xy', changes)
  expect(() => assembled([C1, second])).toThrow(why)
})

test('[FO2] assembling refuses a single member, a site without a node, and a password in the public address', () => {
  expect(() => assembled([C1])).toThrow('too few')
  expect(() => assembled(FOUR, { preferredSite: 'w' })).toThrow('no node is at the preferred site w')
  expect(() => assembled(FOUR, { authorityUrl: 'https://a:b@baton.example.org' })).toThrow('no user or password')
})

test('[FO2] a folder is refused whose genesis is not what the owners have signed', async () => {
  const stranger = (await keyOf('stranger')).publicKey
  const original = folderOf(FOUR)
  for (const [file, from, to, why] of [
    ['genesis.json', `"${C2.ownerKey}"`, `"${C2.ownerKey}", "${stranger}"`, '"ownerKeys" of c2'],
    ['genesis.json', C3.nodes[1]!.key, stranger, '"arbiter" of c3'],
    ['genesis.json', '"founder": "c1-n1"', '"founder": "c1-n2"', '"founder" of c1'],
    ['genesis.json', '"preferred"', '"required"', '"policy" of c1'],
    ['genesis.json', '"c4"', '"c5"', 'genesis has the members c1, c2, c3, c5'],
    ['genesis.json', '"trade"', '"other"', 'has signed for the network trade'],
    ['genesis.json', TERMS.authorityKey, C1.nodes[0]!.key, 'the control plane and c1/c1-n1 have the same key'],
    ['founding.json', 'c4-n1.example.org', 'elsewhere.example.org', 'was changed after the owner of c4 signed it'],
  ] as const) {
    const copy = freshPath()
    cpSync(original, copy, { recursive: true })
    writeFileSync(join(copy, file), readFileSync(join(copy, file), 'utf8').replace(from, to))
    await expect(readFounding(copy)).rejects.toThrow(why)
  }
})

test('[FO2] a member notices that it is missing, that another has its name, or that another file of its own was used', async () => {
  const check = (members: readonly MemberFile[]) => () => requireMember(assembled(members), { file: 'own', member: C1 })
  expect(check([C2, C3, C4])).toThrow('c1 is not among the members')
  expect(check([await member('c1', 'xy', { owner: 'stranger' }), C2])).toThrow('which is NOT that of own')
  expect(check([await member('c1', 'xz'), C2])).toThrow('c1 is listed with its file of')
})

test('[FO3] the fingerprint also covers what genesis lacks, and only the whole one is accepted', async () => {
  const founding = assembled(FOUR)
  const moved = await member('c4', 'xz', { first: { address: 'elsewhere.example.org:7100' } })
  const others = [
    { ...founding, members: [C1, C2, C3, moved] },
    assembled(FOUR, { authorityUrl: 'https://other.example.org' }),
    assembled(FOUR, { ledgerSettings: { 'unknown-keys': 1 } }),
  ]
  const fingerprint = fingerprintOf(founding)
  expect(fingerprint).toMatch(/^([0-9a-f]{6}-){7}[0-9a-f]{6}$/)
  requireFingerprint(founding, fingerprint.toUpperCase().replaceAll('-', ' '))
  expect(() => requireFingerprint(founding, fingerprint.slice(0, -1))).toThrow('all 48 hex digits')
  for (const other of others) expect(() => requireFingerprint(other, fingerprint)).toThrow('another fingerprint')
})

test('[FO3] a member reads the terms that the assembler has chosen, and what the loss of each site does', async () => {
  const text = describeFounding(assembled(FOUR, { preferredSite: 'y', ledgerSettings: { 'unknown-keys': 0 } }))
  for (const part of [
    'needs 3 votes',
    'unknown-keys 0',
    'continues at site y',
    TERMS.authorityKey,
    'x  the chain pauses',
  ]) {
    expect(text).toContain(part)
  }
  expect(warningsOf(FOUR, TERMS.authorityUrl, OUTSIDE)).toEqual([])
  expect(warningsOf([C1, C2, C3], TERMS.authorityUrl, OUTSIDE)).toEqual([
    expect.stringContaining('3 members are too few'),
  ])
  const fragile = [
    await member('c1', 'xx'),
    await member('c2', 'xyx', { arbiter: 'majority' }),
    await member('c3', 'zy', { policy: { durability: 'required' } }),
    C4,
  ]
  expect(siteLosses(fragile, OUTSIDE)).toEqual([
    { site: 'x', chain: 'stops', lost: ['c1', 'c2'] },
    { site: 'y', chain: 'pauses', lost: ['c3'] },
    { site: 'z', chain: 'pauses', lost: ['c3'] },
  ])
  expect(warningsOf(fragile, TERMS.authorityUrl, OUTSIDE)).toEqual([
    expect.stringContaining('the loss of site x stops the chain'),
  ])
})

const BREAKS = 'A DISHONEST CONTROL PLANE CAN BREAK AGREEMENT'

test.each([
  { dependent: ['c1', 'c2', 'c3', 'c4'], ownArbiter: [], verdict: `${BREAKS}, for all members: 4 of 4` },
  { dependent: ['c1', 'c3'], ownArbiter: ['c2', 'c4'], verdict: `${BREAKS}, for all members: 2 of 4` },
  { dependent: ['c2'], ownArbiter: ['c1', 'c3', 'c4'], verdict: 'uses up tolerated faults: 1 of 4' },
  { dependent: ['c2'], ownArbiter: ['c1', 'c3'], verdict: `${BREAKS}, for all members: 1 of 3` },
  { dependent: [], ownArbiter: ['c1', 'c2', 'c3'], verdict: "block any member's failovers" },
])(
  '[FO3] the review names who depends on the control plane, and says if they are more than f: $dependent beside $ownArbiter',
  async ({ dependent, ownArbiter, verdict }) => {
    const members = await Promise.all([
      ...dependent.map((cluster) => member(cluster)),
      ...ownArbiter.map((cluster) => member(cluster, 'xyz', { arbiter: 'majority' })),
    ])
    const text = describeFounding(assembled(members))
    expect(text).toContain(`Members that depend on it: ${dependent.join(', ') || 'none'}.`)
    expect(text).toContain(`Members with their own arbiter: ${ownArbiter.join(', ') || 'none'}.`)
    expect(text).toContain(verdict)
    expect(text.includes(BREAKS)).toBe(verdict.startsWith(BREAKS))
    expect(text.includes('can reuse operator tokens')).toBe(ownArbiter.length > 0)
  },
)

test('[DG1] the members agree on where the control plane runs, outside genesis, and the review counts with it', async () => {
  const { controlPlaneSite: _, ...unsaid } = TERMS
  const files = FOUR.map((each) => ({ file: each.cluster, member: each }))
  const [unknown, atX] = [assemble(files, unsaid), assembled(FOUR, { controlPlaneSite: 'x' })]
  expect(describeFounding(atX)).toMatch(/It runs at site x\..* x {2}THE CHAIN STOPS.* y {2}the chain pauses/s)
  expect(warningsOf(FOUR, TERMS.authorityUrl, atX.controlPlaneSite).join()).toContain('the control plane runs too')
  expect(describeFounding(unknown)).toMatch(/It is unknown where it runs\..* x {2}unknown/s)
  expect(warningsOf(FOUR, TERMS.authorityUrl).join()).toContain('--control-plane-site')
  expect(foundingFiles(atX)[0]).toEqual(foundingFiles(unknown)[0])
  expect(foundingFiles(unknown)[1]!.content).not.toContain('controlPlaneSite')
  expect(fingerprintOf(atX)).not.toBe(fingerprintOf(unknown))
  expect(() => assembled(FOUR, { controlPlaneSite: 'q' })).toThrow('give one of x, y, z, or outside')

  const [agreed, plane] = [freshPath(), freshPath()]
  writeNewFiles(agreed, foundingFiles(atX))
  expect(await readFounding(agreed)).toEqual(atX)
  const write = (...more: string[]) => runBaton(['control-plane', 'write', plane, ...more])
  await write('--genesis', join(agreed, 'genesis.json'), '--authority-url', TERMS.authorityUrl)
  expect(readControlPlane(plane).site).toBe('x')
  expect((await write('--site', 'y')).stdout).toContain('it runs at site y')
  expect((await write('--site', 'no site')).stderr).toContain('is not the name of a site')
  await write()
  expect(readControlPlane(plane).site).toBe('y')
}, 60_000)

async function hostWithKeyOf(name: string): Promise<string> {
  const host = freshPath()
  mkdirSync(host)
  writeFileSync(join(host, 'node.key.json'), await exportPrivateJwk(await keyOf(name)), { mode: 0o600 })
  return host
}

test('[FO3] a host finds its node by its key; a second run completes the first, and overwrites nothing', async () => {
  const [founding, host] = [assembled(FOUR), await hostWithKeyOf('c3-n2')]
  await configureHost(founding, host)
  rmSync(join(host, 'baton.toml'))
  const { configFile } = await configureHost(founding, host)
  const config = loadConfig(configFile)
  if (!config.ok) throw config.error
  expect((await loadIdentity(config.value, Date.now() as UnixMs)).certificate).toMatchObject({
    node: 'c3-n2',
    site: 'x',
  })
  await expect(configureHost(assembled([C1, C2, C3]), host)).rejects.toThrow(/genesis\.json .*exists/)
  const stranger = await hostWithKeyOf('stranger')
  await expect(configureHost(founding, stranger)).rejects.toThrow('no member has listed the key')
  expect(existsSync(join(stranger, 'genesis.json'))).toBe(false)
})
