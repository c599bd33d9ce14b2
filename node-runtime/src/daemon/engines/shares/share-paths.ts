/**
 * The paths of a node's key shares. This file is separate so that code which needs only the paths does not load FROST.
 */
import { existsSync, readdirSync } from 'node:fs'
import { basename, join } from 'node:path'

const ENDING = '.share.json'

export function sharesFolder(dataFolder: string): string {
  return join(dataFolder, 'shares')
}

/** SH5: the path for a share that becomes the newest of this node. The name has its position among those added here. */
export function nextSharePath(dataFolder: string, split: string): string {
  const position = Math.max(-1, ...sharePaths(dataFolder).map(positionOf)) + 1
  return join(sharesFolder(dataFolder), `${split}${position === 0 ? '' : `.${position}`}${ENDING}`)
}

/** 0 for the first share of a node, and for every share that version 0.4.0 has added. */
export function positionOf(path: string): number {
  return Number(/^\w+\.(\d+)\./.exec(basename(path))?.[1] ?? 0)
}

export function isOfSplit(path: string, split: string): boolean {
  return basename(path).startsWith(`${split}.`)
}

/** SH6: where a shard of Horcrux lies until the node has made it a share. */
export function shardPath(dataFolder: string): string {
  return join(sharesFolder(dataFolder), 'horcrux.shard.json')
}

export function sharePaths(dataFolder: string): readonly string[] {
  const folder = sharesFolder(dataFolder)
  const names = existsSync(folder) ? readdirSync(folder) : []
  return names.filter((name) => name.endsWith(ENDING)).map((name) => join(folder, name))
}

/** What is wrong with a node that has no share, and what to do. */
export function missingShare(dataFolder: string): string {
  return `its share is missing in ${sharesFolder(dataFolder)}: add it (baton cometbft add-share), or renew the shares (baton cometbft split)`
}
