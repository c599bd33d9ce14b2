/**
 * SG3: the file in which a command leaves an operator's order for the running node: how far the validator has signed.
 * The node applies the order when it is master, and then deletes the file.
 */

import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { SignedUpTo } from '@baton/shared/core/mastership/signer/sign-orders'
import { SIGN_STEPS, type SignPlace } from '@baton/shared/formats/log/sign-state'
import * as z from 'zod'
import { giveToOwnerOfFolder } from '../../../platform/files/file-owner.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'

const schema = z.object({
  format: z.literal('baton-signed-up-to/1'),
  place: z.object({ height: z.int().min(0), round: z.int().min(0), step: z.enum(SIGN_STEPS) }).nullable(),
  at: z.int().min(0),
  chain: z.string().optional(),
  hasStoppedSigner: z.boolean().optional(),
})

/** @param chain the chain id that the order is for; null if it is unknown */
export function writeOrder(
  dataFolder: string,
  place: SignPlace | null,
  chain: string | null = null,
  at = Date.now(),
  hasStoppedSigner = false,
): void {
  const order = {
    format: 'baton-signed-up-to/1',
    place,
    at,
    ...(chain !== null && { chain }),
    ...(hasStoppedSigner && { hasStoppedSigner }),
  }
  replaceFile(fileIn(dataFolder), `${JSON.stringify(order)}\n`)
  giveToOwnerOfFolder(fileIn(dataFolder))
}

/**
 * The order on this host; null if there is none.
 * @throws Error if the file cannot be read
 */
export function readOrder(dataFolder: string): SignedUpTo | null {
  const file = fileIn(dataFolder)
  try {
    return existsSync(file) ? schema.parse(JSON.parse(readText(file))) : null
  } catch (error) {
    // The file may vanish during the read: the node deletes it while a command polls for that.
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
