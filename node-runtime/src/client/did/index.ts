/**
 * `@baton/node/did`: the DID method `did:baton`, and verifiable credentials.
 *
 * ```ts
 * const resolver = new Resolver(getResolver(new BatonClient({ urls, genesis })))
 * const { didDocument } = await resolver.resolve('did:baton:trade:c1:acme')
 * ```
 */
export { createDid, type DidChange, type DidKeys, deactivateDid, rotateDid } from './changes.ts'
export type { Claims, StatusOptions } from './credential-jwt.ts'
export {
  type CredentialName,
  issueCredential,
  revokeCredential,
  type VerifiedCredential,
  type VerifyOptions,
  verifyCredential,
} from './credentials.ts'
export { type DidDocument, type JwkMethod, jwkOf, type KeyFormat, type VerificationMethod } from './document.ts'
export type { ResolutionOptions } from './request.ts'
export {
  type DidResolution,
  type FailedResolution,
  getCoreResolver,
  getResolver,
  type ResolverOptions,
  resolveDid,
} from './resolve.ts'
export {
  resolveStatusList,
  type StatusListCredential,
  type StatusListOptions,
  signStatusList,
} from './status-credential.ts'
export type { DidReadOptions } from './versions.ts'
