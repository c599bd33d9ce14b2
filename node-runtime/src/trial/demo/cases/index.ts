import { BatonError } from '@baton/shared/base/errors'
import type { DemoCase } from './case.ts'
import { join, memberJoins, memberLeaves, planned, policyChanges } from './changes.ts'
import { controlConflictingVote, controlLostRow, controlSilentNode } from './controls.ts'
import {
  edgeLost,
  masterAndStandbyKilled,
  masterFrozen,
  masterKilled,
  relayLost,
  siteLost,
  siteSilent,
  sitesSplit,
  wrongResults,
} from './failures.ts'

/** In the order in which they run. */
export const CASES: readonly DemoCase[] = [
  masterKilled,
  masterFrozen,
  siteLost,
  edgeLost,
  wrongResults,
  masterAndStandbyKilled,
  planned,
  policyChanges,
  siteSilent,
  sitesSplit,
  relayLost,
  join,
  memberJoins,
  memberLeaves,
  controlLostRow,
  controlConflictingVote,
  controlSilentNode,
]

/** @param names empty for the default cases @param engine of the chain beside; null for none @throws BatonError BAD_REQUEST */
export function selectCases(names: readonly string[], engine: string | null = null): DemoCase[] {
  const unknown = names.find((name) => !CASES.some((candidate) => candidate.name === name))
  if (unknown !== undefined) {
    throw new BatonError('BAD_REQUEST', `there is no case ${unknown}`, {
      remedy: `choose from: ${CASES.map(({ name }) => name).join(', ')}`,
    })
  }
  const fits = ({ notWithEngine }: DemoCase) => engine === null || notWithEngine === undefined
  if (names.length === 0) return CASES.filter((one) => one.kind === 'default' && fits(one))
  const chosen = CASES.filter(({ name }) => names.includes(name))
  const unfit = chosen.find((one) => !fits(one))
  if (unfit !== undefined) {
    throw new BatonError('BAD_REQUEST', `${unfit.name} does not run with --engine ${engine}: ${unfit.notWithEngine}`, {
      remedy: 'leave out one of them',
    })
  }
  const [relayed, cut] = [chosen.find(({ relayed }) => relayed), chosen.find(({ cutsSiteLink }) => cutsSiteLink)]
  if (relayed !== undefined && cut !== undefined) {
    throw new BatonError(
      'BAD_REQUEST',
      `${cut.name} does not run with ${relayed.name}: the links would go around the cut`,
      {
        remedy: 'leave out one of them',
      },
    )
  }
  return chosen
}
