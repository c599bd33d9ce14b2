import { compareTokens, formatToken, type NodeId, sameToken } from '../../../base/ids.ts'
import { reject } from '../../../base/step.ts'
import type { RegistryView } from '../../../formats/registry-view.ts'
import type { RecordedReshape } from '../../../formats/statements/recorded-sync-set.ts'
import type { Mastership, Reshape } from '../../../formats/statements/types.ts'
import { type CurrentStep, setLog } from '../current-step.ts'
import type { NodeState } from '../state.ts'
import { runGuard } from './run-guard.ts'

/**
 * Keeps a reshape that the registry has recorded, before its sync set counts. A master that goes on without a node must be able to prove
 * that it was allowed to, whatever happens to the registry.
 */
export function keepReshape(step: CurrentStep, recorded: RecordedReshape | undefined): void {
  if (recorded === undefined) return
  const known = step.state.log.reshape
  if (known !== null && order(known.reshape, recorded.reshape) >= 0) return
  setLog(step, { reshape: recorded })
  step.write.push({ kind: 'reshape', reshape: recorded })
}

/**
 * ID4: why a clean grant to this node contradicts what its predecessor signed; null if it does not. An honest arbiter never grants this
 * way: it grants a claim against the version that the claim names, and this node has the statement of that version by then.
 *
 * Two cases cannot be checked here: a sync set that the arbiter itself has signed in a grant to another node, and one that a restore has
 * made (RG8).
 */
export function doubtOf(
  { config, election, log: { required, reshape } }: NodeState,
  granted: Mastership,
): string | null {
  const { node } = config.election
  const { own, grant } = election
  if (granted.node !== node || granted.recovering || own === null) return null
  if (granted.generation !== own.token.generation || compareTokens(granted, own.token) <= 0) return null
  // This node has led under that token, or may resume as its master (RG2).
  if (required !== null && sameToken(required.token, own.token)) return null
  // A grant to this node under which it never led proves nothing: it may be the first part of the fraud.
  const stated = reshape !== null && (own.node === node || sameToken(reshape.reshape, own.token))
  const told = grant !== null && sameToken(grant.mastership, own.token) ? grant.syncSet : null
  const syncSet = stated ? reshape.reshape.syncSet : told
  if (syncSet === null || syncSet.includes(node)) return null
  return `the sync set of ${own.node} at ${formatToken(own.token)} was ${syncSet.join(', ')}`
}

/** ID4: whether the highest grant is a clean one to this node, and has stopped it. After a restart, the statement on its disk would stop it again. */
export function doubtsOwnGrant({ config, election, peers, log: { required, reshape } }: NodeState): boolean {
  const { node, cluster } = config.election
  const granted = peers.masterships.get(cluster)
  if (granted?.node !== node || granted.recovering) return false
  if (required !== null && sameToken(required.token, granted)) return false
  return election.role.kind === 'frozen' || reshape?.reshape.syncSet.includes(node) === false
}

/**
 * ID4: a grant to this node has raised no doubt, so an older statement without this node is out of date: the node was added later, or
 * has recovered the cluster. If the node stops before it leads, that statement must not count against its next grant.
 */
export function dropOutdatedReshape(step: CurrentStep, granted: Mastership): void {
  const { config, election, log } = step.state
  if (
    granted.node !== config.election.node ||
    log.reshape === null ||
    log.reshape.reshape.syncSet.includes(granted.node)
  )
    return
  if (election.role.kind === 'frozen' || (election.own !== null && compareTokens(granted, election.own.token) <= 0))
    return
  setLog(step, { reshape: null })
  step.write.push({ kind: 'reshape', reshape: null })
}

/** RG4: tells the guard the sync set of a view. */
export function followSyncSet(step: CurrentStep, view: RegistryView): void {
  // RG8: a frozen registry may have lost its latest changes, such as an addition that this master waits for. It reuses their version
  // numbers, so a higher version proves nothing.
  if (view.frozen === null) takeSyncSet(step, view)
}

type Recorded = Pick<RegistryView, 'generation' | 'epoch' | 'version' | 'syncSet'>

/** From a view, or from a statement that a peer has passed on. */
export function takeSyncSet(step: CurrentStep, view: Recorded): void {
  const { generation, epoch, version, syncSet } = view
  if (mayRemove(step.state, view)) {
    runGuard(step, { kind: 'registry', token: { generation, epoch }, version, syncSet })
    return
  }
  step.events.push({ kind: 'sync-set-unproven', version, syncSet })
  reject(step, { code: 'STATEMENT_INVALID', why: 'the registry shows a removal that this master has not signed' })
}

/**
 * ID4, RG4: whether the registry may remove a node from this master's sync set. The arbiter may be in a thief's hands, so a removal needs this
 * master's own reshape. That must name the version that the master has now, or a later one. Otherwise the thief could repeat a removal from
 * before the node came back, and then grant that node an epoch without the entries that this master has held alone.
 */
function mayRemove({ guard, log: { reshape } }: NodeState, view: Recorded): boolean {
  const { role } = guard
  if (role.kind !== 'leading' || !sameToken(view, guard.token)) return true
  // Such a view changes nothing.
  if (view.version <= role.required.version || role.required.everyNode) return true
  if (role.required.syncSet.every((node) => view.syncSet.includes(node))) return true
  if (reshape === null || reshape.reshape.version < role.required.version) return false
  return sameToken(reshape.reshape, view) && sameSet(reshape.reshape.syncSet, view.syncSet)
}

function sameSet(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((node) => b.includes(node))
}

function order(a: Reshape, b: Reshape): number {
  return compareTokens(a, b) || a.version - b.version
}
