/** RG14: a session can outlive the name, the trust and the firewall rule with which it was opened. So a new connection is tried regularly. */

import { X509Certificate } from 'node:crypto'
import { type DetailedPeerCertificate, getCACertificates } from 'node:tls'
import { isoDate } from '@baton/shared/base/iso-date'
import { LIMITS } from '@baton/shared/base/limits'
import { DISK_LOW_HEADER } from '@baton/shared/wire/control'
import type { ControlLink } from '@baton/shared/wire/control-link'
import * as z from 'zod'
import { describeAnswer } from '../../../platform/http/coded-answer.ts'
import { exchange, failureOf } from '../../../platform/http/http-exchange.ts'
import type { Node } from '../../node.ts'
import { HANDSHAKE_MS_MAX } from './constants.ts'
import { probeSession } from './probe-session.ts'
import type { Risk } from './risk.ts'

interface Expected {
  readonly genesis: string
  readonly authorityKeys: readonly string[]
}

const healthSchema = z.object({ genesis: z.string(), authorityKey: z.string().optional() })
/** A certificate with a short life is usually renewed after two thirds of it. */
const EXPIRY = { withinMs: 14 * 86_400_000, share: 1 / 6 }
const AGAIN_MS = 5_000

/** What would keep a failover from using this control plane, now or soon. Never rejects. */
export async function probeControlPlane(url: string, expected?: Expected): Promise<readonly Risk[]> {
  const risks: Risk[] = []
  const fails = (why: string) =>
    risks.push({ what: 'connection', why: `a new connection to the control plane fails: ${why}` })
  const signal = AbortSignal.timeout(HANDSHAKE_MS_MAX)
  try {
    const onCertificate = (certificate: DetailedPeerCertificate) => void risks.push(...expiries(certificate))
    const { status, headers, json } = await exchange(`${url}/healthz`, {
      answerBytesMax: LIMITS.controlBodyBytes,
      signal,
      onCertificate,
    })
    const freeMib = Math.floor(Number(headers[DISK_LOW_HEADER]) / 2 ** 20)
    if (freeMib >= 0)
      risks.push({ what: 'disk', why: `the disk of the control plane has only ${freeMib} MiB free: make room there` })
    const health = healthSchema.safeParse(json).data
    if (health === undefined) fails(describeAnswer(status, json))
    else if (expected && health.genesis !== expected.genesis) fails('its address leads to that of another network')
    else if (expected && health.authorityKey && !expected.authorityKeys.includes(health.authorityKey))
      fails(`it signs with the key ${health.authorityKey}, which this node does not accept`)
  } catch (error) {
    fails(signal.aborted ? `no answer within ${HANDSHAKE_MS_MAX} ms` : failureOf(error))
  }
  return risks
}

function expiries(leaf: DetailedPeerCertificate): readonly Risk[] {
  // A server may send a cross-signed copy of a root that this host trusts anyway. Nobody needs that copy, or what follows it.
  const roots = getCACertificates().map((pem) => new X509Certificate(pem))
  const chain = new Set([leaf])
  for (const { raw, issuerCertificate } of chain) {
    const certificate = new X509Certificate(raw)
    const isAnchored = roots.some((root) => certificate.checkIssued(root) && certificate.verify(root.publicKey))
    if (issuerCertificate && !isAnchored) chain.add(issuerCertificate)
  }
  return [...chain].flatMap((one) => {
    const [from, to] = [Date.parse(one.valid_from), Date.parse(one.valid_to)]
    if (!(to - Date.now() < Math.min(EXPIRY.withinMs, EXPIRY.share * (to - from)))) return []
    const which = one === leaf ? 'the TLS certificate' : 'an issuer of the TLS certificate'
    return { what: 'certificate', why: `${which} of the control plane ends at ${isoDate(to)}: renew it` } as const
  })
}

/**
 * Without a session, `authority-down` says why no connection can be made.
 * @param fetchNotices owners send them to the address, and so may miss the registry that this node has its session with
 */
export function watchControlPlane(
  { job, alert, notices }: Node,
  url: string,
  control: Pick<ControlLink, 'connected' | 'session'>,
  fetchNotices: () => Promise<unknown>,
): void {
  let risks: readonly Risk[] = []
  let failures = 0
  const mayPass = ({ what }: Risk) => what === 'connection' || what === 'registry'
  job({ everyMs: () => LIMITS.probeEveryMs * (0.75 + Math.random() / 2), firstMs: 3 * AGAIN_MS }, async () => {
    const { members, authorityKeys } = notices.trust
    const found = await probeControlPlane(url, { genesis: members.genesis, authorityKeys })
    const { session } = control
    risks = session === undefined || found.some(mayPass) ? found : [...found, ...(await probeSession(session))]
    failures = control.connected && risks.some(mayPass) ? failures + 1 : 0
    if (risks.some(({ what }) => what === 'registry')) await fetchNotices().catch(() => undefined)
    // The end of a certificate is known days ahead, and each probe is a request that Cloudflare bills.
    return risks.some(({ what }) => what !== 'certificate') ? AGAIN_MS : undefined
  })
  alert('failover-at-risk', () => {
    const lasting = risks.filter((risk) => !mayPass(risk) || (failures > 1 && control.connected))
    return lasting.map(({ why }) => why).join('; ') || null
  })
}
