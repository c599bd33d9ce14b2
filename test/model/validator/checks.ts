/** The searches of a validator: those that must find nothing, and those that must find a planted defect or need an assumption. */

import { type Mutant, mutant } from '../../sim/mutants/mutant.ts'
import { SIGNER_MUTANTS } from '../../sim/mutants/signer-mutants.ts'
import type { Check } from '../report.ts'
import type { FenceBounds } from './fence.ts'
import { load } from './load.ts'
import type { OrdersBounds } from './orders.ts'
import type { SharesBounds } from './shares.ts'

export interface ValidatorSearch {
  readonly name: string
  readonly bounds: FenceBounds | OrdersBounds | SharesBounds
  readonly patches?: Mutant['patches']
  /** The violation that it must find. */
  readonly finds?: RegExp
  /** What some history must reach. */
  readonly reaches?: readonly string[]
  /** Only `npm run model` has the time for it. */
  readonly isLong?: true
}

const FENCE: FenceBounds = { epochs: 2, blocks: 2 }
const ORDERS: OrdersBounds = { heights: 7, orders: 2 }
const shares = (more: Partial<SharesBounds> = {}): SharesBounds => ({
  asks: 2,
  switches: 0,
  stops: 0,
  putBacks: 0,
  rumors: 0,
  ...more,
})
const OLD_DISK = shares({ stops: 1, putBacks: 1 })
/** The next master asks for what the first one has left unsigned. */
const ASKED_AGAIN = shares({
  asks: 3,
  switches: 2,
  after: [
    'the engine of b asks for prevote 1/0 a',
    'c takes ask from b',
    'c learns that c is master',
    'b learns of the master',
    'c takes offer from b',
    'the engine of c asks for prevote 1/0 a',
    'c takes the part of the liar',
  ],
})
/** b has signed one content, and c has the other one. */
const CONTESTED = shares({
  asks: 3,
  switches: 1,
  stops: 1,
  putBacks: 1,
  after: [
    'the engine of b asks for prevote 1/0 a',
    'b takes the part of the liar',
    'c learns that liar is master',
    'the liar asks c for prevote 1/0 b',
  ],
})
const TWICE = /is signed twice/

const SOUND: readonly ValidatorSearch[] = [
  {
    name: '[SG9, SG13] no height is signed twice across a fence, or after a release',
    bounds: FENCE,
    reaches: [
      'two hosts recover and sign, while the master is away',
      'two hosts take over and sign, while the master is away',
      'a master stops last, and releases the key',
    ],
  },
  {
    name: '[SG12] no order makes the cluster sign beside a signer that the chain shows',
    bounds: ORDERS,
    reaches: ['the cluster signs after the other signer'],
  },
  {
    name: '[SH1, SH2, SH3] no liar gets two contents signed, or a nonce used twice, across a switch',
    bounds: shares({ switches: 1 }),
    reaches: ['the honest holders sign', 'the honest holders sign after a switch'],
  },
  {
    name: '[SH1, SH2, SH3] the same with a disk that is put back',
    bounds: OLD_DISK,
    reaches: [
      'a master signs while the other honest host is down',
      'the honest holders sign after a disk was put back',
    ],
  },
  ...[
    { epochs: 2, blocks: 4 },
    { epochs: 3, blocks: 2 },
    shares({ switches: 1, stops: 1 }),
    ASKED_AGAIN,
    CONTESTED,
    shares({ stops: 2, putBacks: 1 }),
    shares({ switches: 1, rumors: 1 }),
    shares({ stops: 1, putBacks: 1, rumors: 1 }),
    shares({ asks: 3, switches: 1 }),
  ].map((bounds) => ({
    name: `nothing is signed twice within ${JSON.stringify(bounds)}`,
    bounds,
    isLong: true as const,
  })),
]

function defect({ name, what, patches }: Mutant, bounds: ValidatorSearch['bounds'], finds = TWICE): ValidatorSearch {
  return { name: `finds ${name}: ${what}`, bounds, patches, finds }
}

const ofSimulator = (name: string) => SIGNER_MUTANTS.find((one) => one.name === name)!
const inSigner = (name: string, what: string, file: string, find: string, replace = '') =>
  mutant(name, what, `mastership/signer/${file}.ts`, find, replace)

const DEFECTS: readonly ValidatorSearch[] = [
  ...['no-fence', 'fence-not-awaited', 'old-blocks-end-abstention'].map((name) => defect(ofSimulator(name), FENCE)),
  defect(inSigner('blocks-not-counted', 'a master trusts its clock alone', 'sign-gate', 'height < until || '), FENCE),
  ...['release-trusts-own-log', 'stops-last-unheard'].map((name) => defect(ofSimulator(name), FENCE)),
  defect(
    inSigner(
      'higher-token-ignored',
      'a master stops last although a node has left it',
      'release',
      'compareTokens(theirs, token) > 0',
      'false',
    ),
    FENCE,
  ),
  defect(
    inSigner(
      'recovery-not-excluded',
      'a master without a standby always stops last',
      'release',
      ' && (!othersCanRecover || stopped.size > 0)',
    ),
    FENCE,
  ),
  defect(
    inSigner(
      'lost-log-released',
      'release believes a log that is marked as lost',
      'release',
      'state.lost && ',
      'false && ',
    ),
    FENCE,
  ),
  defect(ofSimulator('confirmation-obeyed'), ORDERS),
  defect(
    inSigner(
      'one-block-suffices',
      'one block without the vote shows that a signer has stopped',
      'sign-gate',
      'BLOCKS_WITHOUT_VOTE = 2',
      'BLOCKS_WITHOUT_VOTE = 1',
    ),
    ORDERS,
  ),
  defect(ofSimulator('nonce-used-twice'), shares(), /a nonce signs once/),
  defect(ofSimulator('holder-trusts-master'), shares({ stops: 1 })),
  defect(ofSimulator('no-echo'), shares()),
  defect(ofSimulator('earlier-master-not-awaited'), shares({ switches: 1 })),
  defect(
    inSigner(
      'part-before-disk',
      'a part leaves before its entry is stored',
      'shares/giver',
      'disk.synced(stepDone)',
      'stepDone()',
    ),
    shares({ stops: 2 }),
  ),
  defect(
    inSigner(
      'old-record-believed',
      'a holder that starts ignores its own vouchers',
      'shares/record',
      '!this.#offerSeenFrom.has(from)',
      'false',
    ),
    OLD_DISK,
  ),
  defect(
    inSigner(
      'conflict-forgotten',
      'a holder stays with its entry when it hears of another one',
      'shares/record',
      'last !== undefined && rulesOut(last, vouched.entry)',
      'false',
    ),
    CONTESTED,
  ),
  defect(
    inSigner(
      'record-read-once',
      'a holder ignores what it hears while it waits',
      'shares/giver',
      'failure ?? this.#record.objection(entry)',
      'failure',
    ),
    CONTESTED,
  ),
  defect(
    inSigner(
      'conflict-untold',
      'a holder on a stale disk does not learn of a conflict',
      'shares/record',
      'isContested === true',
      'false',
    ),
    CONTESTED,
  ),
  defect(
    inSigner(
      'first-voucher-kept',
      'a holder shows a signed entry with the voucher of an earlier request',
      'shares/record',
      'last.by === vouched.by && !rulesOut',
      '!rulesOut',
    ),
    ASKED_AGAIN,
  ),
]

const ASSUMPTIONS: readonly ValidatorSearch[] = (
  [
    { ...FENCE, without: 'a right clock or an engine in step' },
    { ...FENCE, without: 'requests near the chain' },
    { ...FENCE, without: 'booting a stale disk' },
    { ...ORDERS, without: 'a vote of a running signer in one of two blocks' },
    shares({ stops: 1, without: 'the link' }),
    shares({ stops: 2, without: 'hearing the last signature' }),
    shares({ stops: 1, putBacks: 1, without: 'a running holder beside a stale disk' }),
  ] as const
).map((bounds) => ({ name: `finds a second signature without ${bounds.without}`, bounds, finds: TWICE }))

export const VALIDATOR_SEARCHES: readonly ValidatorSearch[] = [
  ...SOUND,
  ...DEFECTS,
  ...ASSUMPTIONS,
  {
    name: 'finds a second signature with two old disks',
    bounds: shares({ stops: 2, putBacks: 2 }),
    finds: TWICE,
    isLong: true,
  },
]

export async function checkValidator({
  name,
  bounds,
  patches = [],
  finds,
  reaches = [],
}: ValidatorSearch): Promise<Check> {
  const reached = new Set<string>()
  const { states, violation } =
    'epochs' in bounds
      ? (await load('fence', patches)).searchFence(bounds, reached)
      : 'orders' in bounds
        ? (await load('orders', patches)).searchOrders(bounds, reached)
        : (await load('shares', patches)).searchShares(bounds, reached)
  const unreached = reaches.filter((witness) => !reached.has(witness))
  const passed = unreached.length === 0 && (finds?.test(violation?.broken.join() ?? '') ?? violation === null)
  const found = violation === null ? [] : [`${violation.broken.join()} after: ${violation.history.join('; ')}`]
  return { name, passed, detail: [`${states} states`, ...found, ...unreached.map((one) => `never: ${one}`)].join(', ') }
}
