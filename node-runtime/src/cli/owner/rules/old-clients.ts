/** LE52: tells the owner who votes for version 4 of the ledger rules from which size of the state the clients of earlier versions need an upgrade. */
import { LEAF_BYTES } from '@baton/shared/core/chain/state/bucket'
import { DEFAULT_BUCKETS } from '@baton/shared/core/chain/state/state-tree'
import type { BatonClient } from '../../../client/baton-client.ts'
import { saidStateSchema } from '../../../client/proven-state.ts'

/** About then the first of the 65,536 buckets splits, and half of them have. */
const ENTRIES = { first: 1_200_000, half: 2_700_000 } as const
/** Each proof has a whole bucket. With a million entries, so many give the size to within a tenth. */
const SAMPLES = 32

export interface OldClients {
  /** Entries of the state from which the first query of such a client is refused. */
  readonly upgradeFrom: number
  /** An estimate of the present entries. Null: the node does not show it. */
  readonly entries: number | null
}

export async function oldClients(client: BatonClient): Promise<OldClients> {
  return { upgradeFrom: ENTRIES.first, entries: await estimateEntries(client).catch(() => null) }
}

export function describeOldClients({ entries }: OldClients): string {
  const millions = (count: number) => `${(count / 1e6).toFixed(1)} million`
  const size =
    entries === null
      ? 'unknown'
      : entries < 100_000
        ? 'below 0.1 million entries'
        : `about ${millions(entries)} entries`
  return [
    `Under version 4, clients of 0.3.0 and earlier need an upgrade when the state has about ${millions(ENTRIES.first)} entries, such as records and balances.`,
    `From then on more and more of their queries are refused with PROTOCOL_VERSION: half of them at ${millions(ENTRIES.half)}. Chosen keys can cause that earlier.`,
    `The size of the state is now ${size}.`,
  ].join('\n')
}

async function estimateEntries(client: BatonClient): Promise<number | null> {
  let leaves = 0
  for (let sample = 0; sample < SAMPLES; sample++) {
    const { proof } = saidStateSchema.parse(await client.query(`record/sample/${sample}`, { retryForMs: 0 }))
    if (proof === null) return null
    leaves += proof.state.leaves.length / LEAF_BYTES
  }
  return (leaves / SAMPLES) * DEFAULT_BUCKETS
}
