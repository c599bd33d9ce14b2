/**
 * The paths of a node's key shares. This file is separate so that code which needs only the paths does not load FROST.
 */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

const ENDING = '.share.json'

export function sharesFolder(dataFolder: string): string {
  return join(dataFolder, 'shares')
}

export function sharePath(dataFolder: string, split: string): string {
  return join(sharesFolder(dataFolder), split + ENDING)
}

export function sharePaths(dataFolder: string): readonly string[] {
  const folder = sharesFolder(dataFolder)
  const names = existsSync(folder) ? readdirSync(folder) : []
  return names.filter((name) => name.endsWith(ENDING)).map((name) => join(folder, name))
}
