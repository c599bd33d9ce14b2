/** RT11: finds blocks beyond the chain of a node in the folders that it was told about: archives, its series of backups, and its earlier databases. */

import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import { compareTokens, type Hash, type Height, type UnixMs } from '@baton/shared/base/ids'
import { decodeStoredBlock } from '@baton/shared/core/chain/codec/block'
import { atStake, type Copy } from '@baton/shared/core/chain/retention/inventory'
import { oneRange } from '@baton/shared/core/node/log/catch-up'
import { type BlockMark, givenUpBy } from '@baton/shared/formats/members/continuation'
import type { Blocks } from '@baton/shared/formats/peer-messages'
import { isContinuationNotice, peekToken } from '@baton/shared/trust/continuation-notice'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { jsonIn } from '../../../platform/text/json-in.ts'
import type { Node } from '../../node.ts'
import { usableAsides } from '../../store/set-aside.ts'
import { ArchiveFolder, type ListedFile } from '../archive/archive-folder.ts'
import { archiveTrust } from '../archive/archiver.ts'
import { givenUpUnder } from '../archive/given-up.ts'
import { inTurn, NoAnswer } from '../archive/in-turn.ts'
import { isInSeries, MANIFEST_FILE, seriesFolder } from '../retention/backup-note.ts'
import { StoredCopy } from './stored-copy.ts'

export interface Found extends Copy {
  readonly path: string
  /** Its blocks contradict those of this node, and no continuation gives them up. */
  readonly isFork?: true
  readonly hangs?: boolean
  /** Missing: nothing proves its blocks. */
  readonly source?: {
    readonly tokens: BlockMark['tokens']
    blocksFrom(height: Height): Promise<Blocks['blocks']>
  }
}

export interface Search extends Pick<Node, 'config' | 'store' | 'notices' | 'state'> {
  /** The tip at the start. A place that answers late may have other blocks after it than this node has by then. */
  readonly since: number
  readonly listMs: (folder: string) => number
  /** AR7: whether this node had known the archive before its start. Any other folder without a file may be a bare mount point. */
  readonly isKnownArchive: (path: string) => Promise<boolean>
}

/** So many of the last files of an archive may be damaged or given up. */
const FILES_TRIED = 16

export function archivesOf({ history, archive }: Pick<Node['config'], 'history' | 'archive'>): readonly string[] {
  return [...new Set([history.from ?? [], archive?.folder ?? []].flat())]
}

export function whyOf(error: unknown): string {
  return error instanceof BatonError ? error.message : reasonOf(error)
}

export function whyEmpty({ foreign }: ArchiveFolder): string {
  return foreign.length > 0 ? 'it is of another network' : 'it has no file, so its disk may not be mounted'
}

/** Never rejects. */
export async function findLater(search: Search): Promise<readonly Found[]> {
  const { dataFolder } = search.config
  const asking = (kind: Copy['kind'], ask: typeof inArchive) => (path: string) =>
    ask(search, path).catch((error: unknown) => [
      { kind, path, heights: null, why: whyOf(error), hangs: error instanceof NoAnswer },
    ])
  const found = await Promise.all([
    ...archivesOf(search.config).map(asking('archive', inArchive)),
    ...[seriesFolder(dataFolder) ?? []].flat().map(asking('backup', inSeries)),
    // Most were set aside because they are damaged, or of another chain.
    ...usableAsides(dataFolder).map(async (path) =>
      (await inFolder(search, path, 'aside').catch(() => [])).filter(({ isFork }) => !isFork),
    ),
  ])
  return found.flat()
}

async function inArchive(search: Search, path: string): Promise<readonly Found[]> {
  const { config, notices, since, state } = search
  const { genesis, tip } = state().chain
  const listed = await inTurn(path, () => ArchiveFolder.list(path, genesis), search.listMs(path))
  if (listed.files.length === 0 && !(await search.isKnownArchive(path))) throw new Error(whyEmpty(listed))
  const folderOf = (files: readonly ListedFile[]) => new ArchiveFolder(path, genesis, files)
  const later = listed.files.filter(({ to }) => to > tip.height).sort((a, b) => b.to - a.to)
  const tried = [...new Set([...listed.with(since + 1), ...later.slice(0, FILES_TRIED)])]
  if (tried.length === 0) return []
  const believed = await archiveTrust(
    config.genesis,
    notices.all(),
    await inTurn(path, () => folderOf(tried).notices()),
  )
  const read = (files: readonly ListedFile[], height: number) =>
    inTurn(path, () => folderOf(files).blocksFrom(height as Height, believed.trust))
  const found: Found[] = []
  let end: BlockMark = { height: tip.height, tokens: [] }
  for (const file of tried) {
    if (file.from > since + 1 && file.to <= end.height) continue
    const place = { kind: 'archive', path, heights: { from: file.from, to: file.to } } as const
    try {
      const [last] = await read([file], file.to)
      const mark = { height: file.to, tokens: last!.evidence.credentials.flatMap((one) => peekToken(one) ?? []) }
      const [meeting] = file.from > tip.height + 1 ? [] : await read([file], Math.min(file.to, tip.height + 1))
      if (contradicts(search, mark, meeting?.block.bytes)) found.push({ ...place, ...FORK })
      else if (file.to > end.height) end = mark
    } catch (error) {
      const isGivenUp = await inTurn(path, () => givenUpUnder(listed, file, config.genesis, believed.trust))
      if (!isGivenUp) found.push({ ...place, why: whyOf(error) })
    }
  }
  const fork = found.find(({ isFork }) => isFork)
  if (fork !== undefined) return [fork]
  async function blocksFrom(height: Height) {
    // The blocks may need keys that were changed after this disk was copied.
    await notices.take(
      believed.notices.filter((line) => !isContinuationNotice(line)),
      Date.now() as UnixMs,
    )
    return oneRange((await read(later, height)).map(({ block, certificate }) => ({ block: block.bytes, certificate })))
  }
  const wanted = { from: tip.height + 1, to: end.height }
  const source = { tokens: end.tokens, blocksFrom }
  const runs = atStake(wanted, atStake(wanted, later)).map(
    (heights): Found => ({ kind: 'archive', path, heights, source }),
  )
  return [...runs, ...found.filter(({ heights }) => heights!.to > end.height).slice(0, 1)]
}

const FORK = { isFork: true, why: 'its blocks are of another chain than those of this node' } as const

/** AR8: SQLite would block this thread on a share that hangs. So a backup is opened only if its manifest has just shown later blocks. */
async function inSeries(search: Search, folder: string): Promise<readonly Found[]> {
  const { genesis, node } = search.config
  const later = await inTurn(
    folder,
    async () => {
      const names = (await readdir(folder)).filter((name) => isInSeries(`${genesis.network}-${node}`, name))
      if (names.length === 0) throw new Error('it has no backup of this node, so its disk may not be mounted')
      const paths: string[] = []
      for (const path of names.map((name) => join(folder, name))) {
        const text = await readFile(join(path, MANIFEST_FILE), 'utf8').catch(() => '')
        const manifest = jsonIn(text) as { height?: number } | null
        if (!(Number(manifest?.height) <= search.store.tip())) paths.push(path)
      }
      return paths
    },
    search.listMs(folder),
  )
  const unknown = (path: string) => (error: unknown) =>
    ({ kind: 'backup', path, heights: null, why: whyOf(error) }) as const
  return (await Promise.all(later.map((path) => inFolder(search, path, 'backup').catch(unknown(path))))).flat()
}

async function inFolder(search: Search, path: string, kind: 'backup' | 'aside'): Promise<readonly Found[]> {
  const { genesis, tip } = search.state().chain
  using copy = new StoredCopy(path)
  const { heights, mark } = copy
  if ((copy.genesis ?? genesis) !== genesis || heights.to <= tip.height) return []
  if (givenUpBy(search.notices.trust.continuations ?? [], mark) !== null) return []
  const [next] = copy.blocksFrom(tip.height + 1)
  if (contradicts(search, mark, next?.block)) return [{ kind, path, heights, ...FORK }]
  async function blocksFrom(height: Height) {
    using again = new StoredCopy(path)
    return oneRange(again.blocksFrom(height))
  }
  const tokens = mark.height > tip.height ? mark.tokens : search.state().chain.tokens.entries
  return [{ kind, path, heights, source: { tokens, blocksFrom } }]
}

/** @param meeting the block of the copy that follows this node's last one, or else its last one before. Across a gap, only the tokens can tell (RC5). */
function contradicts({ store, state }: Search, last: BlockMark, meeting: Uint8Array | undefined): boolean {
  const { tip, tokens } = state().chain
  const block = meeting && decodeStoredBlock(sha256, meeting)
  const differs = (height: number, hash: Hash) => (store.block(height as Height)?.hash ?? hash) !== hash
  if (block?.ok) {
    const { header, hash } = block.value
    return differs(header.height, hash) || differs(header.height - 1, header.previous)
  }
  const isLower = (its: BlockMark['tokens'][number]) =>
    tokens.entries.some((own) => own.cluster === its.cluster && compareTokens(its, own) < 0)
  return last.height > tip.height && last.tokens.some(isLower)
}
