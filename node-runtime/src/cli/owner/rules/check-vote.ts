/** Refuses a vote for new ledger rules that would not count, or after which a node would stop. */
import { BatonError } from '@baton/shared/base/errors'
import type { NodeStatus } from '../../../api/node-service.ts'
import type { Surveyed } from '../../../operator/status/survey.ts'

/**
 * Blocks before the new ledger rules: in these, the other members vote. Then each node looks through its earlier blocks, some with each new one. What is left
 * at the height itself delays that block.
 */
const LEAST_AHEAD = 100
const EARLIER_BLOCKS = 50

/** @throws BatonError BAD_REQUEST. `yes` accepts a height that is close, but not one that is over */
export function checkHeight(version: number, at: number, yes: boolean, status: NodeStatus): void {
  const { height, rules } = status
  // A later version includes this one.
  const agreed = Object.entries(rules.from).find(([of, from]) => +of === version || (+of > version && from <= at))
  if (agreed !== undefined) {
    throw new BatonError('BAD_REQUEST', `the members have agreed on version ${agreed[0]} from height ${agreed[1]} on`, {
      remedy: 'nothing is left to do: what was agreed cannot be changed',
    })
  }
  const enough = height + LEAST_AHEAD + Math.ceil(height / EARLIER_BLOCKS)
  const remedy = `vote for height ${enough} or a later one, the same as the other members`
  if (at <= height + 1) {
    const why = `the chain has reached height ${height}, and a vote counts only for a height that is not reached yet`
    throw new BatonError('BAD_REQUEST', why, { remedy })
  }
  if (at < enough && !yes) {
    const why = `height ${at} is only ${at - height} blocks away: a supermajority of the members must vote before it, and their nodes prepare until then`
    throw new BatonError('BAD_REQUEST', why, { remedy: `${remedy}; or add --yes if they have voted for ${at} already` })
  }
}

/** @throws BatonError BAD_REQUEST. `yes` accepts nodes that do not answer, but no old program */
export function checkPrograms(version: number, yes: boolean, nodes: readonly Surveyed[]): void {
  const old = nodes.filter(({ answer }) => answer !== null && answer.status.rules.known < version)
  if (old.length > 0) {
    const why = `the programs of ${namesOf(old)} do not know version ${version}: these nodes would stop at that height`
    throw new BatonError('BAD_REQUEST', why, { remedy: 'upgrade them first' })
  }
  const silent = nodes.filter(({ answer }) => answer === null)
  if (silent.length === 0 || yes) return
  const why = `${namesOf(silent)} did not say whether their programs know version ${version}: ${silent[0]!.why}`
  throw new BatonError('BAD_REQUEST', why, {
    remedy: 'ask their operators for the answer of `baton rules`, then repeat the command with --yes',
  })
}

function namesOf(nodes: readonly Surveyed[]): string {
  return nodes.map(({ node }) => node).join(', ')
}
