/** What an operator tells a running node about its validator (SG3). The node applies it as master, and then deletes the file. */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { SIGN_STEPS, type SignPlace } from '@baton/shared/formats/log/sign-state'
import { z } from 'zod'
import { readText } from '../../../platform/text/read-text.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import { giveToOwnerOfFolder } from './file-owner.ts'

const schema = z.object({
  format: z.literal('baton-signed-up-to/1'),
  place: z.object({ height: z.int().min(0), round: z.int().min(0), step: z.enum(SIGN_STEPS) }).nullable(),
  /** When the operator said it, in Unix ms. */
  at: z.int().min(0),
})

/** `place`: what the validator has signed at most. Null: no other signer runs any more, so it is at most the height that the chain works on. */
export type SignedUpTo = Omit<z.infer<typeof schema>, 'format'>

/** "No other signer runs any more" is a word about the present: later, another one may have been started. */
export const FENCED_FOR_MS = 15 * 60_000

/** No round is higher. */
export const LAST_ROUND = 2 ** 31 - 1

export function writeOrder(dataFolder: string, place: SignPlace | null, at = Date.now()): void {
  replaceFile(fileIn(dataFolder), `${JSON.stringify({ format: 'baton-signed-up-to/1', place, at })}\n`)
  giveToOwnerOfFolder(fileIn(dataFolder))
}

export function isOutdated({ place, at }: SignedUpTo): boolean {
  return place === null && Math.abs(Date.now() - at) > FENCED_FOR_MS
}

/** Null when there is none. @throws Error when it cannot be read */
export function readOrder(dataFolder: string): SignedUpTo | null {
  const file = fileIn(dataFolder)
  return existsSync(file) ? schema.parse(JSON.parse(readText(file))) : null
}

export function hasOrder(dataFolder: string): boolean {
  return existsSync(fileIn(dataFolder))
}

export function deleteOrder(dataFolder: string): void {
  rmSync(fileIn(dataFolder), { force: true })
}

function fileIn(dataFolder: string): string {
  return join(dataFolder, 'signed-up-to.json')
}
