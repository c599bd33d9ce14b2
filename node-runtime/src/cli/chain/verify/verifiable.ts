import { noticesIn } from '../../../setup/identity/known-notices.ts'
import type { Options } from '../commands.ts'
import { trusted } from '../proving.ts'

export type VerifyOptions = Options['verify']

/** What is known of the argument before it is read. */
export interface Given {
  readonly path: string
  readonly isFolder: boolean
  readonly bytes: number
  /** The first characters of a file. */
  readonly start: string
}

/** A kind of argument of `baton verify`. */
export interface Verifiable {
  /** For the user who gave something else. */
  readonly name: string
  fits(given: Given): boolean
  /** Prints what is proven. @throws BatonError */
  verify(given: Given, options: VerifyOptions): Promise<void>
}

/** What the options say to trust. @throws BatonError as `trusted` and `noticesIn` */
export async function trustedBy(options: VerifyOptions) {
  const trust = await trusted(options.genesis, options.application)
  return { ...trust, notices: (await noticesIn(trust.genesis, options.ownerChanges)).statements }
}

/** Whoever made a file chose which changes it has. A quorum of former members, or keys that were replaced, can sign another chain. */
export function laterChangesLine({ ownerChanges }: Pick<VerifyOptions, 'ownerChanges'>): readonly string[] {
  return ownerChanges === undefined
    ? ['whether the members or keys that have signed it were replaced: --owner-changes tells']
    : []
}
