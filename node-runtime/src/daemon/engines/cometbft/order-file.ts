/** What an operator tells a running node about its validator (SG3). The node applies it as master, and then deletes the file. */

import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { SignedUpTo } from '@baton/shared/core/mastership/signer/sign-orders'
import { SIGN_STEPS, type SignPlace } from '@baton/shared/formats/log/sign-state'
import { z } from 'zod'
import { readText } from '../../../platform/text/read-text.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import { giveToOwnerOfFolder } from './file-owner.ts'

const schema = z.object({
  format: z.literal('baton-signed-up-to/1'),
  place: z.object({ height: z.int().min(0), round: z.int().min(0), step: z.enum(SIGN_STEPS) }).nullable(),
  at: z.int().min(0),
  chain: z.string().optional(),
})

/** @param chain null if it is not known */
export function writeOrder(
  dataFolder: string,
  place: SignPlace | null,
  chain: string | null = null,
  at = Date.now(),
): void {
  const order = { format: 'baton-signed-up-to/1', place, at, ...(chain !== null && { chain }) }
  replaceFile(fileIn(dataFolder), `${JSON.stringify(order)}\n`)
  giveToOwnerOfFolder(fileIn(dataFolder))
}

/** Null when there is none. @throws Error when it cannot be read */
export function readOrder(dataFolder: string): SignedUpTo | null {
  const file = fileIn(dataFolder)
  try {
    return existsSync(file) ? schema.parse(JSON.parse(readText(file))) : null
  } catch (error) {
    // The node deletes it while a command waits for that.
    if (existsSync(file)) throw error
    return null
  }
}

export function deleteOrder(dataFolder: string): void {
  rmSync(fileIn(dataFolder), { force: true })
}

function fileIn(dataFolder: string): string {
  return join(dataFolder, 'signed-up-to.json')
}
