/** The report of a real drill of one cluster, which every later version must verify. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type KeyPair, keyPairFromSeed } from '@baton/shared/base/crypto/keys'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'

const FILE = join(import.meta.dirname, '../../golden/drill-report.json')

export function sampleKey(): Promise<KeyPair> {
  return keyPairFromSeed(new Uint8Array(32).fill(7))
}

export function sampleDrill(): { readonly genesis: Genesis; readonly report: string } {
  return JSON.parse(readFileSync(FILE, 'utf8'))
}

/** Only if the file is missing: no two drills give the same report. */
export function keepSampleDrill(genesisFile: string, reportFile: string): void {
  if (existsSync(FILE)) return
  const [genesis, report] = [genesisFile, reportFile].map((file) => readFileSync(file, 'utf8'))
  writeFileSync(FILE, `${JSON.stringify({ genesis: JSON.parse(genesis!), report }, null, 2)}\n`)
}
