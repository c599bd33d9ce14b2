/** `baton backup` (BK1): copies the data of a node, whether it runs or not. */

import { randomUUID } from 'node:crypto'
import { existsSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { readCopiesNote } from '../../daemon/chain/copies/for-commands.ts'
import {
  BACKUP_NOTE_FILE,
  type BackupNote,
  readBackupNote,
  SERIES_FILE,
  seriesFolder,
} from '../../daemon/chain/retention/backup-note.ts'
import { configBeforeStart } from '../../daemon/load-config.ts'
import { MANIFEST_FILE } from '../../operator/backup/data-folder.ts'
import type { Manifest } from '../../operator/backup/manifest.ts'
import { addToSeries, type Series } from '../../operator/backup/series.ts'
import { takeBackup } from '../../operator/backup/take-backup.ts'
import { tarOf } from '../../operator/backup/tar-stream.ts'
import { verifyFolder } from '../../operator/backup/verify-folder.ts'
import { notWritten } from '../../platform/files/whole-output.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { limitHeapGrowth } from '../../platform/program/heap-growth.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import { parseDuration } from '../duration.ts'
import { stageProgress } from '../stage-progress.ts'
import { exitOnSignal } from '../stop-signal.ts'
import type { Options } from './commands.ts'

type BackupOptions = Options['backup']

/** @throws BatonError BAD_REQUEST, PROOF_INVALID, and as `takeBackup` and `verifyFolder` */
export async function backup(data: string | undefined, options: BackupOptions): Promise<void> {
  const { json, keep } = options
  const config = nodeOf(
    data,
    options.config ?? (data === undefined && existsSync('baton.toml') ? 'baton.toml' : undefined),
  )
  const { dataFolder, genesisFile, engine, genesis } = config
  const isPipe = options.out === '-'
  const needsProof = isPipe || keep !== undefined
  const isVerified = needsProof || (genesis !== undefined && !options.incomplete)
  if (needsProof && genesis === undefined) throw wrong('--keep and --out - verify the backup, and need --config')
  if (isPipe && (keep !== undefined || json)) throw wrong('--out - goes with neither --keep nor --json')
  if (isPipe && process.stdout.isTTY) throw wrong('--out - writes a tar file, and needs a pipe')
  const maxAgeMs = options.maxAge === undefined ? undefined : parseDuration('--max-age', options.maxAge)
  exitOnSignal()
  // A process that is suspended while it reads would keep the node from its checkpoints.
  process.on('SIGTSTP', () => undefined)
  await leaveNote(dataFolder, maxAgeMs, null)
  const take = (out: string) => copy(dataFolder, out, isVerified ? genesis : undefined, { ...options, needsProof })
  const { taken, out, deleted, kept } =
    keep === undefined
      ? {
          taken: await (isPipe ? piped(take) : take(options.out)),
          out: options.out,
          deleted: undefined,
          kept: undefined,
        }
      : await addToSeries(seriesOf(config as NodeConfig, options.out, keep), (out) => {
          noteSeries(dataFolder, resolve(options.out))
          return take(out)
        })
  await leaveNote(dataFolder, maxAgeMs, taken)
  const { node, height, time, files } = taken
  if (json) return printJson({ out, node, height, time, files, deleted, kept })
  const say = isPipe ? (line: string) => void process.stderr.write(`${line}\n`) : print
  const place = isPipe ? 'The stream' : out
  say(`${place} has the data of ${node ?? dataFolder} at height ${height} (${time}): ${Object.keys(files).join(', ')}`)
  if (options.incomplete) say(`The node may have had later blocks, with acknowledged transactions. They are not in it.`)
  say(`Not in it: private keys, the configuration${engine ? ", the engine's own data" : ''} and the search index.`)
  say(needsProof ? 'It is verified.' : `Next: baton verify ${shellWord(out)} --genesis ${shellWord(genesisFile)}`)
  for (const path of deleted ?? []) say(`Deleted: ${path}`)
  for (const { path, why } of kept ?? []) say(`Kept: ${path}, because ${why}. Move it elsewhere to free its place.`)
}

function seriesOf({ genesis, node, dataFolder, history }: NodeConfig, folder: string, keep: number): Series {
  const { keptFrom } = readCopiesNote(dataFolder)
  return { folder, keep, owner: `${genesis.network}-${node}`, keptFrom, mayDrop: history.lastCopy === 'drop' }
}

function wrong(message: string): BatonError {
  return new BatonError('BAD_REQUEST', message)
}

/** @param genesis with it, only a copy that verifies is kept */
async function copy(
  dataFolder: string,
  out: string,
  genesis: Genesis | undefined,
  options: BackupOptions & { needsProof: boolean },
) {
  using progress = stageProgress(options)
  const megabytes = (bytes: number) => Math.ceil(bytes / 1e6)
  const show = (done: number, all: number) => progress.show('MB', megabytes(done), megabytes(all))
  return await takeBackup(dataFolder, out, show, options.incomplete, async (folder) => {
    if (genesis === undefined) return
    limitHeapGrowth()
    const checking = (stage: string, done: number, all: number) => progress.show(`verifying: ${stage}`, done, all)
    const { stateProof } = await verifyFolder(folder, { genesis, progress: checking })
    if (stateProof.kind !== 'none' || !options.needsProof) return
    throw new BatonError(
      'PROOF_INVALID',
      `nothing proves the state of the copy, so it is not kept: ${stateProof.why}`,
      {
        remedy: 'repeat the command while the chain moves, or take a single backup into a new folder',
      },
    )
  })
}

/** A slow reader of the pipe must not hold up the node's checkpoints, so the copy is made first. */
async function piped(take: (out: string) => Promise<Manifest>): Promise<Manifest> {
  const folder = join(tmpdir(), `baton-backup-${randomUUID()}`)
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  const manifest = await take(folder)
  // With the manifest in front, `baton verify` notices a stream that was cut off between two files.
  const stream = tarOf(folder, [MANIFEST_FILE, ...Object.keys(manifest.files)])
  for await (const chunk of stream) {
    const error = await new Promise((resolve) => process.stdout.write(chunk, resolve))
    if (error) throw notWritten('standard output', error)
  }
  return manifest
}

/** BK10. @param taken null before the attempt, so that the node also notices a job that never succeeds */
async function leaveNote(dataFolder: string, given: number | undefined, taken: Manifest | null): Promise<void> {
  const before = await readBackupNote(dataFolder).catch(() => null)
  const maxAgeMs = given ?? before?.maxAgeMs
  if (maxAgeMs === undefined || (taken === null && before !== null)) return
  const note: BackupNote = {
    maxAgeMs,
    time: taken ? Date.parse(taken.time) : Date.now(),
    height: taken?.height ?? null,
  }
  tellNode(dataFolder, BACKUP_NOTE_FILE, JSON.stringify(note))
}

/** RT11: the node knows one series. */
function noteSeries(dataFolder: string, folder: string): void {
  const before = seriesFolder(dataFolder) ?? folder
  if (before !== folder)
    process.stderr.write(`warning: the node now looks for its backups in ${folder}, and no longer in ${before}\n`)
  tellNode(dataFolder, SERIES_FILE, folder)
}

function tellNode(dataFolder: string, file: string, line: string): void {
  try {
    replaceFile(join(dataFolder, file), `${line}\n`)
  } catch (error) {
    // A full disk of the node must not prevent its backup.
    process.stderr.write(`warning: the node does not learn of this backup: ${messageOf(error)}\n`)
  }
}

function nodeOf(
  data: string | undefined,
  file: string | undefined,
): Partial<NodeConfig> & { dataFolder: string; genesisFile: string } {
  if (data !== undefined && file === undefined) return { dataFolder: data, genesisFile: 'genesis.json' }
  if (data !== undefined || file === undefined) {
    throw new BatonError('BAD_REQUEST', 'name the node either with --config or by its data folder', {
      remedy: 'for example: baton backup --config baton.toml --out FOLDER',
    })
  }
  return configBeforeStart(file)
}
