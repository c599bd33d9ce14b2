/** Owner notices and changes of the members since genesis, for commands: fetched from the control plane, read from a file, and stored for a node. */

import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { type BookTrust, NoticeBook, type RefusedNotice } from '@baton/shared/trust/notice-book'
import type { IdentityClient } from './identity-client.ts'
import { NodeNotices } from './node-notices.ts'
import { readStatements } from './statements-file.ts'

export interface KnownNotices {
  /** With the list of members. */
  readonly trust: BookTrust
  /** The valid statements, in an order in which each one verifies. */
  readonly statements: readonly Jws[]
}

/** @throws BatonError UNREACHABLE */
export async function askNotices(client: Pick<IdentityClient, 'notices'>, genesis: Genesis): Promise<KnownNotices> {
  return verifiedNotices(genesis, await client.notices())
}

/** Genesis with the owner keys of `--owner-changes`. @throws BatonError as `noticesIn` */
export async function ownersOf(genesis: Genesis, file: string | undefined): Promise<BookTrust> {
  return (await noticesIn(genesis, file)).trust
}

/**
 * Reads the file of `--owner-changes`, written by `baton owner rotate-key`, `baton owner changes` or `baton node replace-key`. Without a file there
 * are no notices.
 * @throws BatonError CONFIG_UNREADABLE, STATEMENT_INVALID
 */
export async function noticesIn(genesis: Genesis, file: string | undefined): Promise<KnownNotices> {
  if (file === undefined) return verifiedNotices(genesis, [])
  const lines = readStatements('--owner-changes', file)
  const { refused, ...known } = await judged(genesis, lines)
  if (refused.length === 0) return known
  throw new BatonError('STATEMENT_INVALID', `--owner-changes ${file} has a line that does not verify`, {
    remedy:
      'use a file written by `baton owner changes`, `baton owner rotate-key` or `baton node replace-key`, with the genesis document of the same network',
  })
}

/** Stores notices for a node that does not run yet, so that it can verify its own certificate when it starts. @throws BatonError STORAGE_FAILED */
export async function keepNotices(
  genesis: Genesis,
  dataFolder: string,
  statements: readonly Jws[],
): Promise<{ readonly trust: BookTrust; readonly refused: readonly RefusedNotice[] }> {
  const notices = new NodeNotices({ genesis, dataFolder, onTaken: () => {}, onlyAppends: true })
  const { refused } = await notices.take(statements)
  return { trust: notices.trust, refused }
}

/** Leaves out what does not verify. */
export async function verifiedNotices(genesis: Genesis, lines: readonly Jws[]): Promise<KnownNotices> {
  const { trust, statements } = await judged(genesis, lines)
  return { trust, statements }
}

async function judged(genesis: Genesis, lines: readonly Jws[]) {
  const book = new NoticeBook(genesis)
  const { verified, refused } = await book.verifyAll(lines, null)
  for (const { notice } of verified) book.add(notice)
  return { trust: book.trust, statements: verified.map(({ statement }) => statement), refused }
}
