/** The file that makes a copy of a data folder a backup: it says what was copied, with a checksum of each file. */

import { createHash } from 'node:crypto'
import { createReadStream, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import * as id from '@baton/shared/base/id-schemas'
import * as z from 'zod'
import { installedIn, pathOfModule } from '../../daemon/chain/application/module-folder.ts'
import { LOCK_FILE } from '../../platform/files/folder-lock.ts'
import { damage } from './damage.ts'
import { COPIED_FILES, MANIFEST_FILE } from './data-folder.ts'

const FORMAT = 'baton-backup/1'
const MANIFEST_BYTES_MAX = 1024 * 1024

const manifestSchema = z.looseObject({
  format: z.literal(FORMAT),
  /** Null for a folder that no program from 0.2.0 on has opened. */
  node: id.nodeId.nullable(),
  height: z.number(),
  time: z.iso.datetime(),
  /** SHA-256 by name. */
  files: z.record(z.string(), z.string()),
  /** Of all other fields. */
  sum: z.string(),
})

export type Manifest = Pick<z.infer<typeof manifestSchema>, 'node' | 'height' | 'time' | 'files'>

export async function writeManifest(folder: string, said: Omit<Manifest, 'files'>, names: readonly string[]) {
  const files: Record<string, string> = {}
  for (const name of names) files[name] = await sumOfFile(join(folder, name))
  const manifest: Manifest = { ...said, files }
  const text = JSON.stringify({ format: FORMAT, ...manifest, sum: sumOf(manifest) }, null, 2)
  writeFileSync(join(folder, MANIFEST_FILE), `${text}\n`, { mode: 0o600 })
  return manifest
}

/** Null when the folder is no backup, or a node has run on it since. @throws BatonError STORAGE_DAMAGED */
export function readManifest(folder: string): Manifest | null {
  const file = join(folder, MANIFEST_FILE)
  if (!existsSync(file) || existsSync(join(folder, LOCK_FILE))) return null
  const text = statSync(file).size > MANIFEST_BYTES_MAX ? '' : readFileSync(file, 'utf8')
  const read = manifestSchema.safeParse(jsonOrNull(text)).data
  if (read === undefined || read.sum !== sumOf(read)) throw damage(`${MANIFEST_FILE} is not as it was written`)
  return read
}

/** @throws BatonError STORAGE_DAMAGED */
export async function checkFiles(folder: string, { files }: Manifest): Promise<void> {
  for (const name of COPIED_FILES) {
    const file = join(folder, name)
    const sum = existsSync(file) ? await sumOfFile(file) : undefined
    if (sum !== files[name]) throw damage(`${name} is ${sum === undefined ? 'missing' : 'not as it was written'}`)
  }
  // The name of a module is its checksum.
  const installed = new Map(installedIn(folder).map((hash) => [pathOfModule(hash), hash]))
  for (const name of Object.keys(files).filter((name) => name.endsWith('.mjs'))) {
    if (!installed.has(name)) throw damage(`${name} is missing`)
    if ((await sumOfFile(join(folder, name))) !== installed.get(name))
      throw damage(`${name} is not the module of that hash`)
  }
}

function sumOf({ node, height, time, files }: Manifest): string {
  return sha256(toUtf8(JSON.stringify([node, height, time, files])))
}

async function sumOfFile(file: string): Promise<string> {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(file, { highWaterMark: 1024 * 1024 })) hash.update(chunk as Buffer)
  return hash.digest('hex')
}

function jsonOrNull(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}
