import { existsSync, readdirSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { DATABASE_FILE } from '../../../daemon/store/schema.ts'
import { hasJournal, MANIFEST_FILE } from '../../../operator/backup/data-folder.ts'
import { type Asked, type Stage, type VerifiedFolder, verifyFolder } from '../../../operator/backup/verify-folder.ts'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { PARTIAL } from '../../../platform/files/whole-output.ts'
import { printJson, printLines } from '../../../platform/program/command-io.ts'
import { limitHeapGrowth } from '../../../platform/program/heap-growth.ts'
import { stageProgress } from '../../stage-progress.ts'
import { exitOnSignal } from '../../stop-signal.ts'
import { laterChangesLine, trustedBy, type Verifiable, type VerifyOptions } from './verifiable.ts'

const STAGES: Readonly<Record<Stage, string>> = {
  copy: 'copying bytes',
  blocks: 'checking blocks',
  state: 'checking the state',
  database: 'checking the log and the indexes',
  execution: 'executing blocks',
  checksums: 'checking the checksums',
}

export const FOLDER: Verifiable = {
  name: 'the data folder of a node, or a copy that `baton backup` has made',
  fits: ({ isFolder }) => isFolder,
  async verify({ path }, options) {
    const folder = dataIn(path)
    const { application: _, ...withoutApplication } = options
    const { genesis, notices } = await trustedBy(withoutApplication)
    limitHeapGrowth()
    const verified = await withProgress(folder, { genesis, notices }, options)
    const unknown = [...unknownAfter(verified), ...laterChangesLine(options)]
    if (options.json) printJson(asJson(verified, genesis, unknown))
    else printLines(...asLines(verified, genesis, unknown))
    const { stateProof, height } = verified
    if (stateProof.kind !== 'none') return
    throw new BatonError('PROOF_INVALID', `nothing proves the state of height ${height}: ${stateProof.why}`, {
      remedy: `add --execute or --application FILE; or take a backup while the chain moves; or compare the result of height ${height} with that of another node (--at)`,
    })
  },
}

async function withProgress(
  folder: string,
  trust: Pick<Asked, 'genesis' | 'notices'>,
  options: VerifyOptions,
): Promise<VerifiedFolder> {
  // Only a copy or an execution leaves something to remove. Otherwise a signal ends the process even in the midst of SQLite's long check.
  const isCopied = hasJournal(folder)
  if (isCopied) exitOnSignal()
  using shown = stageProgress(options)
  const progress = (stage: Stage, done: number, all: number) => {
    if (!isCopied && stage === 'execution' && done === 1) exitOnSignal()
    shown.show(STAGES[stage], done, all)
  }
  const { at, application, execute, archive } = options
  return await verifyFolder(folder, { ...trust, at, application, execute, archive, progress })
}

function verdictOf({ stateProof }: VerifiedFolder) {
  return stateProof.kind === 'none' ? 'partly proven' : 'valid'
}

function asJson(verified: VerifiedFolder, { network }: Genesis, unknown: readonly string[]) {
  const { node, height, time, blocks, transactions, entries, changes, lacks, results, backup, stateProof } = verified
  const checked = {
    blocks,
    transactions,
    entries,
    changes,
    lacks,
    stateProof: stateProof.kind,
    notChecked: notCheckedIn(verified),
    unknown,
  }
  const head = { kind: 'folder', verdict: verdictOf(verified), network, node, height, time }
  return { ...head, backup: backup?.time ?? null, ...checked, results }
}

const STATE_PROOFS = {
  'next-header': 'the header of the next block certifies it',
  'empty-block': 'the last block certifies it, and changes nothing',
  execution: 'every block was executed again, and gives its result',
}

function asLines(verified: VerifiedFolder, { network }: Genesis, unknown: readonly string[]): readonly string[] {
  const { node, height, time, blocks, transactions, entries, changes, results, backup, stateProof } = verified
  const date = time === null ? '' : ` (${isoDate(time)})`
  return [
    `${verdictOf(verified)}: ${backup === null ? 'data' : 'backup'} of network ${network}, up to height ${height}${date}`,
    `checked: ${blocks} blocks with their certificates, ${transactions} receipts, ${changes} changes of the members`,
    ...(stateProof.kind === 'none'
      ? []
      : [`checked: the state with ${entries} entries: ${STATE_PROOFS[stateProof.kind]}`]),
    `the folder says: it is of ${node ?? 'a node'}${backup === null ? '' : `, and was copied at ${backup.time}`}`,
    ...[...notCheckedIn(verified), ...unknown].map((one) => `not checked: ${one}`),
    ...results.map((one) => `result at height ${one.height}: ${one.result}`),
  ]
}

/** The folder of a node stands for its `data`. @throws BatonError BAD_REQUEST, CONFIG_UNREADABLE */
function dataIn(path: string): string {
  if (basename(resolve(path)).includes(PARTIAL)) {
    throw new BatonError('BAD_REQUEST', `${path} is what is left of a backup that did not end`, {
      remedy: 'delete it, and take a new backup',
    })
  }
  const names = namesIn(path)
  if (names.includes(DATABASE_FILE) || names.includes(MANIFEST_FILE)) return path
  if (names.includes('data') && namesIn(join(path, 'data')).includes(DATABASE_FILE)) return join(path, 'data')
  const last = names
    .toSorted()
    .findLast((name) => !name.includes(PARTIAL) && existsSync(join(path, name, MANIFEST_FILE)))
  throw new BatonError('BAD_REQUEST', `${path} has no ${DATABASE_FILE}, and no files of an archive`, {
    remedy:
      last !== undefined
        ? `name one of the backups in it, such as ${join(path, last)}`
        : `give ${FOLDER.name}, or an archive. Is its disk mounted?`,
  })
}

function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder)
  } catch (cause) {
    throw new BatonError('CONFIG_UNREADABLE', `${folder} cannot be read: ${reasonOf(cause)}`, { cause })
  }
}

function notCheckedIn({ lacks, gathered, stateProof, height, backup }: VerifiedFolder): readonly string[] {
  const isPartial = lacks !== null && stateProof.kind !== 'execution'
  return [
    stateProof.kind === 'none' &&
      `THE STATE, and the receipts and result of height ${height}. No header here certifies them, and the blocks cannot be executed again: ${stateProof.why}`,
    isPartial &&
      `the heights ${lacks.from} to ${lacks.to}: the node began from a snapshot and has not fetched them, or it has dropped them`,
    isPartial &&
      lacks.from > 1 &&
      `the receipts and result of height ${lacks.from - 1}: only the next block certifies them`,
    gathered > 0 &&
      `${gathered} entries that the node has gathered for version 2 of the ledger rules: no block covers them yet`,
    backup === null && 'the search index, and the data of an engine',
    stateProof.kind !== 'execution' &&
      'the transactions were not executed again; their results are those that the members have signed',
  ].filter((what) => what !== false)
}

/** What only later blocks or other nodes could tell. */
function unknownAfter({ stateProof, height }: VerifiedFolder): readonly string[] {
  const isUncertified = stateProof.kind === 'empty-block' && height > 0
  return [
    ...(isUncertified ? [`the result of height ${height}: only the next block certifies it`] : []),
    'whether later blocks exist. The log and the votes of the node match their checksums, which nobody has signed',
  ]
}
