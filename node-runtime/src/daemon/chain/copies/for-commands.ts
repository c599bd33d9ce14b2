/** RT10: what a node tells the commands that delete copies: in a note in its data folder, and in answers to the host of a stopped peer. */

import { readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import * as id from '@baton/shared/base/id-schemas'
import type { Height } from '@baton/shared/base/ids'
import { readArchived } from '@baton/shared/core/chain/retention/copies'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { isOrdered } from '@baton/shared/core/node/log/given-up-chain'
import { isCurrent, isGivenUp, isLeading } from '@baton/shared/core/node/state'
import * as z from 'zod'
import { jsonIn } from '../../../platform/text/json-in.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import type { Node } from '../../node.ts'
import type { Copies } from '../retention/copies.ts'

export const COPIES_NOTE_FILE = 'copies.json'
export const COPY_PATH = '/copy/'

const noteSchema = z.object({
  /** From this block up to the first one of the node, each has a lasting copy elsewhere. */
  keptFrom: z.number().optional(),
  /** RT6. */
  isLastCopy: z.literal(true).optional(),
  /** RC6: the chain has left the last blocks of the node. */
  left: z.enum(['ordered', 'fork']).optional(),
})

/** Without a note, nothing is known of other copies. */
export function readCopiesNote(dataFolder: string): z.infer<typeof noteSchema> {
  try {
    return noteSchema.parse(jsonIn(readFileSync(join(dataFolder, COPIES_NOTE_FILE), 'utf8')))
  } catch {
    return {}
  }
}

export function keepCopiesNote(node: Node, copies: Copies, whyForked: () => string | null): void {
  const { dataFolder } = node.config
  let written = readCopiesNote(dataFolder)
  node.job({ everyMs: 1_000 }, () => {
    const ordered = isGivenUp(node.state()) && isOrdered(node.state()) ? 'ordered' : undefined
    const { keptFrom, isLastCopy } = copies.hasHeard
      ? { keptFrom: copies.keptFrom, isLastCopy: copies.lastCopy !== null || undefined }
      : written
    const note = { keptFrom, isLastCopy, left: whyForked() === null ? ordered : 'fork' } as const
    if (JSON.stringify(note) === JSON.stringify(written)) return
    try {
      replaceFile(join(dataFolder, COPIES_NOTE_FILE), `${JSON.stringify(note)}\n`)
      written = note
    } catch {
      // On a full disk: an old note must not vouch for copies that are gone.
      return rm(join(dataFolder, COPIES_NOTE_FILE), { force: true }).catch(() => undefined)
    }
  })
}

const span = z.object({ from: id.count, to: id.count })
const signers = z.array(z.object({ cluster: id.clusterId, generation: id.generation, epoch: id.epoch }))
export const copyAnswerSchema = z.object({
  heights: span,
  archived: span.nullable(),
  /** Its retention moves the first of these heights. */
  drops: z.boolean(),
  /** Of the block that was asked for. */
  hash: id.hash.nullable(),
  hasLog: z.boolean(),
  /** RC5, RC6. */
  continuations: z.array(z.object({ height: id.count, signers })),
  overruled: id.token.nullable(),
})

export function copyAnswer({ config, store, state }: Node, path: string): string | null {
  const height = path.startsWith(COPY_PATH) ? Number(path.slice(COPY_PATH.length)) : Number.NaN
  if (!Number.isSafeInteger(height)) return null
  const { log, results, election } = state()
  return JSON.stringify({
    heights: { from: firstBlock(store), to: store.tip() },
    archived: config.archive && readArchived(store, config.archive.folder),
    drops: config.retention !== null,
    hash: store.block(height as Height)?.hash ?? null,
    hasLog: log.resync === null || isLeading(state()) || (results.differing !== null && isCurrent(state())),
    continuations: results.continuations.slice(-8),
    overruled: election.view?.overruled ?? null,
  })
}
