/**
 * MJ1: what a host needs to take the place of an arbiter node. No control plane admits such a node, so the ticket has its whole folder, with the
 * key that the owner has announced. `baton join` takes it in place of a join token.
 */

import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import { parseGenesis } from '@baton/shared/formats/genesis/schema'
import * as z from 'zod'
import { writeNewFiles } from '../../platform/files/write-files.ts'
import { keepNotices } from '../../setup/identity/known-notices.ts'
import { DATA_FOLDER } from './sibling-config.ts'

const PREFIX = 'baton-host-1.'
/** The longest string that V8 can make. */
const UNPACKED_BYTES_MAX = 2 ** 29 - 24

const schema = z.object({
  node: z.string(),
  cluster: z.string(),
  host: z.string(),
  files: z.array(
    z.object({
      path: z.string().regex(/^\.?\w[\w.-]*(\/\.?\w[\w.-]*)*$/),
      content: z.string(),
      secret: z.boolean().exactOptional(),
      folderMode: z.int().exactOptional(),
    }),
  ),
  notices: z.array(z.string()),
  /** What the operator of the new host must do before its start. */
  steps: z.array(z.string()),
})

export type HostTicket = z.output<typeof schema>

/** @throws BatonError BAD_REQUEST */
export function ticketText(ticket: HostTicket): string {
  const text = PREFIX + gzipSync(JSON.stringify(schema.parse(ticket))).toString('base64url')
  if (text.length < READ_LIMITS.textFileBytes) return text
  throw new BatonError('BAD_REQUEST', 'the files of the engine are too large for a ticket: nothing was changed', {
    remedy:
      "use a copy of the node's folder whose engine has a small file as its genesis, and put the real one on the new host",
  })
}

/** Null: the text is no ticket. @throws BatonError TOKEN_INVALID */
export function ticketIn(text: string): HostTicket | null {
  const trimmed = text.trim()
  if (!trimmed.startsWith(PREFIX)) return null
  try {
    const packed = Buffer.from(trimmed.slice(PREFIX.length), 'base64url')
    return schema.parse(JSON.parse(gunzipSync(packed, { maxOutputLength: UNPACKED_BYTES_MAX }).toString()))
  } catch (cause) {
    throw new BatonError('TOKEN_INVALID', 'the ticket is cut off or damaged', { remedy: 'copy its file again', cause })
  }
}

/** @throws BatonError CONFIG_INVALID when the folder has one of the files, STORAGE_FAILED */
export async function unpackTicket({ files, notices }: HostTicket, folder: string): Promise<void> {
  const genesis = parseGenesis(files.find(({ path }) => path === 'genesis.json')?.content ?? '')
  if (!genesis.ok) throw new BatonError(genesis.code, genesis.why)
  // The notices first: a folder with a configuration is complete.
  await keepNotices(genesis.value, join(folder, DATA_FOLDER), notices as Jws[])
  writeNewFiles(folder, files)
}
