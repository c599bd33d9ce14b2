/** Times the same transactions in this checkout and in the last release, in turns: records of the built-in ledger, and calls of the sample module. */
import { join } from 'node:path'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import { ROOT } from '../../node-runtime/scripts/bundle.ts'
import { generateKeyPair, ownAction } from '../../node-runtime/src/client/index.ts'
import { readModuleFile } from '../../node-runtime/src/daemon/chain/application/module-file.ts'
import { install } from '../../node-runtime/src/daemon/chain/application/module-folder.ts'
import type { E2eOptions } from '../support/e2e/network.ts'
import { putNumber } from './bench-network.ts'
import { type Pair, pairedRatio, RATIO_MAX, verdictOf } from './paired-ratio.ts'
import { RELEASE, type Side, withSides } from './release-sides.ts'
import type { Row } from './rows.ts'
import { median, round } from './statistics.ts'

export type RateAgainstRelease = Readonly<Record<'built-in ledger' | 'sample module', readonly Pair[]>>

const MODULE = join(ROOT, 'node-runtime/samples/shipments/shipments-1.mjs')
const NETWORK = { clusters: [1, 1], preset: 'metro' } as const
const WITH_MODULE: E2eOptions = {
  ...NETWORK,
  module: MODULE,
  prepare({ nodes }) {
    for (const { dataFolder } of nodes) install(dataFolder, readModuleFile(MODULE))
  },
}
/** Of one turn: so many requests at once, each with so many transactions of one key. */
const TURN = { requests: 20, batch: 100 }
const PAIRS = { warmUp: 6, measured: 14 }

export async function measureRateAgainstRelease(): Promise<RateAgainstRelease> {
  return {
    'built-in ledger': await timePairs(NETWORK, (number) => putNumber(number, 100)),
    'sample module': await timePairs(WITH_MODULE, (number) =>
      ownAction('register', { id: `s${number}`, kilograms: 7 }),
    ),
  }
}

export function carriesAsMuchAsRelease(figures: RateAgainstRelease): boolean {
  return Object.values(figures).every((pairs) => verdictOf(pairs) === 'passed')
}

export function rateAgainstReleaseRows(figures: RateAgainstRelease): Row[] {
  return Object.entries(figures).flatMap(([what, pairs]) => {
    const { ratio, low, high } = pairedRatio(pairs)
    const rateOf = (side: keyof Pair) =>
      `${Math.round((1_000 * TURN.requests * TURN.batch) / median(pairs.map((pair) => pair[side])))}/s`
    return [
      {
        what: `${what}: this checkout, ${RELEASE.version}`,
        measured: `${rateOf('presentMs')}, ${rateOf('releaseMs')}`,
      },
      {
        what: `${what}: ratio of the times, at most ${RATIO_MAX}`,
        measured: `${round(ratio, 3)} (${round(low, 2)} to ${round(high, 2)}): ${verdictOf(pairs)}`,
      },
    ]
  })
}

function timePairs(options: E2eOptions, actionOf: (number: number) => OwnedAction): Promise<readonly Pair[]> {
  return withSides(options, async (present, release) => {
    const pairs: Pair[] = []
    for (let turn = 0; turn < PAIRS.warmUp + PAIRS.measured; turn++) {
      const actionAt = (at: number) => actionOf(turn * TURN.requests * TURN.batch + at)
      pairs.push({ presentMs: await timeTurn(present, actionAt), releaseMs: await timeTurn(release, actionAt) })
    }
    return pairs.slice(PAIRS.warmUp)
  })
}

/** The transactions are signed before, because real clients do not sign on the cores of the nodes. */
async function timeTurn({ network, Client }: Side, actionAt: (at: number) => OwnedAction): Promise<number> {
  const client = new Client({ urls: network.nodes.map(({ files }) => files.apiAddress), retryForMs: 60_000 })
  try {
    const requests = await Promise.all(
      Array.from({ length: TURN.requests }, async (_, request) => {
        const pair = await generateKeyPair()
        const sign = async (at: number) => (await client.sign(pair, actionAt(request * TURN.batch + at))).bytes
        return Promise.all(Array.from({ length: TURN.batch }, (_, at) => sign(at)))
      }),
    )
    const began = performance.now()
    const results = (await Promise.all(requests.map((batch) => client.submitBatch(batch)))).flat()
    const failed = results.find((result) => !result.ok || !result.value.receipt.ok)
    if (failed !== undefined) throw new Error(`a transaction has failed: ${JSON.stringify(failed)}`)
    return performance.now() - began
  } finally {
    await client.close()
  }
}
