/** TLS as ID5 requires it: version 1.3 on both sides, both show certificates, and only this program checks them. */
import { constants } from 'node:crypto'
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls'

const dialling = new WeakMap<TlsIdentity, SecureContext>()

/** Made once for each certificate: all nodes dial a dead master again and again while its successor needs the processor. */
export function diallingContext(identity: TlsIdentity): SecureContext {
  const context = dialling.get(identity) ?? createSecureContext(secureContext(identity))
  dialling.set(identity, context)
  return context
}

export function secureContext(identity: TlsIdentity): SecureContextOptions {
  return {
    key: identity.key,
    cert: identity.cert,
    minVersion: 'TLSv1.3',
    maxVersion: 'TLSv1.3',
    // With TLS 1.3 this makes tickets stateful. Node keeps no session state, so no session can be resumed.
    secureOptions: constants.SSL_OP_NO_TICKET,
  }
}

/** PEM texts for `node:tls`. */
export interface TlsIdentity {
  readonly key: string
  readonly cert: string
}
