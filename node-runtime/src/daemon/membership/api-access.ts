/** What a protected API needs from the node's identity: its TLS certificate (ID12), the check of signed tokens (ID11), and the context of this host (ID13). */

import { join } from 'node:path'
import { messageOf } from '@baton/shared/base/errors'
import type { AccessToken } from '@baton/shared/formats/statements/types'
import { verifyAccessToken } from '@baton/shared/trust/access-token'
import { ownerKeysOf } from '@baton/shared/trust/owner-keys'
import { peekStatement, verifyStatement } from '@baton/shared/trust/statements'
import { withReserve } from '../../platform/files/reserve.ts'
import { contextText, ownArbiterIn } from '../../setup/config/context.ts'
import { NODE_CONTEXT_FILE } from '../../setup/config/context-file.ts'
import { signAsNode } from '../../setup/identity/access-token.ts'
import { keepApiCertificate } from '../../setup/identity/api-certificate.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import type { Node } from '../node.ts'

const LOOK_MS = 2_000
/** The tokens of a node end with its certificate, which they contain. */
const NEVER = Date.UTC(9999, 0)

export function keepApiAccess(node: Node) {
  const { config, carried, notices, clock, log } = node
  const { genesis, cluster, dataFolder, api } = config
  let certified = ''
  let written = ''
  /** For the API, as it was written. If the owner revokes it, the node writes another. */
  let token: AccessToken | null = null

  async function renewCertificate(): Promise<void> {
    const identity = carried.identity!
    if (!api.makesCertificate || certified === identity.certificateJws) return
    await keepApiCertificate(config, identity)
    certified = identity.certificateJws
  }

  async function writeContext(): Promise<void> {
    const identity = carried.identity!
    const scheme = api.files.certificate === undefined ? 'http' : 'https'
    const others = (node.state().election.view?.members ?? []).filter((one) => one.node !== config.node && !one.revoked)
    const urls = others.map(({ apiAddress }) => `${scheme}://${apiAddress}`)
    const ownerKeys = ownerKeysOf(notices.trust, cluster)
    const wanted = JSON.stringify([identity.certificateJws, urls, ownerKeys])
    if (wanted === written && (token === null || notices.revocations.ofOperator(token) === null)) return
    const sign = (audience: 'api' | 'registry') => signAsNode(genesis, identity, { audience, expiresAt: NEVER })
    const access = {
      cluster,
      urls,
      ownerKeys,
      ...ownArbiterIn(notices.trust, cluster),
      apiToken: await sign('api'),
      registryToken: await sign('registry'),
    }
    const text = contextText({ genesis, authorityUrl: config.authorityUrl ?? undefined, clusters: [access] })
    withReserve(dataFolder, () => replaceFile(join(dataFolder, NODE_CONTEXT_FILE), text, true))
    written = wanted
    const read = peekStatement('accessToken', access.apiToken)
    token = read.ok ? read.payload : null
  }

  let lastFailure = ''
  async function look(): Promise<void> {
    try {
      await renewCertificate()
      await writeContext()
    } catch (error) {
      const why = messageOf(error)
      if (why !== lastFailure)
        log.error({ event: 'api-files-unwritten', why }, `a file for the API is not up to date: ${why}`)
      lastFailure = why
    }
  }

  const isProtected = Object.keys(api.files).length > 0
  if (isProtected) node.job({ everyMs: LOOK_MS }, look)
  return {
    /** Before the API listens. A certificate that cannot be written stops the start only if there is no earlier one. */
    prepare: async () => void (isProtected && (await look())),
    /** Why a signed token is refused, or null. */
    async checkToken(token: string): Promise<string | null> {
      const verified = await verifyAccessToken(notices, 'api', token, clock.wallNow())
      if (verified.ok) {
        const { cluster: its } = verified.value
        return its === cluster ? null : `it is for the nodes of ${its}, and this node belongs to ${cluster}`
      }
      // A node whose certificate has expired runs on, and its operator must still be able to ask it why.
      const { keys, certificate, certificateJws } = carried.identity!
      const own = await verifyStatement('accessToken', token, [keys.publicKey])
      if (!own.ok || own.payload.audience !== 'api' || own.payload.certificate !== certificateJws) return verified.why
      const revoked = notices.revocations.of(certificate) ?? notices.revocations.ofOperator(own.payload)
      return revoked === null && clock.wallNow() < own.payload.expiresAt ? null : verified.why
    },
  }
}
