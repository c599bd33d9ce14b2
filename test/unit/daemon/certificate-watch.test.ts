import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Jws, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { peekStatement, signStatement } from '@baton/shared/trust/statements'
import { expect, onTestFinished, test, vi } from 'vitest'
import { CertificateWatch } from '../../../node-runtime/src/daemon/membership/certificate-watch.ts'
import { AUTHORITY, C1, DELEGATE, GENESIS, NODE, OWNER_C1, PAYLOADS } from '../../support/samples/fixed-network.ts'
import { startJobs, testNode } from '../../support/test-node.ts'

const DAY = 24 * 3_600_000
const YEAR = 365 * DAY
const ISSUED = PAYLOADS.certificate.issuedAt
const at = (ms: number) => (ISSUED + ms) as UnixMs

interface Setting {
  readonly trust?: Trust
  readonly change?: { readonly [Field in keyof NodeCertificate]?: NodeCertificate[Field] | undefined }
  readonly signer?: KeyPair
  readonly authority?: (renewal: Jws) => Promise<Jws>
}

async function countersign(renewal: Jws, by = AUTHORITY): Promise<Jws> {
  return signStatement('renewedCertificate', { ...PAYLOADS.renewedCertificate, renewal }, by.privateKey)
}

async function watched({ change = {}, authority = countersign, trust = GENESIS, signer = OWNER_C1 }: Setting = {}) {
  const certificate = await signStatement(
    'certificate',
    { ...PAYLOADS.certificate, expiresAt: at(YEAR), renewUntil: at(5 * YEAR), ...change } as NodeCertificate,
    signer.privateKey,
  )
  const clock = { now: at(0) }
  const asked: UnixMs[] = []
  const installed: Jws[] = []
  const noted: (string | null)[] = []
  const watch = await CertificateWatch.of(
    {
      genesis: trust,
      note: (why) => void noted.push(why),
      keys: NODE,
      wallNow: () => clock.now,
      renew: async (cluster: ClusterId, renewal: Jws) => {
        expect(cluster).toBe(C1)
        const read = peekStatement('renewal', renewal)
        if (!read.ok) throw new Error(read.why)
        asked.push(read.payload.expiresAt)
        return authority(renewal)
      },
      install: async (renewed) => void installed.push(renewed),
      log: { info() {}, warn() {}, error() {} } as unknown as Log,
    },
    certificate,
  )
  return { watch, clock, asked, installed, noted }
}

test('[ID8] a certificate is renewed after two thirds of its lifetime, repeatedly, as long as its owner allows', async () => {
  const { watch, clock, asked, installed } = await watched()
  clock.now = at((2 / 3) * YEAR - DAY)
  await watch.look()
  expect(asked).toEqual([])
  const renewedTo: number[] = []
  for (clock.now = at((2 / 3) * YEAR); clock.now < at(6 * YEAR); clock.now = (clock.now + DAY) as UnixMs) {
    const before = watch.expiresAt
    await watch.look()
    if (watch.expiresAt !== before) renewedTo.push((watch.expiresAt - ISSUED) / YEAR)
  }
  expect(installed).toHaveLength(renewedTo.length)
  expect(renewedTo.slice(0, 2).map((years) => years.toFixed(1))).toEqual(['1.7', '2.3'])
  expect(renewedTo.at(-1)).toBe(5)
  expect(Math.max(...renewedTo)).toBe(5)
})

test('[ID8] a failed renewal is repeated, and an alert is active in the last 30 days', async () => {
  const { watch, clock, asked, installed } = await watched({
    authority: () => Promise.reject(new BatonError('UNREACHABLE', 'nobody there')),
  })
  clock.now = at(YEAR - LIMITS.expiryAlertMs - DAY)
  await watch.look()
  await watch.look()
  expect([asked.length, installed.length, watch.alert()]).toEqual([2, 0, null])
  clock.now = at(YEAR - LIMITS.expiryAlertMs)
  await watch.look()
  expect(watch.alert()).toMatch(/expires at/)
  clock.now = at(YEAR + DAY)
  expect(watch.alert()).toMatch(/expired at/)
})

test('[HI1] a failed renewal says why, and is tried again long before the next check', async () => {
  let isUp = false
  const { watch, clock, noted } = await watched({
    authority: (renewal) =>
      isUp ? countersign(renewal) : Promise.reject(new BatonError('UNREACHABLE', 'nobody there')),
  })
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  clock.now = at(YEAR - DAY)
  const node = testNode()
  watch.register(node)
  startJobs(node)
  await vi.waitUntil(() => noted.includes('nobody there'), { timeout: 20_000 })
  isUp = true
  vi.advanceTimersByTime(60_000)
  await vi.waitUntil(() => noted.at(-1) === null, { timeout: 20_000 })
  expect(watch.alert()).toBeNull()
}, 60_000)

test('[ID8] a certificate that its owner does not allow to renew is not renewed, and raises the alert', async () => {
  const { watch, clock, asked } = await watched({ change: { renewUntil: undefined } })
  clock.now = at(YEAR - DAY)
  await watch.look()
  expect(asked).toEqual([])
  expect(watch.alert()).not.toBeNull()
})

test('[ID4, ID8] a countersigned renewal is accepted only when it matches the request', async () => {
  const stranger = await watched({ authority: (renewal) => countersign(renewal, NODE) })
  stranger.clock.now = at(YEAR - DAY)
  await stranger.watch.look()
  expect(stranger.installed).toEqual([])
  let first: Jws | null = null
  const replayed = await watched({
    authority: async (renewal) => {
      first ??= renewal
      return countersign(first)
    },
  })
  replayed.clock.now = at(YEAR - DAY)
  await replayed.watch.look()
  replayed.clock.now = at((5 / 3) * YEAR)
  await replayed.watch.look()
  expect(replayed.installed).toHaveLength(1)
})

test('[ID8] a wrong clock affects only its own node, which asks for a renewal and keeps its certificate', async () => {
  const { watch, clock, installed } = await watched({
    authority: () => Promise.reject(new BatonError('RENEWAL_REFUSED', 'the clock is years away')),
  })
  clock.now = at(3 * YEAR)
  await watch.look()
  expect(installed).toEqual([])
  expect(watch.expiresAt).toBe(at(YEAR))
})

test('[ID1, ID8] a certificate ends with the owner key that signed it: an alert says so, and no renewal extends it', async () => {
  const book = new NoticeBook(GENESIS)
  const { watch, clock, asked } = await watched({ trust: book.trust })
  await watch.look()
  expect([watch.expiresAt, watch.alert()]).toEqual([at(YEAR), null])
  const until = at(20 * DAY)
  book.add({ kind: 'ownerRotation', payload: { ...PAYLOADS.ownerRotation, issuedAt: at(0), until } })
  await watch.look()
  expect(watch.expiresAt).toBe(until)
  expect(watch.alert()).toBe(
    `the owner key that signed the certificate of this node was replaced, and is valid until ${new Date(until).toISOString()}: have the owner sign a new one (baton node certify), and install it (baton key install)`,
  )
  for (clock.now = at(0); clock.now < at(30 * DAY); clock.now = (clock.now + DAY) as UnixMs) await watch.look()
  expect(asked).toEqual([])
})

test('[ID8] in ten years a certificate never ends and never grows, and an alert calls its owner twice, a month ahead', async () => {
  const signedOn: number[] = []
  const lengths = new Set<number>()
  let node = await watched()
  for (let day = 0; day <= 3_653; day += 5) {
    node.clock.now = at(day * DAY)
    await node.watch.look()
    expect(node.watch.expiresAt - node.clock.now, `day ${day}`).toBeGreaterThanOrEqual(25 * DAY)
    for (const { length } of node.installed) lengths.add(length)
    if (node.watch.alert() === null) continue
    signedOn.push(day)
    const issuedAt = at(day * DAY)
    node = await watched({
      change: { issuedAt, expiresAt: at(day * DAY + YEAR), renewUntil: at(day * DAY + 5 * YEAR) },
    })
  }
  expect([signedOn, lengths.size]).toEqual([[1_795, 3_590], 1])
})

test('[ID3, ID8] a node that has joined outlives its join token by five years, and its owner is called a month ahead', async () => {
  const joinToken = { ...PAYLOADS.joinToken, renewUntil: at(5 * YEAR) }
  const token = await signStatement('joinToken', joinToken, OWNER_C1.privateKey)
  const { watch, clock } = await watched({ change: { token, renewUntil: undefined }, signer: DELEGATE })
  let alertDay: number | undefined
  for (let day = 0; day <= 3_653; day += 5) {
    clock.now = at(day * DAY)
    await watch.look()
    if (watch.alert() !== null) alertDay ??= day
  }
  expect([alertDay, watch.expiresAt]).toEqual([1_795, joinToken.renewUntil])
})
