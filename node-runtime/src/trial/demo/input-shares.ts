/** Divides the input among the cases: the fault of a case happens while its share is submitted. The last lines are reserved for the end. */
import { BatonError } from '@baton/shared/base/errors'
import type { Pace } from '../local-network/load/load.ts'
import type { DemoCase } from './cases/case.ts'

/** Lines that stay unsubmitted until the last case is over. */
const RESERVE = 1_200
/** The most transactions per second until the last fault is over: slow enough to leave input for it. */
const PACE_PER_SECOND = 150
/** A share lasts at least this long: the time before the fault, and some load during it. A short share is submitted more slowly. */
const SHARE_SECONDS = 4
/** Minimum lines for one share. At a lower pace, a fault would find hardly a transaction in flight. */
const SHARE_MIN = 300
/** Minimum lines for one share of the sample: enough for the time before the fault and for the switch. Each line costs processor time on every node. */
const SAMPLE_SHARE = 850
/** The last lines of a share, which trickle. An idle chain decides few blocks, and a case that waits for blocks would take long. */
const TRICKLE = 30

/** The most lines that these cases take from the sample. A slow machine takes fewer. */
export function sampleLines(cases: readonly DemoCase[], sampleCount: number): number {
  return Math.max(sampleCount, RESERVE + SAMPLE_SHARE * sharesOf(cases))
}

/** @throws BatonError BAD_REQUEST for an input that is too short for these cases */
export function checkEnough(cases: readonly DemoCase[], count: number): void {
  const shares = sharesOf(cases)
  if (shares === 0 || (count - keptOf(count)) / shares >= SHARE_MIN) return
  const least = SHARE_MIN * shares + Math.min(RESERVE, (SHARE_MIN * shares) / 2)
  throw new BatonError('BAD_REQUEST', `${count} transactions are too few for ${cases.length} cases under load`, {
    remedy: `give at least ${least}, or choose fewer cases with --case`,
  })
}

/** The pace while the case with index `at` runs. The shares of later cases stay unsubmitted, with the reserve. */
export function paceDuring(cases: readonly DemoCase[], at: number, count: number): Pace {
  const kept = keptOf(count)
  const share = (count - kept) / sharesOf(cases)
  return {
    perSecond: Math.min(PACE_PER_SECOND, share / SHARE_SECONDS),
    reserve: kept + Math.floor(share * sharesOf(cases.slice(at + 1))),
    trickle: Math.min(TRICKLE, share - SHARE_MIN),
    inWaves: true,
  }
}

function sharesOf(cases: readonly DemoCase[]): number {
  return cases.filter(({ when }) => when === 'load').reduce((sum, { shares = 1 }) => sum + shares, 0)
}

function keptOf(count: number): number {
  return Math.min(RESERVE, Math.floor(count / 3))
}
