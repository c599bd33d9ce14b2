/** Writes `shared/formats/sealed-vectors.json`: `node test/support/samples/sealed-vectors.ts`. Sealing is random, so each run gives other values. */
import { createPrivateKey } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { formatAccount } from '@baton/shared/base/codec/account'
import { toBase64Url, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { exportPrivateJwk } from '@baton/shared/base/crypto/keys'
import { GeneralEncrypt } from 'jose'
import { withReference } from '../../../node-runtime/src/client/references.ts'
import { envelopeIn, seal } from '../../../node-runtime/src/client/sealed/envelope.ts'
import { repeatableSalt } from '../../../node-runtime/src/client/sealed/seal-actions.ts'
import { fixedKeyPair } from './fixed-network.ts'

const genesis = sha256(toUtf8('a genesis'))
const key = 'receivable/FT 2026/118 "é" 請求'
const place = { genesis, key }
const content = { salt: toBase64Url(new Uint8Array(32).fill(7)), text: '{"amount":"12480.00"}\nTêxteis 請求書 🧾' }
const pairs = await Promise.all([1, 2, 3].map(fixedKeyPair))
const readingKeys = [1, 2, 3].map((fill) => {
  const der = Buffer.concat([Buffer.from('302e020100300506032b656e04220420', 'hex'), Buffer.alloc(32, 0x40 + fill)])
  return createPrivateKey({ key: der, format: 'der', type: 'pkcs8' }).export({ format: 'jwk' })
})
const names = pairs.map(({ publicKey }, at) => `${formatAccount(publicKey)}${at === 1 ? '/audit' : ''}`)
const recipients = [0, 1].map((at) => ({ reader: names[at]!, readingKey: readingKeys[at]!.x! }))

const value = await seal(place, content, recipients)
const jwe = JSON.parse(value)
const header = Buffer.from(jwe.protected, 'base64url').toString()
const changed = (fields: object) => JSON.stringify({ ...jwe, ...fields })
const other = JSON.parse(await seal(place, { ...content, text: 'other' }, recipients))

/** A JWE that decrypts, with any header and plaintext. */
async function encrypted(fields: object, plaintext: string, aad = `${genesis}/${key}`): Promise<string> {
  const made = new GeneralEncrypt(toUtf8(plaintext))
    .setProtectedHeader({ ...JSON.parse(header), ...fields })
    .setAdditionalAuthenticatedData(toUtf8(aad))
  for (const { readingKey: x } of recipients) {
    made.addRecipient({ kty: 'OKP', crv: 'X25519', x }).setUnprotectedHeader({ kid: x })
  }
  return JSON.stringify(await made.encrypt())
}

const opens = (about: string, sealed: string, reader: number, text = content.text) => {
  return { about, genesis, key, value: sealed, readingKey: reader, text, salt: content.salt }
}
const refused = (about: string, refusal: string, fields: object) => {
  return { about, genesis, key, value, readingKey: 0, ...fields, refusal }
}
const plaintext = `${content.salt}\n${content.text}`
const values = [
  opens('the first of two readers', value, 0),
  opens('the second of two readers', value, 1),
  opens('one reader', await seal(place, content, recipients.slice(0, 1)), 0),
  opens('an empty text', await seal(place, { ...content, text: '' }, recipients), 1, ''),
  refused('no reader', 'NOT_A_READER', { readingKey: 2 }),
  refused('another record', 'COPIED', { key: 'receivable/FT 2026/119' }),
  refused('another network', 'COPIED', { genesis: sha256(toUtf8('another genesis')) }),
  refused('another record, with its aad', 'DAMAGED', {
    key: 'b',
    value: changed({ aad: toBase64Url(toUtf8(`${genesis}/b`)) }),
  }),
  refused('the digest of another record', 'DAMAGED', {
    key: 'b',
    value: await encrypted({}, plaintext, `${genesis}/b`),
  }),
  refused('another text than the digest names', 'DAMAGED', { value: await encrypted({}, `${content.salt}\nother`) }),
  refused('no line feed after the salt', 'DAMAGED', { value: await encrypted({}, plaintext.replace('\n', ' ')) }),
  refused('another content key for the second reader', 'DAMAGED', {
    value: changed({ recipients: [jwe.recipients[0], other.recipients[1]] }),
    readingKey: 1,
  }),
  refused('a reader that was added to the header', 'DAMAGED', {
    value: changed({ protected: toBase64Url(toUtf8(JSON.stringify({ ...JSON.parse(header), readers: names }))) }),
  }),
  refused('a short tag', 'NOT_SEALED', { value: changed({ tag: jwe.tag.slice(0, 16) }) }),
  refused('compression', 'NOT_SEALED', { value: await encrypted({ zip: 'DEF' }, plaintext) }),
  refused('a header twice', 'NOT_SEALED', { value: `{"protected":"${other.protected}",${value.slice(1)}` }),
  refused('a digest twice', 'NOT_SEALED', {
    value: changed({ protected: toBase64Url(toUtf8(`{"digest":"${genesis}",${header.slice(1)}`)) }),
  }),
  refused('plain text', 'NOT_SEALED', { value: content.text }),
]

const x = readingKeys[1]!.x!
const statement = toUtf8(`baton-reading-key/1\n${genesis}\n${names[1]}\n2\n${x}`)
const signature = toBase64Url(await signEd25519(pairs[1]!.privateKey, statement))
const own = { genesis, reader: names[1], version: 2, value: JSON.stringify({ key: x, signature }) }
const published = [
  { about: 'the second key of a reader', ...own, key: x },
  { about: 'put back as a later version', ...own, version: 3, key: null },
  { about: 'under another label', ...own, reader: names[1]!.replace('audit', 'desk'), key: null },
  { about: 'under another account', ...own, reader: `${names[0]}/audit`, key: null },
  { about: 'in another network', ...own, genesis: sha256(toUtf8('another genesis')), key: null },
  { about: 'another key', ...own, value: JSON.stringify({ key: readingKeys[2]!.x, signature }), key: null },
]

const reference = 'order-4711'
const salt = await repeatableSalt(pairs[0]!, place, reference, content.text)
const sealed = await seal(place, { ...content, salt }, recipients)
const [, once] = withReference([{ kind: 'put', key, value: sealed }], reference)
const repeat = {
  writer: JSON.parse(await exportPrivateJwk(pairs[0]!)),
  ...{ genesis, key, reference, text: content.text, readers: names.slice(0, 2) },
  ...{ salt, digest: envelopeIn(sealed)!.digest, once },
}

const file = new URL('../../../shared/formats/sealed-vectors.json', import.meta.url)
writeFileSync(file, `${JSON.stringify({ readingKeys, values, published, repeat }, null, 2)}\n`)
