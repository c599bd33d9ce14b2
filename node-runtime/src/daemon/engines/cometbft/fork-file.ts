/**
 * SG11: the file in which `baton cometbft fork` orders the move to another chain id. The node applies the fork when it
 * is master, and deletes the file once its log shows the fork.
 */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { LIMITS } from '@baton/shared/base/limits'
import type { Fork } from '@baton/shared/formats/log/sign-state'
import * as z from 'zod'
import { giveToOwnerOfFolder } from '../../../platform/files/file-owner.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import { readAs } from './home.ts'

const chainId = z.string().min(1).max(LIMITS.signChainCharacters)
const schema = z.object({ format: z.literal('baton-fork/1'), from: chainId, to: chainId })

export function writeFork(dataFolder: string, { from, to }: Fork): void {
  replaceFile(fileIn(dataFolder), `${JSON.stringify({ format: 'baton-fork/1', from, to })}\n`)
  giveToOwnerOfFolder(fileIn(dataFolder))
}

/**
 * The fork that is ordered on this host; null if there is none.
 * @throws BatonError CONFIG_INVALID
 */
export function readFork(dataFolder: string): Fork | null {
  const file = fileIn(dataFolder)
  if (!existsSync(file)) return null
  const { from, to } = readAs(file, (text) => schema.parse(JSON.parse(text)))
  return { from, to }
}

export function deleteFork(dataFolder: string): void {
  rmSync(fileIn(dataFolder), { force: true })
}

function fileIn(dataFolder: string): string {
  return join(dataFolder, 'fork.json')
}
