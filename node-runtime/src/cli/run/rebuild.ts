/** `baton rebuild` (RG9): a node whose results differ from the network gets the chain again, from its peers or from a backup. */

import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { atStake, describeSpans, isConsented } from '@baton/shared/core/chain/retention/inventory'
import { COPIES_NOTE_FILE } from '../../daemon/chain/copies/for-commands.ts'
import { configBeforeStart } from '../../daemon/load-config.ts'
import { DATABASE_FILE } from '../../daemon/store/schema.ts'
import { hasDatabaseFiles, lockForAside, setDatabaseAside } from '../../daemon/store/set-aside.ts'
import { type RebuildStake, rebuildStake } from '../../operator/backup/rebuild-stake.ts'
import { lockForRestore, type StagedBackup, stageBackup } from '../../operator/backup/restore-backup.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { confirm } from '../../platform/program/confirm.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { heightsWord } from '../give-up.ts'
import { stageProgress } from '../stage-progress.ts'
import { exitOnSignal } from '../stop-signal.ts'
import type { Options } from './commands.ts'

/**
 * For the cluster this equals a lost disk (EL6): the node cannot be elected until it has its log again.
 * @throws BatonError CONFIG_INVALID, BAD_REQUEST, DATA_FOLDER_IN_USE, STORAGE_FAILED
 */
export async function rebuild({ config: file, from, yes, json, giveUp }: Options['rebuild']): Promise<void> {
  const config = configBeforeStart(file)
  const { node, cluster, dataFolder, genesisFile } = config
  // Held across the prompt: a node that started meanwhile could get the last copy of further blocks.
  const lock = from === undefined ? lockForAside(dataFolder) : lockForRestore(dataFolder)
  using _held = { [Symbol.dispose]: lock.release }
  using backup = from === undefined ? null : await stagedBackup(from, config, json)
  // Journals without their database give no block, and must not meet the database of a backup.
  const hasDatabase = existsSync(join(dataFolder, DATABASE_FILE))
  const stake: RebuildStake = hasDatabase
    ? await rebuildStake(config, backup?.folder)
    : { blocks: [], votes: [], told: [] }
  const { blocks, left } = stake
  const listing = (folder: string) =>
    `baton verify ${shellWord(folder)} --genesis ${shellWord(genesisFile)} --list ${heightsWord(blocks)}`
  // An order gives up the last blocks. Those that no peer could compare may be from before it.
  const ordered = { from: Math.max(blocks.at(-1)?.from ?? 1, stake.comparedFrom ?? 1), to: Infinity }
  const open =
    left === 'ordered' ? { ...stake, blocks: blocks.flatMap((span) => atStake(span, [ordered])), votes: [] } : stake
  if (!isConsented([...open.blocks, ...open.votes], giveUp)) throw refusal(config, open, listing(dataFolder))
  if (json !== true) {
    if (backup === null) {
      print(
        `${node} will get the chain from its peers again, as a new node does, and check it against the certificates.`,
      )
      print('If it is quarantined for wrong results, it will execute all blocks from genesis on.')
    } else
      print(
        `The backup is valid. ${node} will go back to its height ${backup.height} (${backup.time}), and then catch up.`,
      )
    print(
      `Until then ${cluster} has one standby less. Rebuild one node at a time, while another node has the whole log.`,
    )
  }
  await confirm(node, yes, 'repeat the command with --yes')
  const isGivenUp = blocks.length > 0 || left !== undefined || !hasDatabase
  const aside = hasDatabaseFiles(dataFolder) ? setDatabaseAside(dataFolder, new Date(), isGivenUp) : null
  rmSync(join(dataFolder, COPIES_NOTE_FILE), { force: true })
  backup?.moveIn(aside === null)
  if (json) return printJson({ node, aside, ...(backup && { height: backup.height }) })
  if (aside !== null) describeAside(aside, hasDatabase, blocks.length > 0 ? listing(aside) : null)
  const first =
    backup === null ? 'Next, correct the program if it gave wrong results. Then:' : 'The backup is restored. Next:'
  print(`${first} baton run --config ${shellWord(file)}`)
}

async function stagedBackup(from: string, config: NodeConfig, json = false): Promise<StagedBackup> {
  exitOnSignal()
  using progress = stageProgress({ json })
  return await stageBackup(from, config, (stage, done, all) => progress.show(`verifying: ${stage}`, done, all))
}

function describeAside(aside: string, hasDatabase: boolean, listing: string | null): void {
  if (listing !== null) print(`To list the transactions of the blocks that are rolled back: ${listing}`)
  print(
    hasDatabase
      ? `The old database is in ${aside}. Delete it when the node agrees with the network again, and its blocks are kept elsewhere.`
      : `There was no ${DATABASE_FILE}. Its journals are in ${aside}. If that file was moved, they belong beside it, and may have its last blocks.`,
  )
}

function refusal(
  { node, cluster }: NodeConfig,
  { blocks, votes, soon = [], left, told }: RebuildStake,
  listing: string,
): BatonError {
  const what = [
    ...(blocks.length > 0 ? [`the last copy of the blocks ${describeSpans(blocks)}`] : []),
    ...(soon.length > 0 ? [`soon of ${describeSpans(soon)}, which a peer is dropping`] : []),
    ...(votes.length > 0 ? [`the last log of ${cluster}`] : []),
  ].join(', and ')
  const keep =
    left === 'fork'
      ? 'the chain has forked, so read docs/storage/copies.md#a-fork first'
      : 'start this node and its peers, let them catch up, and repeat the command. For old blocks that the peers have dropped, run baton archive, and name that folder as history.from'
  const list = blocks.length > 0 ? ` To list their transactions: ${listing}.` : ''
  return new BatonError('BAD_REQUEST', `${node} may have ${what}: nothing was changed`, {
    why: told.join('; ') || 'it has no peer',
    remedy: `${keep}.${list} To give that up, add --give-up ${heightsWord([...blocks, ...soon, ...votes])}`,
  })
}
