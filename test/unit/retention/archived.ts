/** Archives of a signed chain. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { StoredBlocks } from '../../../node-runtime/src/daemon/chain/api-thread/stored-blocks.ts'
import { Archiver, type ArchiverPorts } from '../../../node-runtime/src/daemon/chain/archive/archiver.ts'
import { openArchive } from '../../../node-runtime/src/operator/archive/open-archive.ts'
import { verifyArchive } from '../../../node-runtime/src/operator/archive/verify-archive.ts'
import { signedGenesis } from '../../support/samples/signed-chain.ts'
import type { SignedConsortium } from '../members/signed-consortium.ts'

export const genesis = await signedGenesis(4)

/** A file for each eight seconds of the chain. */
export function portsOf({ store }: SignedConsortium, folder: string, more: Partial<ArchiverPorts> = {}) {
  const blocks = new StoredBlocks({ hash: sha256, reader: store, checkSignatures() {}, failed() {} })
  const quiet = { notices: () => [], goesOn() {}, passedOver() {} }
  return { folder, writer: 'n1', genesis, reader: store, blocks, fileBytes: 1e9, everyMs: 8_000, ...quiet, ...more }
}

/** Returns whether each file was written. */
export async function archiveAll(ports: ArchiverPorts): Promise<readonly boolean[]> {
  const [archiver, written] = [new Archiver(ports), [] as boolean[]]
  for (let next = 1; next < ports.reader.tip();) {
    const file = await archiver.archive(next as Height, true)
    if (file !== null) written.push(file.isWritten)
    next = (file?.to ?? next - 1) + 1
  }
  return written
}

export const verified = async (folder: string) => verifyArchive(await openArchive(folder, genesis), () => {})
export const filesIn = (folder: string) => readdirSync(folder).map((name) => join(folder, name))

export function changeByte(file: string, at: number): void {
  const bytes = readFileSync(file)
  bytes[at]! ^= 1
  writeFileSync(file, bytes)
}
