/** A saved proof, verified without a node. */
import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { gapsIn } from '../../../node-runtime/src/cli/chain/proving.ts'
import { type Subject, verifyProofFile } from '../../../node-runtime/src/client/index.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { fieldChanges, someOf } from '../../support/field-changes.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { HEIR, type Json, provingNode, sellInvoice } from './proving-node.ts'

const node = await provingNode()
const ids = await sellInvoice(node)
const { genesis } = node
const SUBJECTS: readonly Subject[] = [
  { query: 'record/invoice/1' },
  { query: 'record/none' },
  { history: 'invoice/1' },
  { transaction: ids.approval },
  { block: 4 },
  // The tip, which is empty.
  { block: 6 },
]
const PROOFS = await node.read((client) => Promise.all(SUBJECTS.map((subject) => client.proof(subject))))
await node.stop()

const NOT_PROVEN = { code: 'PROOF_INVALID' }
const verify = (text: string, by = genesis) => verifyProofFile(text, { genesis: by })

/** As a forger changes a file: with a new checksum. */
function forged(text: string, change: (file: Json) => unknown): string {
  const { checksum: _, ...file } = JSON.parse(text)
  change(file)
  return `${JSON.stringify({ ...file, checksum: sha256(toUtf8(JSON.stringify(file))) }, null, 2)}\n`
}

test('[API22] each kind of proof is verified with genesis alone, also after Windows has saved it', async () => {
  for (const { subject, shows, text } of PROOFS) {
    expect(await verify(text)).toEqual({ subject, shows })
    expect(await verify(`\uFEFF${text.replaceAll('\n', '\r\n')}`)).toEqual({ subject, shows })
  }
})

test('[API22] a file with one character changed, added or removed is refused', async () => {
  const character = fc.oneof(fc.constantFrom('', ' ', '\t', '0', 'A'), fc.string({ minLength: 1, maxLength: 1 }))
  const change = fc.tuple(fc.nat(PROOFS.length - 1), fc.nat(), fc.nat(1), character)
  await fc.assert(
    fc.property(change, async ([number, place, removed, added]) => {
      const { text } = PROOFS[number]!
      const at = place % text.length
      const changed = text.slice(0, at) + added + text.slice(at + removed)
      fc.pre(changed !== text)
      await expect(verify(changed)).rejects.toMatchObject(NOT_PROVEN)
    }),
    { seed: seedOr(22), numRuns: times(5_000, 300) },
  )
})

test('[API22] a new checksum does not help a forger', async () => {
  const [record, none, history, approval, block] = PROOFS.map(({ text }) => text) as [string, ...string[]]
  expect(await verify(forged(record, () => {}))).toMatchObject({ shows: { value: { value: '200' } } })
  const forgeries = [
    forged(record, ({ shows }) => Object.assign(shows.value, { value: '999999' })),
    forged(record, ({ shows }) => Object.assign(shows, { paid: true })),
    forged(record, (file) => Object.assign(file, { shows: JSON.parse(none!).shows })),
    forged(none!, (file) => Object.assign(file, { subject: SUBJECTS[0], shows: {} })),
    forged(record, (file) => Object.assign(file, { subject: { query: 'account/nobody' } })),
    forged(history!, ({ shows }) => shows.versions.pop()),
    forged(history!, ({ evidence }) => delete evidence.transactions[ids.first]),
    forged(approval!, ({ evidence }) => delete evidence.transactions[ids.proposal]),
    forged(approval!, ({ evidence }) => Object.assign(evidence.transactions[ids.approval].evidence, { next: null })),
    forged(block!, (file) => Object.assign(file, { subject: { block: 3 }, shows: {} })),
    forged(block!, ({ evidence }) => delete evidence.block),
    record.replace('  "shows"', '  "shows": { "value": "999999" },\n  "shows"'),
    `{"format": "baton-proof/1", "shows": ${'['.repeat(100_000)}${']'.repeat(100_000)}}`,
  ]
  for (const [number, text] of forgeries.entries()) {
    await expect(verify(text), `forgery ${number}`).rejects.toMatchObject(NOT_PROVEN)
  }
})

test.each(PROOFS)(
  '[API22] no field of the proof of $subject changes what it shows, but for a gap that is named',
  { timeout: 600_000 },
  async (proof) => {
    const { checksum: _, ...file } = JSON.parse(proof.text)
    for (const { name, apply } of await someOf(fieldChanges({ ...file, shows: {} }), 40)) {
      const { checksum: __, ...changed } = apply()
      const text = `${JSON.stringify({ ...changed, checksum: sha256(toUtf8(JSON.stringify(changed))) }, null, 2)}\n`
      const found = await verify(text).catch((error: unknown) => void expect(error, name).toMatchObject(NOT_PROVEN))
      if (found === undefined) continue
      const gaps = gapsIn(found).some((gap) => gap.includes('ownerChanges'))
        ? { ownerChanges: expect.toBeOneOf([null, expect.any(Array)]) }
        : {}
      expect(found, name).toEqual({ subject: proof.subject, shows: { ...proof.shows, ...gaps } })
    }
  },
)

test('[API22] a history that hides its sale still shows the present owner, or is refused', async () => {
  const { text, shows } = PROOFS[2]!
  const hide = (file: Json) => Object.assign(file, { shows: {}, evidence: { ...file.evidence, ownerChanges: [] } })
  await expect(verify(forged(text, hide))).rejects.toThrow('leaves out')
  const hidden = forged(text, (file) => {
    for (const id of [ids.move, ids.approval, ids.proposal]) delete file.evidence.transactions[id]
    hide(file)
  })
  expect((await verify(hidden)).shows).toEqual({
    ...shows,
    ownerChanges: [],
    writers: { parties: [HEIR.publicKey], threshold: 1 },
  })
})

test('[API22] a proof holds only for its network', async () => {
  const other = { ...genesis, authorityKeys: [OUTSIDER.publicKey] }
  const { text } = PROOFS[0]!
  await expect(verify(text, other)).rejects.toThrow('another genesis')
  const renamed = forged(text, (file) => Object.assign(file, { genesis: genesisHash(sha256, other) }))
  await expect(verify(renamed, other)).rejects.toThrow('a credential is not valid')
})
