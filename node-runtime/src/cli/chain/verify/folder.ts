import { readdirSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { DATABASE_FILE } from '../../../daemon/store/schema.ts'
import { hasJournal } from '../../../operator/backup/data-folder.ts'
import { MANIFEST_FILE } from '../../../operator/backup/manifest.ts'
import { type Asked, type Stage, type VerifiedFolder, verifyFolder } from '../../../operator/backup/verify-folder.ts'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { PARTIAL } from '../../../platform/files/whole-output.ts'
import { print, printJson } from '../../../platform/program/command-io.ts'
import { limitHeapGrowth } from '../../../platform/program/heap-growth.ts'
import { stageProgress } from '../../stage-progress.ts'
import { exitOnSignal } from '../../stop-signal.ts'
import { trustedBy, type Verifiable, type VerifyOptions } from './verifiable.ts'

const STAGES: Readonly<Record<Stage, string>> = {
  copy: 'copying bytes',
  blocks: 'checking blocks',
  state: 'checking the state',
  database: 'checking the log and the indexes',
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
    if (options.json) printJson(asJson(verified, genesis))
    else print(asLines(verified, genesis).join('\n'))
  },
}

async function withProgress(
  folder: string,
  trust: Pick<Asked, 'genesis' | 'notices'>,
  options: VerifyOptions,
): Promise<VerifiedFolder> {
  // Only then is there a copy to remove. Otherwise a signal ends the process even in the midst of SQLite's long check.
  if (hasJournal(folder)) exitOnSignal()
  using shown = stageProgress(options)
  const progress = (stage: Stage, done: number, all: number) => shown.show(STAGES[stage], done, all)
  return await verifyFolder(folder, { ...trust, at: options.at, progress })
}

function asJson(verified: VerifiedFolder, { network }: Genesis) {
  const { node, height, blocks, transactions, entries, lacks, results, backup } = verified
  const checked = { blocks, transactions, entries, lacks, notChecked: notCheckedIn(verified) }
  return { kind: 'folder', network, node, height, backup: backup?.time ?? null, ...checked, results }
}

function asLines(verified: VerifiedFolder, { network }: Genesis): readonly string[] {
  const { node, height, blocks, transactions, entries, results, backup } = verified
  const [what, sums] = backup === null ? ['data', ''] : [`backup of ${backup.time}`, ', the checksum of each file']
  return [
    `valid: ${what} of ${node ?? 'a node'} in network ${network}, at height ${height}`,
    `checked: ${blocks} blocks with their certificates, ${transactions} receipts, ${entries} entries of the state, the log${sums}`,
    ...notCheckedIn(verified).map((one) => `not checked: ${one}`),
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
  throw new BatonError('BAD_REQUEST', `${path} has no ${DATABASE_FILE}`, { remedy: `give ${FOLDER.name}` })
}

function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder)
  } catch (cause) {
    throw new BatonError('CONFIG_UNREADABLE', `${folder} cannot be read: ${reasonOf(cause)}`, { cause })
  }
}

function notCheckedIn({ lacks, gathered, isStateCertified, height, backup }: VerifiedFolder): readonly string[] {
  return [
    lacks !== null &&
      `the heights ${lacks.from} to ${lacks.to}: the node began from a snapshot, and has not fetched them`,
    !isStateCertified &&
      `whether the network agrees with the result of height ${height}: only the next block certifies it`,
    gathered > 0 &&
      `${gathered} entries that the node has gathered for version 2 of the ledger rules: no block covers them yet`,
    backup === null && 'the search index, and the data of an engine',
    'the transactions were not executed again; their results are those that the members have signed',
  ].filter((what) => what !== false)
}
