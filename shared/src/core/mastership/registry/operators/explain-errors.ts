/** PL2, PL4: the errors and failures of a cluster in sentences, for every view of an operator. */
import { isoDate } from '../../../../base/iso-date.ts'
import { describeErrors, type ErrorLists, inForce, type NodeErrors } from '../../../../formats/node-errors.ts'

export function errorLines({ errors, failures }: ErrorLists, wallClock: number): readonly string[] {
  const failed = inForce(failures, wallClock)
  // The line of a failure has the count that caused it.
  const isSaid = ({ node, at }: NodeErrors) => failed.some((one) => one.node === node && one.at === at)
  const counted = inForce(errors, wallClock).filter((one) => !isSaid(one))
  return [
    ...counted.map(
      (one) => `Errors of ${one.node} in epoch ${one.epoch}, ${SOURCES[one.from]}: ${describeErrors(one)}.`,
    ),
    ...failed.map(({ node, why, at, retryAt }) => {
      const next = wallClock < retryAt ? `It gets a trial from ${timeOf(retryAt)} on` : 'Its next mastership is a trial'
      return `${node} has failed as master at ${timeOf(at)}: ${why}. ${next}. Once it is mended: baton clear ${node}`
    }),
  ]
}

const SOURCES = { standby: 'seen by its standby', members: 'seen by the other members' } as const

function timeOf(at: number): string {
  return `${isoDate(at).slice(0, 19).replace('T', ' ')} UTC`
}
