/**
 * Stores why this node has stopped itself, before the process ends, so that a restart does not undo the decision (ID9). The file is removed when the
 * reason is gone.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { UnixMs } from '@baton/shared/base/ids'
import * as z from 'zod'
import { syncFolder } from '../../../platform/files/whole-output.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'

const FILE = 'stopped.json'

const schema = z.object({ format: z.literal('baton-stopped/1'), at: z.int(), code: z.string(), why: z.string() })

export interface StopReason {
  readonly at: UnixMs
  readonly code: string
  readonly why: string
}

/** @throws BatonError STORAGE_FAILED */
export function writeStopReason(dataFolder: string, { at, code, why }: StopReason): void {
  const text = JSON.stringify({ format: 'baton-stopped/1', at, code, why }, null, 2)
  replaceFile(join(dataFolder, FILE), `${text}\n`)
}

/** Null: the node has not stopped itself. An unreadable file still means that it has. */
export function readStopReason(dataFolder: string): StopReason | null {
  const file = join(dataFolder, FILE)
  if (!existsSync(file)) return null
  try {
    const { at, code, why } = schema.parse(JSON.parse(readFileSync(file, 'utf8')))
    return { at: at as UnixMs, code, why }
  } catch {
    return { at: 0 as UnixMs, code: 'UNKNOWN', why: `${file} does not say why` }
  }
}

export function forgetStopReason(dataFolder: string): void {
  const file = join(dataFolder, FILE)
  if (!existsSync(file)) return
  rmSync(file, { force: true })
  syncFolder(dirname(file))
}
