/** PO7: the policy of a network in words, and what a change of it does. */

import { auditPolicyOf } from '@baton/shared/formats/genesis/audit'
import type { NetworkPolicy } from '@baton/shared/formats/members/change'

/** Every value by the name that it has in genesis, with defaults filled in. */
function valuesOf(policy: NetworkPolicy): Readonly<Record<string, number | string>> {
  const { heartbeatBlockMs, preferredSite = '(none)', ownerKeyWaitMs } = policy
  const { windowMs, threshold, missedInARow, weights } = auditPolicyOf(policy)
  const ofAudit = Object.entries({ windowMs, threshold, missedInARow }).map(([name, value]) => [`audit.${name}`, value])
  const ofWeights = Object.entries(weights).map(([kind, weight]) => [`audit.weights.${kind}`, weight])
  return { heartbeatBlockMs, preferredSite, ownerKeyWaitMs, ...Object.fromEntries([...ofAudit, ...ofWeights]) }
}

/** One line for each value. */
export function networkPolicyLines(policy: NetworkPolicy): readonly string[] {
  return Object.entries(valuesOf(policy)).map(([name, value]) => `${name}: ${value}`)
}

/** Empty if every value stays as it is. */
export function networkChangeLines(before: NetworkPolicy, after: NetworkPolicy): readonly string[] {
  const [from, to] = [valuesOf(before), valuesOf(after)]
  const names = Object.keys(to).filter((name) => from[name] !== to[name])
  const effects = new Set(names.flatMap((name) => effectOf(name, after) ?? []))
  return [...names.map((name) => `${name}: ${from[name]} → ${to[name]}`), ...effects]
}

function effectOf(name: string, { heartbeatBlockMs, preferredSite }: NetworkPolicy): string | null {
  if (name === 'heartbeatBlockMs') {
    const blocks = Math.round(86_400_000 / heartbeatBlockMs)
    return `An idle chain makes ${blocks} blocks a day, which every node stores. That it has stalled shows only when a block is due.`
  }
  if (name === 'preferredSite') {
    const side = preferredSite === undefined ? 'the larger side' : `site ${preferredSite}`
    return `If both sides of a split could continue, ${side} does. No master moves now.`
  }
  if (name === 'ownerKeyWaitMs') return 'An owner has this long to object to a later claim that its key is lost.'
  const isScore = name === 'audit.threshold' || name.startsWith('audit.weights.')
  return isScore ? 'The errors that are counted now are dropped, so the change itself orders no switch.' : null
}
