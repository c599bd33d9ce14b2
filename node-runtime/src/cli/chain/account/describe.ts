/** Holdings and those who can move them, for people. */
import { formatAccount } from '@baton/shared/codec/account'
import { isMember } from '@baton/shared/codec/owned-action'
import { type Approvers, type Holding, MOST_MEMBERS } from './holdings.ts'

export function describeHolding(holding: Holding): string {
  if (holding.kind === 'record') return `record ${JSON.stringify(holding.key)}`
  const { amount, decimals = 0, asset = 'units' } = holding
  const digits = String(amount).padStart(decimals + 1, '0')
  return `${decimals === 0 ? digits : `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`} ${asset}`
}

export function describeApprovers(approvers: readonly Approvers[]): string {
  return approvers.length === 0 ? 'nobody' : approvers.map(describeOne).join(', or ')
}

function describeOne(approvers: Approvers): string {
  if (approvers === MOST_MEMBERS) return approvers
  const names = approvers.parties.map((party) => (isMember(party) ? party : formatAccount(party)))
  return approvers.threshold === names.length ? names.join(' and ') : `${approvers.threshold} of (${names.join(', ')})`
}
