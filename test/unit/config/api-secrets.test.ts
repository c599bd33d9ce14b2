import { expect, test } from 'vitest'
import { readSecrets } from '../../../node-runtime/src/setup/config/api-secrets.ts'
import { makeAuthority } from '../../support/connections/x509.ts'

const authority = await makeAuthority('ours')
const issued = await authority.issue('localhost')
const { ca } = authority

test('[HO4] a chain or a list of authorities is refused wherever it is cut inside a certificate', () => {
  for (let length = 1; length < ca.length; length += length < 40 || length > ca.length - 40 ? 1 : 29) {
    const cut = ca.slice(0, length)
    const chain = readSecrets({ ...issued, certificate: `${issued.certificate}\n${cut}` })
    expect(chain, cut).toMatchObject({ ok: false, key: 'certificate' })
    expect(readSecrets({ ...issued, clientAuthority: `${ca}\n${cut}` }), cut).toMatchObject({ key: 'clientAuthority' })
  }
})

test('[HO4] so are empty files, a damaged certificate between whole ones, and a key that is cut or foreign', async () => {
  const damaged = ca.replace(/\n.*\n/, '\n')
  for (const [key, text] of [
    ['certificate', ''],
    ['key', ''],
    ['clientAuthority', ''],
    ['certificate', `${issued.certificate}\n${damaged}\n${ca}`],
    ['clientAuthority', `${ca}\n${ca.slice(0, 200)}\n${ca}`],
    ['key', issued.key.slice(0, 100)],
    ['key', (await authority.issue('other')).key],
  ] as const) {
    expect(readSecrets({ ...issued, [key]: text }), text).toMatchObject({ ok: false, key })
  }
})

test('[HO4] comments, line ends of Windows, and key and chain in one file are good', () => {
  const both = `Bag Attributes\n${issued.key}${issued.certificate}\n# ----- root -----\n${ca}\n`.replaceAll(
    '\n',
    '\r\n',
  )
  expect(readSecrets({ certificate: both, key: both, clientAuthority: both })).toMatchObject({ ok: true })
})
