/** How long a proven read takes on an idle chain: right after a write, and later. */
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { nowMs } from '../../node-runtime/src/trial/local-network/now.ts'
import { withNetwork } from './bench-network.ts'
import { type Summary, summarize } from './statistics.ts'

export interface ProvenReadFigures {
  readonly writeMs: Summary
  readonly afterWriteMs: Summary
  readonly laterMs: Summary
  /** Of the whole measurement. */
  readonly blocksPerWrite: number
}

const LATER_READS = 10

export function measureProvenReads(runs: number): Promise<ProvenReadFigures> {
  return withNetwork({ nodesPerCluster: 1, injectFsyncMs: 0 }, async ({ network }) => {
    const { genesis, nodes } = network.files
    const client = new BatonClient({ urls: nodes.map(({ apiAddress }) => apiAddress), genesis })
    const pair = await generateKeyPair()
    const writes: number[] = []
    const afterWrite: number[] = []
    const later: number[] = []
    try {
      const first = (await client.status()).height
      for (let run = 0; run < runs; run++) {
        const sent = nowMs()
        const { height } = await client.execute(pair, { kind: 'put', key: 'bench/read', value: String(run) })
        writes.push(nowMs() - sent)
        for (let read = 0; read <= LATER_READS; read++) {
          const began = nowMs()
          await client.provenQuery('record/bench/read', { minHeight: height })
          const times = read === 0 ? afterWrite : later
          times.push(nowMs() - began)
        }
      }
      const blocksPerWrite = ((await client.status()).height - first) / runs
      return {
        writeMs: summarize(writes),
        afterWriteMs: summarize(afterWrite),
        laterMs: summarize(later),
        blocksPerWrite,
      }
    } finally {
      await client.close()
    }
  })
}
