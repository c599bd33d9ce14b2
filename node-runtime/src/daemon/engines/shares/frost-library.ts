/** The steps of FROST(Ed25519, SHA-512) that a holder takes for each signature, done by `@noble/curves`. */
import { ed25519_FROST as frost } from '@noble/curves/ed25519.js'

/** The public values of one split. The holder at position `i` of `publicShares` has the identifier `i + 1`. */
export interface Group {
  readonly commitments: readonly Uint8Array[]
  readonly publicShares: readonly Uint8Array[]
}

export interface Commitment {
  readonly id: number
  readonly hiding: Uint8Array
  readonly binding: Uint8Array
}

/** One holder's side of RFC 9591. Each method throws for a malformed value. */
export interface FrostSigner {
  /** Round one. `sign` is round two, and works once. */
  commit(random: (bytes: number) => Uint8Array): Commitment & {
    sign(signers: readonly Commitment[], text: Uint8Array): Uint8Array
  }
  /**
   * @param parts one for each of `signers`
   * @throws Error unless the signature verifies
   */
  aggregate(signers: readonly Commitment[], text: Uint8Array, parts: readonly Uint8Array[]): Uint8Array
}

export const identifierOf = (id: number): string => frost.Identifier.fromNumber(id)

/** @throws Error if the share does not fit the group's commitments */
export function librarySigner(group: Group, id: number, share: Uint8Array) {
  const secret = { identifier: identifierOf(id), signingShare: new Uint8Array(share) }
  const known = {
    signers: { min: group.commitments.length, max: group.publicShares.length },
    commitments: group.commitments,
    verifyingShares: Object.fromEntries(group.publicShares.map((point, at) => [identifierOf(at + 1), point])),
  } as Parameters<typeof frost.aggregate>[0]
  frost.validateSecret(secret, known)
  const listOf = (signers: readonly Commitment[]) =>
    signers.map(({ id, hiding, binding }) => ({ identifier: identifierOf(id), hiding, binding })) as Parameters<
      typeof frost.aggregate
    >[1]
  const signer: FrostSigner = {
    commit(random) {
      const { nonces, commitments } = frost.commit(secret, (bytes = 0) => new Uint8Array(random(bytes)))
      return {
        id,
        hiding: commitments.hiding,
        binding: commitments.binding,
        sign: (signers, text) => frost.signShare(secret, known, nonces, listOf(signers), text),
      }
    },
    aggregate(signers, text, parts) {
      const byId = Object.fromEntries(signers.map((one, at) => [identifierOf(one.id), parts[at]!]))
      return frost.aggregate(known, listOf(signers), text, byId)
    },
  }
  const isValidPart = (signers: readonly Commitment[], text: Uint8Array, of: number, part: Uint8Array) =>
    frost.verifyShare(known, listOf(signers), text, identifierOf(of), part)
  return { ...signer, isValidPart }
}
