/**
 * `@baton/node/did`: the DID method `did:baton`, and verifiable credentials.
 *
 * ```ts
 * const resolver = new Resolver(getResolver(new BatonClient({ urls, genesis })))
 * const { didDocument } = await resolver.resolve('did:baton:trade:c1:acme')
 * ```
 */
export { createDid, type DidChange, type DidKeys, deactivateDid, rotateDid } from './changes.ts'
export type { Claims } from './credential-jwt.ts'
export {
  type CredentialName,
  issueCredential,
  revokeCredential,
  type VerifiedCredential,
  type VerifyOptions,
  verifyCredential,
} from './credentials.ts'
export { type DidDocument, jwkOf, type VerificationMethod } from './document.ts'
export { type DidResolution, type FailedResolution, getResolver, type ResolverOptions, resolveDid } from './resolve.ts'
export type { DidReadOptions } from './versions.ts'
