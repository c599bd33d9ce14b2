import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Evidence } from '../../../node-runtime/src/operator/drill/format.ts'
import { en } from '../../../node-runtime/src/operator/drill/report/en.ts'
import { findingsOf } from '../../../node-runtime/src/operator/drill/report/findings.ts'
import { pageOf } from '../../../node-runtime/src/operator/drill/report/page.ts'
import { reportFiles, reportOf, verifyReport } from '../../../node-runtime/src/operator/drill/report/report.ts'
import { type Report, signedJson, signedPage } from '../../../node-runtime/src/operator/drill/report/signed-file.ts'
import { describeProven, describeReport } from '../../../node-runtime/src/operator/drill/report/terminal.ts'
import { zh } from '../../../node-runtime/src/operator/drill/report/zh.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { fieldChanges, someOf } from '../../support/field-changes.ts'
import { sampleDrill, sampleKey } from '../../support/samples/drill.ts'

const { genesis, report: text } = sampleDrill()
const trusted = { genesis }
const pair = await sampleKey()
const { report, proven } = await verifyReport(toUtf8(text), trusted)
const files = await reportFiles(report, pair)
const INVALID = { code: 'PROOF_INVALID' }
const OTHER = 'f'.repeat(64)

// biome-ignore lint/suspicious/noExplicitAny: the tests write what the types forbid
type Change = (report: any) => unknown

function changed(change: Change): Report {
  const copy = structuredClone(report)
  change(copy)
  return copy
}

test('[DR6] each file of a report verifies from genesis, and from no other genesis', async () => {
  expect(report.findings).toMatchObject({
    verdict: 'passed',
    isWhole: true,
    clusters: [{ lost: [], cause: 'planned' }],
  })
  expect(files.find(({ path }) => path === 'report.json')?.content).toBe(text)
  for (const { content } of files)
    expect(await verifyReport(toUtf8(content), trusted)).toEqual({ report, proven, hasUncheckedText: false })
  const other = { genesis: { ...genesis, createdAt: '2020-01-01T00:00:00.000Z' } }
  await expect(verifyReport(toUtf8(text), other)).rejects.toThrow('another genesis')
})

test.each(files)('[DR6] $path does not verify with a byte changed, added or removed', async ({ content }) => {
  const bytes = Buffer.from(content)
  // The signature and the end are the places that nothing else protects.
  const place = fc.oneof(
    fc.nat(160),
    fc.nat(bytes.length - 1),
    fc.integer({ min: bytes.length - 12, max: bytes.length - 1 }),
  )
  const property = fc.property(place, fc.integer({ min: 1, max: 255 }), async (at, bits) => {
    const [before, after] = [bytes.subarray(0, at), bytes.subarray(at + 1)]
    for (const between of [[bytes[at]! ^ bits], [bytes[at]!, bits], []]) {
      await expect(verifyReport(Buffer.concat([before, Buffer.from(between), after]), trusted)).rejects.toMatchObject(
        INVALID,
      )
    }
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(2_000, 30) })
  for (const windows of [`\uFEFF${content}`, content.replace('\n', '\r\n')]) {
    await expect(verifyReport(toUtf8(windows), trusted)).rejects.toMatchObject(INVALID)
  }
})

test('[DR6] a key outside the process signs the same files, and a wrong signer none', async () => {
  const outside = ({ privateKey }: KeyPair) => {
    return { publicKey: pair.publicKey, sign: (message: Uint8Array) => signEd25519(privateKey, message) }
  }
  expect(await reportFiles(report, outside(pair))).toEqual(files)
  await expect(reportFiles(report, outside(await generateKeyPair()))).rejects.toMatchObject({ code: 'SIGNER_FAILED' })
})

test('[DR6] another key cannot sign a report again', async () => {
  const stranger = await generateKeyPair()
  const again = await signedJson({ ...report, key: stranger.publicKey }, stranger)
  await expect(verifyReport(toUtf8(again), trusted)).rejects.toMatchObject(INVALID)
})

test.each<[string, Change]>([
  ['an objective', ({ plan }) => (plan.bounds.outageMs += 1)],
  ['the kind of drill', ({ plan }) => (plan.crash = { nodes: ['c1-n1'], stop: 'off', start: 'on' })],
  ['a probe', ({ records }) => (records[0].probes[2].id = OTHER)],
  ['the list of probes', ({ records }) => records[0].probes.splice(2, 1)],
  ['a proof', ({ records }) => (records[0].proofs.record = records[0].proofs.before)],
  ['the clusters', ({ records }) => records.pop()],
  ['the findings', ({ findings }) => (findings.clusters[0].outageMs = 0)],
  ['the evidence under the findings', ({ steps }) => steps.pop()],
])('[DR3, DR6] the signer cannot change %s afterwards', async (_, change) => {
  await expect(verifyReport(toUtf8(await signedJson(changed(change), pair)), trusted)).rejects.toMatchObject(INVALID)
})

/** As the signer does it: with the findings derived anew. */
async function signedAnew(evidence: Evidence, form: 'data' | 'page' = 'data') {
  const derived = await reportOf(evidence, trusted).catch(() => ({ ...evidence, findings: report.findings }))
  const signing = form === 'data' ? signedJson(derived, pair) : signedPage(pageOf(report, en, zh), derived, pair)
  return verifyReport(toUtf8(await signing), trusted)
}

const YEAR_MS = 365 * 86_400_000
const later = (all: { at: number }[]) => all.map((one) => Object.assign(one, { at: one.at + YEAR_MS }))

test.each<[string, Change, string]>([
  ['is a year younger', ({ steps, records }) => later([...steps, ...records[0].probes]), 'its first block is of'],
  ['ends a year before its last block', ({ steps }) => (steps.at(-1).at -= YEAR_MS), 'not where it says'],
  ['leaves out a node with another result', ({ results }) => results.nodes.pop(), 'nodes in its plan'],
  ['compares an earlier height', ({ results }) => (results.height -= 1), 'block of its last probe'],
  [
    'has another result than the chain',
    ({ results }) => results.nodes.map((one: object) => Object.assign(one, { result: OTHER })),
    'another result',
  ],
  [
    'leaves out its last probes',
    ({ records: [{ probes, proofs }], results }) => {
      probes.splice(-2)
      proofs.after = null
      results.height = probes.at(-1).height
    },
    'the chain has',
  ],
  [
    'shows the standby as the master in the end',
    ({ records: [{ proofs }] }) => Object.assign(proofs, { after: proofs.away }),
    'the first and the last probe',
  ],
])('[DR6] a report is refused if it %s, also with new findings and a new signature', async (_, change, why) => {
  await expect(signedAnew(changed(change))).rejects.toThrow(why)
})

test.each(['data', 'page'] as const)(
  '[DR6] no field of the %s changes what is printed as proven; a proof that is dropped shows',
  {
    timeout: 600_000,
  },
  async (form) => {
    const { findings: _, ...evidence } = report
    const facts = describeProven(report, proven)
    for (const { name, apply } of await someOf(fieldChanges(evidence), 40)) {
      const found = await signedAnew(apply(), form).catch(
        (error: unknown) => void expect(error, name).toMatchObject(INVALID),
      )
      if (found === undefined) continue
      const printed = describeProven(found.report, found.proven)
      if (/proofs\.(away|after|record)$/.test(name)) expect(printed.join(), name).toMatch(/no proof|unknown number/)
      else expect(printed, name).toEqual(facts)
    }
  },
)

test('[DR6] a page whose text differs from its data is refused; that of another version is marked', async () => {
  const page = toUtf8(await signedPage('<html><h2>Passed, with all sites lost</h2>', report, pair))
  await expect(verifyReport(page, trusted, report.plan.version)).rejects.toThrow('shows something else')
  expect(await verifyReport(page, trusted)).toMatchObject({ hasUncheckedText: true })
})

test('[DR3] a probe that was acknowledged and is not in the record is named as lost', async () => {
  const evidence = changed(({ records: [{ probes }] }) => probes.push({ ...probes.at(-1), id: OTHER }))
  const failed = await reportOf(evidence, trusted)
  expect(failed.findings).toMatchObject({ verdict: 'failed', clusters: [{ lost: [OTHER] }] })
  expect((await reportFiles(failed, pair))[0]!.content).toContain(`Lost: <code>${OTHER}</code>`)
})

test.each<[string, Change]>([
  ['outage', ({ records, plan }) => (records[0].probes[1].ms = plan.bounds.outageMs + 1)],
  ['unanswered', ({ records }) => (records[0].unanswered = { at: 1, ms: 1 })],
  ['not-whole', ({ steps }) => (steps.at(-1).kind = 'not-whole')],
  ['late-return', ({ steps, plan }) => (steps.at(-1).at += plan.bounds.returnMs)],
  ['results-differ', ({ results }) => (results.nodes[1].result = OTHER)],
  ['no-result', ({ results }) => (results.nodes[1].result = null)],
  ['events-broken', ({ records }) => records[0].events.splice(1, 1)],
  ['no-crash', ({ plan }) => (plan.crash = { nodes: [], stop: '', start: '' })],
])('[DR6] a drill has failed by the deviation %s', (code, change) => {
  expect(findingsOf(changed(change), proven)).toMatchObject({ verdict: 'failed', deviations: [{ code }] })
})

test('[DR6] a drill whose last block proves the standby as master has failed, although the signer calls the network whole', () => {
  const clusters = proven.clusters.map((one) => ({ ...one, after: one.away }))
  expect(findingsOf(report, { ...proven, clusters })).toMatchObject({
    verdict: 'failed',
    deviations: [{ code: 'not-back', names: ['c1'] }],
  })
})

test.each([
  ['x', 'failed'],
  ['y', 'failed'],
  ['z', 'passed'],
])(
  '[DR5, DR6] a master may stay away from site x only if a node is at a third site: with one at %s, the drill has %s',
  (site, verdict) => {
    const staying = changed(({ plan, steps }) => {
      plan.nodes.push({ node: 'c1-n3', site, cluster: 'c1', role: 'ordinary' })
      steps.find(({ kind }: { kind: string }) => kind === 'whole').nodes = ['c1-n2']
    })
    const clusters = proven.clusters.map((one) => ({ ...one, after: one.away }))
    expect(findingsOf(staying, { ...proven, clusters }).verdict).toBe(verdict)
  },
)

test('[DR6] a grant with evidence of an unknown form has no cause', () => {
  const odd = changed(({ records }) =>
    records[0].events.map(({ event }: { event: object }) => Object.assign(event, { evidence: { kind: 'claim' } })),
  )
  expect(findingsOf(odd, proven).clusters[0]!.cause).toBeNull()
})

test.each([
  ['unproven', 'record'],
  ['move-unproven', 'away'],
])('[DR6] a missing proof is the deviation %s', async (code, proof) => {
  const evidence: Evidence = changed(({ records }) => (records[0].proofs[proof] = null))
  expect((await reportOf(evidence, trusted)).findings).toMatchObject({ verdict: 'failed', deviations: [{ code }] })
})

test('[DR6] the words of operators and commands stay text, on the page and in a terminal', async () => {
  const words = '</script><img src=x onerror="alert(1)"><script type="application/json" id="report">\u001b[2J\n'
  const said = await reportOf(
    changed(({ steps }) => steps.splice(1, 0, { at: steps[0].at, kind: 'stop-failed', detail: words })),
    trusted,
  )
  const [page] = await reportFiles(said, pair)
  expect(page!.content.match(/<img|<\/?script/g)).toEqual(['<script', '</script'])
  expect((await verifyReport(toUtf8(page!.content), trusted)).report.findings.gaveUp?.detail).toBe(words)
  expect(describeReport(said)).not.toContain('\u001b')
})
