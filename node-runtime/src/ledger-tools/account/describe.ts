/** Holdings and those who can move them, for people. */
import { shownAccount } from '../../client/shown-action.ts'
import { inDecimals } from '../../platform/text/in-decimals.ts'
import { type Approvers, type Holding, MOST_MEMBERS } from './holdings.ts'

export function describeHolding(holding: Holding): string {
  if (holding.kind === 'record') return `record ${JSON.stringify(holding.key)}`
  const { amount, decimals = 0, asset = 'units' } = holding
  return `${inDecimals(amount, decimals)} ${asset}`
}

export function describeApprovers(approvers: readonly Approvers[]): string {
  return approvers.length === 0 ? 'nobody' : approvers.map(describeOne).join(', or ')
}

function describeOne(approvers: Approvers): string {
  if (approvers === MOST_MEMBERS) return approvers
  const names = approvers.parties.map(shownAccount)
  return approvers.threshold === names.length ? names.join(' and ') : `${approvers.threshold} of (${names.join(', ')})`
}
