/** Explains to operators what a cluster waits for that has restarted, has lost its logs or is recovering, and what they can do (RG2, RG6, RC4). */
import type { Wait } from '../../../../formats/wait.ts'
import { electableStandbys, logIsShort } from '../eligibility/electable.ts'
import { type Claimant, ownRefusal, recoveryRefusal } from '../eligibility/recovery.ts'
import type { RegistryContext } from '../messages.ts'
import type { FoundedRegistry, Hearing } from '../types.ts'
import { CONFIRM_SIGNER, explainWait } from './explain-wait.ts'
import { reportedWait } from './presence.ts'

export interface ExplainContext extends RegistryContext {
  /** SG10: the network exists only for a validator, so no other cluster can vouch for a recovery. */
  readonly isValidator?: boolean
}

/** SG10: a recovery that has begun concerns only Baton's own chain, and ends by itself. The sign state says when the validator votes again. */
export function recoversUnseen({ policy }: FoundedRegistry, { isValidator }: ExplainContext): boolean {
  return isValidator === true && policy.recovery === 'automatic'
}

/** What a recovery lacks now, as a sentence. */
export function recoveryLine(
  registry: FoundedRegistry,
  hearing: Hearing,
  context: ExplainContext,
  claimant: Claimant | null = null,
): string {
  const missing = (context.isValidator ? ownRefusal : recoveryRefusal)(registry, hearing, context, claimant)
  if (missing !== null) return `Now ${missing.why}.`
  if (!context.isValidator) return 'The cluster may be recovered now.'
  const byOperator = `make sure that the lost hosts are off, and run this on a host that remains: ${CONFIRM_SIGNER}`
  return registry.policy.durability === 'required'
    ? `The recovery begins when all nodes but one are linked, and the chain of the validator goes on. Otherwise ${byOperator}`
    : `To begin the recovery, ${byOperator}`
}

/** Empty while the master has a complete log, or a connected standby can take over. */
export function lostLogLines(registry: FoundedRegistry, hearing: Hearing, context: ExplainContext): readonly string[] {
  const { cluster, master, nodes, policy } = registry
  // A master that reads the logs of other nodes may yet get back what its disk lacks.
  if (!logIsShort(hearing, master) || reportedWait(registry, hearing, master, context.now) !== null) return []
  const here = (node: string) => [...hearing.sessions].some(([open, { state }]) => open === node && state === 'open')
  const standbys = electableStandbys(registry, hearing, context.wallClock)
  if (standbys.some(here)) return []
  const lost = [...nodes.keys()].filter((node) => logIsShort(hearing, node))
  const now = recoveryLine(registry, hearing, context, { node: master, whole: false })
  const after = `${Math.round(policy.recoverAfterMs / 1_000)} s`
  return [
    `${cluster} has no master and does not vote: ${lost.join(', ')} lost the log, and no running node has a complete one.`,
    ...(standbys.length === 0
      ? []
      : [`Start ${standbys.join(', ')} if the disk is intact: a node with a complete log takes over at once.`]),
    context.isValidator
      ? now
      : `A node with an incomplete log takes over by itself when no node with a complete one was heard for ${after} and it has fetched the chain from ` +
        `the other clusters. ${now} If no node takes over, go on with what is here: baton recovery continue ${cluster}`,
  ]
}

/** What the master waits for, then what its standbys do. An ordinary node matters only while it holds the master up. */
export function waitLines(registry: FoundedRegistry, hearing: Hearing, context: ExplainContext): readonly string[] {
  const { cluster, master, syncSet } = registry
  const { now } = context
  const recorded = recoversUnseen(registry, context) ? null : recordedRecovery(registry)
  const ofMaster = reportedWait(registry, hearing, master, now) ?? recorded
  const others = [...registry.nodes.keys()].filter((node) => {
    return node !== master && (syncSet.includes(node) || ofMaster?.on.includes(node))
  })
  const waits = others.map((node) => [node, reportedWait(registry, hearing, node, now)] as const)
  return [[master, ofMaster] as const, ...waits].flatMap(([node, wait]) => {
    if (wait === null) return []
    const { what, ends } = explainWait(wait, node, cluster)
    return [what, ...ends]
  })
}

/** For a master that is silent. Which logs it has read is not known. */
function recordedRecovery({ master, recovery, policy }: FoundedRegistry): Wait | null {
  if (recovery === null) return null
  const { syncSet, short = [], needsAll } = recovery.lastClean
  const away = [...syncSet, ...short].filter((node) => node !== master)
  const ends = needsAll ? 'operator' : policy.recovery
  return { kind: 'recovery', on: away, away, arbiter: true, recovery: ends, hasNoLog: syncSet.length === 0 }
}
