import { X509Certificate } from 'node:crypto'
import {
  appendFileSync,
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { exportPrivateJwk, exportPrivatePem } from '@baton/shared/base/crypto/keys'
import type { ClusterId, NodeId, SiteId, UnixMs } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { describe, expect, test } from 'vitest'
import { openIdentity } from '../../../../node-runtime/src/daemon/membership/open-identity.ts'
import type { NodeConfig } from '../../../../node-runtime/src/setup/config/types.ts'
import { checkPeerCertificate } from '../../../../node-runtime/src/setup/identity/check-peer.ts'
import { filesInData, type IdentityFiles } from '../../../../node-runtime/src/setup/identity/identity-files.ts'
import {
  type IdentitySource,
  loadIdentity,
  readIdentity,
  unverifiedTlsIdentity,
} from '../../../../node-runtime/src/setup/identity/load-identity.ts'
import { x509FileOf } from '../../../../node-runtime/src/setup/identity/x509-file.ts'
import { C1, C1A, GENESIS, OUTSIDER, SITE_X } from '../../../support/samples/fixed-network.ts'
import { type Certified, certify, DAY_MS, NOW } from '../peer-links/mesh.ts'
import { temporaryFolder } from '../sqlite/temporary-folder.ts'

async function written(certified?: Certified, pem = false): Promise<IdentitySource & { certified: Certified }> {
  const folder = temporaryFolder()
  const one = certified ?? (await certify('c1-a'))
  const source = {
    certified: one,
    keyFile: join(folder, 'node.key'),
    certificateFile: join(folder, 'node.certificate.jws'),
    dataFolder: temporaryFolder(),
    genesis: GENESIS,
    node: C1A,
    cluster: C1,
    site: SITE_X,
  }
  const secret = pem ? await exportPrivatePem(one.keys) : await exportPrivateJwk(one.keys)
  writeFileSync(source.keyFile, secret, { mode: 0o600 })
  writeFileSync(source.certificateFile, `${one.jws}\n`)
  return source
}

async function refusal(source: IdentitySource): Promise<unknown> {
  return loadIdentity(source, NOW).then(
    () => 'loaded',
    (error) => error,
  )
}

describe('[ID2] the identity of a node', () => {
  test.each([false, true])('is read from its key (PEM: %s) and certificate', async (pem) => {
    const source = await written(undefined, pem)
    const identity = await loadIdentity(source, NOW)
    expect(identity.certificate).toMatchObject({ node: 'c1-a', cluster: 'c1', key: source.certified.keys.publicKey })
    expect(identity.keys.publicKey).toBe(source.certified.keys.publicKey)
    expect(identity.certificateJws).toBe(source.certified.jws)
  })

  test('makes its X.509 certificate once, stores it in the data folder, and replaces one that does not match', async () => {
    const source = await written()
    const file = x509FileOf(filesInData(source.dataFolder).certificateFile)
    expect(file).toMatch(/node\.certificate\.x509\.pem$/)
    expect(existsSync(file)).toBe(false)
    const first = await loadIdentity(source, NOW)
    expect(readFileSync(file, 'utf8')).toBe(first.tls.cert)
    const made = statSync(file).mtimeMs
    const second = await loadIdentity(source, NOW)
    expect(second.tls.cert).toBe(first.tls.cert)
    expect(statSync(file).mtimeMs).toBe(made)
    for (const other of [(await certify('c1-a')).tls.cert, 'noise', '']) {
      writeFileSync(file, other)
      const third = await loadIdentity(source, NOW)
      const check = await checkPeerCertificate(new X509Certificate(third.tls.cert).raw, GENESIS, NOW)
      expect(check).toMatchObject({ ok: true, value: { key: source.certified.keys.publicKey } })
      expect(readFileSync(file, 'utf8')).toBe(third.tls.cert)
    }
  })

  test.each([0o640, 0o604, 0o660, 0o644])(
    'is refused while other users can read or change the key (mode %o)',
    async (mode) => {
      const source = await written()
      chmodSync(source.keyFile, mode)
      expect(await refusal(source)).toMatchObject({
        code: 'IDENTITY_INVALID',
        message: expect.stringContaining(mode.toString(8)),
        remedy: expect.stringContaining(`chmod 600 ${source.keyFile}`),
      })
    },
  )

  const mistakes: [string, string, () => Promise<IdentitySource>][] = [
    ['a missing key file', 'cannot read the key file', async () => ({ ...(await written()), keyFile: '/no/key' })],
    [
      'a missing certificate file',
      'cannot be read',
      async () => ({ ...(await written()), certificateFile: '/no/certificate' }),
    ],
    [
      'an invalid key',
      'not JSON',
      async () => {
        const source = await written()
        writeFileSync(source.keyFile, 'noise')
        return source
      },
    ],
    [
      "another node's key",
      'another key',
      async () => {
        const source = await written()
        writeFileSync(source.keyFile, await exportPrivateJwk(OUTSIDER))
        return source
      },
    ],
    ['a certificate signed by an outsider', 'signed', async () => written(await certify('c1-a', { owner: OUTSIDER }))],
    ['an expired certificate', 'expired', async () => written(await certify('c1-a', { expiresAt: NOW }))],
    ['another node', 'node "c1-a"', async () => ({ ...(await written()), node: 'c1-b' as NodeId })],
    ['another cluster', 'cluster "c1"', async () => ({ ...(await written()), cluster: 'c2' as ClusterId })],
    ['another site', 'site "site-x"', async () => ({ ...(await written()), site: 'site-y' as SiteId })],
  ]
  for (const [what, says, make] of mistakes) {
    test(`is refused with ${what}`, async () => {
      expect(await refusal(await make())).toMatchObject({
        code: 'IDENTITY_INVALID',
        message: expect.stringContaining(says),
        remedy: expect.any(String),
      })
    })
  }
})

describe('[HO5] with a certificate in the data folder too', () => {
  const at = (ms: number) => ({ issuedAt: (NOW - DAY_MS + ms) as UnixMs })
  async function both(stored: Certified) {
    const source = await written(await certify('c1-a', at(0)))
    const { keyFile, certificateFile } = filesInData(source.dataFolder)
    writeFileSync(certificateFile, stored.jws)
    writeFileSync(keyFile, await exportPrivateJwk(stored.keys), { mode: 0o600 })
    return { configured: source.certified.jws, read: await readIdentity(source) }
  }

  test('the one that the owner has signed later counts, with its key', async () => {
    const later = await certify('c1-a', at(1))
    expect((await both(later)).read).toMatchObject({
      certificateJws: later.jws,
      keys: { publicKey: later.keys.publicKey },
    })
    const { configured, read } = await both(
      await certify('c1-a', { ...at(-1), expiresAt: (NOW + 300 * DAY_MS) as UnixMs }),
    )
    expect(read).toMatchObject({ certificateJws: configured, ignored: null })
  })

  async function rotated(stored?: Certified) {
    const source = await written(await certify('c1-a', at(0)))
    const later = stored ?? (await certify('c1-a', at(1)))
    const files = filesInData(source.dataFolder)
    writeFileSync(files.certificateFile, later.jws)
    writeFileSync(files.keyFile, await exportPrivateJwk(later.keys), { mode: 0o600 })
    return { source, later, ...files }
  }

  test.each<[string, keyof IdentityFiles, (file: string) => void]>([
    ['damaged', 'keyFile', (file) => writeFileSync(file, '{"kty"')],
    ['empty', 'keyFile', (file) => writeFileSync(file, '')],
    ['missing', 'keyFile', (file) => rmSync(file)],
    ['damaged', 'certificateFile', (file) => writeFileSync(file, 'eyJ')],
    ['empty', 'certificateFile', (file) => writeFileSync(file, '')],
    ['missing', 'certificateFile', (file) => rmSync(file)],
    ['dangling', 'certificateFile', (file) => [rmSync(file), symlinkSync('gone', file)]],
  ])('a node never goes back to its old key: a %s %s is an error that names it', async (_, name, spoil) => {
    const { source, ...files } = await rotated()
    spoil(files[name])
    await expect(readIdentity(source)).rejects.toMatchObject({
      code: 'IDENTITY_INVALID',
      message: expect.stringContaining(`${files[name]}`),
      remedy: expect.stringContaining('If the configured key is still trusted'),
    })
  })

  test('nor for a later certificate of a stranger, or of another node', async () => {
    const [forged, other] = [await certify('c1-a', { ...at(1), owner: OUTSIDER }), await certify('c1-b', at(1))]
    await expect(readIdentity((await rotated(forged)).source)).rejects.toThrow('signed')
    await expect(readIdentity((await rotated(other)).source)).rejects.toThrow('c1-b')
  })

  test('a key that a volume has opened to its group stays in use, and a start closes it', async () => {
    const { source, later, keyFile } = await rotated()
    const [others, outside] = [
      ['node.key.json.next', 'validator.key.json', 'shares/a.share.json'],
      source.certificateFile,
    ]
    mkdirSync(join(source.dataFolder, 'shares'))
    const files = [keyFile, ...others.map((name) => join(source.dataFolder, name))]
    for (const file of [...files, outside]) {
      appendFileSync(file, '')
      chmodSync(file, 0o660)
    }
    symlinkSync(outside, `${keyFile}.old`)
    const modes = () => [...files, outside].map((file) => statSync(file).mode & 0o777)
    expect((await readIdentity(source)).keys.publicKey).toBe(later.keys.publicKey)
    expect(modes()).toEqual([0o660, 0o660, 0o660, 0o660, 0o660])
    const warned: string[] = []
    const log = { warn: ({ file }: { file: string }) => warned.push(file) } as unknown as Log
    const { keys } = await openIdentity(source as unknown as NodeConfig, GENESIS, () => NOW, log)
    expect([keys.publicKey, warned]).toEqual([later.keys.publicKey, files])
    expect(modes()).toEqual([0o600, 0o600, 0o600, 0o600, 0o660])
  })

  test('a damaged renewal, and the certificate in a copy of the folder of another node, are passed over with a warning', async () => {
    for (const text of ['eyJ', (await certify('c1-b', at(1))).jws]) {
      const source = await written(await certify('c1-a', at(0)))
      const { certificateFile } = filesInData(source.dataFolder)
      writeFileSync(certificateFile, text)
      expect(await readIdentity(source)).toMatchObject({
        certificateJws: source.certified.jws,
        ignored: expect.stringContaining(certificateFile),
      })
    }
  })

  test('a configured certificate that cannot be read is an error, because it may be the later one', async () => {
    const { source } = await rotated()
    writeFileSync(source.certificateFile, source.certified.jws.slice(0, 50))
    await expect(readIdentity(source)).rejects.toThrow(source.certificateFile)
  })

  test('the old key is not needed, and not shown to peers before the admission either', async () => {
    const { source, later } = await rotated()
    writeFileSync(source.keyFile, '')
    expect((await readIdentity(source)).certificateJws).toBe(later.jws)
    expect((await unverifiedTlsIdentity(source)).key).toBe(await exportPrivatePem(later.keys))
  })

  test('once the installed key is also the configured one, its certificate in the data folder is not needed', async () => {
    const { source, later, keyFile, certificateFile } = await rotated()
    writeFileSync(source.keyFile, readFileSync(keyFile))
    writeFileSync(source.certificateFile, later.jws)
    for (const spoil of [() => writeFileSync(certificateFile, 'eyJ'), () => rmSync(certificateFile)]) {
      spoil()
      expect((await readIdentity(source)).certificateJws).toBe(later.jws)
    }
  })
})

describe('[ID5] the check of a peer certificate', () => {
  test('never throws and never accepts changed or truncated bytes', async () => {
    const { tls } = await certify('c1-a')
    const good = new Uint8Array(new X509Certificate(tls.cert).raw)
    expect(await checkPeerCertificate(good, GENESIS, NOW)).toMatchObject({ ok: true })
    expect(await checkPeerCertificate(new Uint8Array(), GENESIS, NOW)).toMatchObject({ ok: false })
    for (let length = 0; length < good.length; length += 7) {
      expect((await checkPeerCertificate(good.subarray(0, length), GENESIS, NOW)).ok).toBe(false)
    }
    let passed = 0
    for (let at = 0; at < good.length; at++) {
      const changed = Uint8Array.from(good)
      changed[at]! ^= 0x01
      const check = await checkPeerCertificate(changed, GENESIS, NOW)
      // Name, dates and signature of the X.509 certificate itself do not matter. The key and the JWS inside do.
      if (check.ok) {
        passed++
        const key = new X509Certificate(changed).publicKey.export({ format: 'jwk' }).x
        expect(check.value).toMatchObject({ node: 'c1-a', key })
      }
    }
    expect(passed).toBeLessThan(200)
  })

  test('[ID8] refuses a certificate from the moment of its expiry, and accepts issue dates in the future', async () => {
    const { tls } = await certify('c1-a', { expiresAt: (NOW + DAY_MS) as UnixMs, issuedAt: (NOW + 5) as UnixMs })
    const der = new X509Certificate(tls.cert).raw
    expect((await checkPeerCertificate(der, GENESIS, NOW)).ok).toBe(true)
    expect((await checkPeerCertificate(der, GENESIS, (NOW + DAY_MS - 1) as UnixMs)).ok).toBe(true)
    expect(await checkPeerCertificate(der, GENESIS, (NOW + DAY_MS) as UnixMs)).toMatchObject({
      ok: false,
      code: 'CERTIFICATE_EXPIRED',
      reason: 'expired',
      node: 'c1-a',
    })
  })
})
