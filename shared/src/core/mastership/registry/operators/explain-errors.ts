/** PL2, PL4: the errors and failures of a cluster in sentences, for every view of an operator. */
import {
  describeErrors,
  type ErrorLists,
  hasFailedTrial,
  inForce,
  type NodeErrors,
} from '../../../../formats/node-errors.ts'

export function errorLines({ errors, failures }: ErrorLists, wallClock: number): readonly string[] {
  const failed = inForce(failures, wallClock)
  // The line of a failure has the count that caused it.
  const isSaid = ({ node, at }: NodeErrors) => failed.some((one) => one.node === node && one.at === at)
  const counted = inForce(errors, wallClock).filter((one) => !isSaid(one))
  return [
    ...counted.map(
      (one) => `Errors of ${one.node} in epoch ${one.epoch}, ${SOURCES[one.from]}: ${describeErrors(one)}.`,
    ),
    ...failed.map((failure) => {
      const { node, why, at, retryAt } = failure
      const next = hasFailedTrial(failure)
        ? 'That was its trial, so it replaces no healthy master'
        : wallClock < retryAt
          ? `It may be master again in ${spanOf(retryAt - wallClock)}`
          : 'It may be master again, on trial'
      return `${node} failed as master ${spanOf(wallClock - at)} ago: ${why}. ${next}. Once it is fixed: baton clear ${node}`
    }),
  ]
}

const SOURCES = { standby: 'seen by its standby', members: 'seen by the other members' } as const

function spanOf(ms: number): string {
  const seconds = Math.max(0, Math.ceil(ms / 1_000))
  return seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`
}
