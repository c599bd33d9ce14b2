import { readdirSync } from 'node:fs'
import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import type { Heights } from '@baton/shared/core/chain/retention/copies'
import { FILE_START, readFileName } from '../../../daemon/chain/archive/format.ts'
import { DATABASE_FILE } from '../../../daemon/store/schema.ts'
import { openArchive } from '../../../operator/archive/open-archive.ts'
import { type VerifiedArchive, verifyArchive } from '../../../operator/archive/verify-archive.ts'
import { printJson, printLines } from '../../../platform/program/command-io.ts'
import { stageProgress } from '../../stage-progress.ts'
import { laterChangesLine, trustedBy, type Verifiable } from './verifiable.ts'

export const ARCHIVE: Verifiable = {
  name: 'an archive, or one of its files',
  fits: ({ path, isFolder, start }) =>
    isFolder ? hasArchiveFiles(path) : start.startsWith(FILE_START) || path.endsWith('.blocks'),
  async verify({ path, isFolder }, options) {
    const { application: _, ...withoutApplication } = options
    const { genesis, notices } = await trustedBy(withoutApplication)
    const archive = await openArchive(path, genesis, notices)
    const { from = isFolder ? 1 : archive.folder.files[0]!.from, to } = options
    if (to !== undefined && from > to) {
      const start = options.from === undefined ? `the first block of the file, ${from},` : `--from ${from}`
      throw new BatonError('BAD_REQUEST', `${start} is above --to ${to}`)
    }
    const verified = await (async () => {
      using shown = stageProgress(options)
      return await verifyArchive(archive, (done, all) => shown.show('checking blocks', done, all))
    })()
    const gaps = gapsWithin(verified, from, to)
    const verdict = verified.damaged.length > 0 ? 'damaged' : gaps.length > 0 ? 'incomplete' : 'valid'
    const unknown = [
      ...holesOutside(verified, from, to).map((hole) => `the blocks ${hole.from} to ${hole.to}, which are missing`),
      ...(to === undefined ? ['whether later blocks exist: --to names the last one that is due'] : []),
      ...laterChangesLine(options),
    ]
    if (options.json) printJson({ kind: 'archive', verdict, network: genesis.network, ...verified, gaps, unknown })
    else printLines(...linesOf(`${verdict}: archive of network ${genesis.network}`, { ...verified, gaps }, unknown))
    if (verdict !== 'valid') throw faultOf({ ...verified, gaps })
  },
}

function hasArchiveFiles(folder: string): boolean {
  try {
    const names = readdirSync(folder)
    return !names.includes(DATABASE_FILE) && names.some((name) => readFileName(name) !== null)
  } catch {
    // The check of a data folder says why.
    return false
  }
}

function gapsWithin({ gaps, last }: VerifiedArchive, from: number, to = Number.POSITIVE_INFINITY): readonly Heights[] {
  const end = Math.max(last?.height ?? 0, gaps.at(-1)?.to ?? 0)
  return [...gaps, { from: end + 1, to: Number.isFinite(to) ? to : from }]
    .map((gap) => ({ from: Math.max(gap.from, from) as Height, to: Math.min(gap.to, to) as Height }))
    .filter((gap) => gap.from <= gap.to)
}

/** The first and the last block are printed, so what lacks between them is said, also if it was not asked for. */
function holesOutside({ gaps, first, last }: VerifiedArchive, from: number, to = Number.POSITIVE_INFINITY) {
  const isBetween = (gap: Heights) => first !== null && gap.from > first.height && gap.to < last!.height
  return gaps.filter((gap) => isBetween(gap) && (gap.from < from || gap.to > to))
}

function linesOf(head: string, verified: VerifiedArchive, unknown: readonly string[]): readonly string[] {
  const { files, first, last, blocks, transactions, gaps, damaged, givenUp, foreign } = verified
  const range =
    first && last && `, blocks ${first.height} (${isoDate(first.time)}) to ${last.height} (${isoDate(last.time)})`
  return [
    `${head}${range ?? ''}`,
    `checked: ${files} files, ${blocks} blocks with their certificates, ${transactions} receipts`,
    ...gaps.map(({ from, to }) => `gap: the blocks ${from} to ${to} are missing`),
    ...damaged.map(({ why }) => `damaged: ${why}`),
    ...givenUp.map(
      (file) => `given up: ${file} ends in a history that the members have rolled back, and proves nothing`,
    ),
    ...foreign.map((name) => `not checked: ${name}, which is of another network`),
    ...unknown.map((one) => `not checked: ${one}`),
    ...(last === null ? [] : [`result at height ${last.height}: ${last.result}`]),
  ]
}

function faultOf({ gaps: [gap], damaged: [file] }: VerifiedArchive): BatonError {
  if (gap === undefined) {
    return new BatonError('STORAGE_DAMAGED', file!.why, {
      why: 'other files have all its blocks that were asked for',
      remedy: 'replace the file with another copy, or take it out of the archive',
    })
  }
  const because = file === undefined ? '' : `; ${file.why}`
  return new BatonError('STORAGE_DAMAGED', `the archive lacks the blocks ${gap.from} to ${gap.to}${because}`, {
    why: 'no whole file in the folder has them',
    remedy:
      'bring their files back from the backup, or from the archive of another node. To check a part of an archive, give --from',
    details: { ...gap },
  })
}
