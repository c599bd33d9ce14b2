/** Invariants of tokens, grants and the recovery mark from one step to the next. */
import { compareTokens, sameToken } from '../../../../base/ids.ts'
import { type Created, type FoundedRegistry, type Recovery, type StoredGrant, tokenOf } from '../types.ts'

type Grants = readonly StoredGrant[]

/** RG8: a registry that is frozen or being restored decides nothing about the mastership. */
export function brokenFreeze(was: Created, is: Created, grants: Grants): readonly string[] {
  const broken: string[] = []
  if (is.frozen !== null && is.restore !== null) broken.push('RG8: the registry is frozen and being restored at once')
  if (is.generation < was.generation) broken.push('RG8: the generation fell')
  if (is.generation > was.generation && is.restore === null)
    broken.push('RG8: a new generation began without a restore')
  if (was.frozen !== null && is.frozen === null && is.generation === was.generation) {
    broken.push('RG8: a freeze ended without a new generation')
  }
  if (was.frozen === null && was.restore === null) return broken
  if (grants.length > 0) broken.push('RG8: a grant while the registry is frozen or being restored')
  if (was.status === 'founded' && is.status === 'founded' && !restored(was, is) && was.syncSet !== is.syncSet) {
    broken.push('RG8: the sync set changed while the registry is frozen or being restored')
  }
  return broken
}

export function brokenSuccession(was: FoundedRegistry, is: FoundedRegistry, grants: Grants): readonly string[] {
  return [...brokenTokens(was, is, grants), ...brokenGrants(was, is, grants), ...brokenRecovery(was, is, grants)]
}

/** Whether the step ended a restore. */
export function restored(was: Created, is: Created): boolean {
  return was.restore !== null && is.restore === null && is.frozen === null
}

function brokenTokens(was: FoundedRegistry, is: FoundedRegistry, grants: Grants): readonly string[] {
  const broken: string[] = []
  const order = compareTokens(tokenOf(is), tokenOf(was))
  if (order < 0) broken.push('RG8: the token fell')
  if (restored(was, is) || is.generation > was.generation) return broken
  if (order === 0 && is.master !== was.master) broken.push('RG1: one token has two masters')
  if (order === 0 && grants.length > 0) broken.push('RG8: a token was granted twice')
  if (order === 0 && is.lastGrant !== was.lastGrant) broken.push('RG8: another grant under the same token')
  if (order !== 0 && is.epoch !== was.epoch + 1) broken.push('RG1: a change of master did not raise the epoch by one')
  if (order !== 0 && grants.length !== 1) broken.push('RG2: the token rose without exactly one grant')
  return broken
}

function brokenGrants(was: FoundedRegistry, is: FoundedRegistry, grants: Grants): readonly string[] {
  const broken: string[] = []
  for (const grant of grants) {
    if (was.nodes.get(grant.node)?.revoked === true) broken.push('ID8: a grant to a revoked key')
    if (was.syncSet.includes(grant.node)) continue
    if (!grant.recovering) broken.push('RG2: a clean grant to a node outside the sync set')
    if (is.syncSet.length !== 1) broken.push('RG6: a recovering master is not alone in the sync set')
  }
  return broken
}

function brokenRecovery(was: FoundedRegistry, is: FoundedRegistry, grants: Grants): readonly string[] {
  const broken: string[] = []
  if (grants.some((grant) => grant.recovering !== (is.recovery !== null))) {
    broken.push('RG6: a grant does not say whether its cluster is recovering')
  }
  if (was.recovery !== null && grants.length > 0 && !isPartOf(is.recovery, was.recovery)) {
    broken.push('RG6: a grant ended the recovery, or changed its mark other than by removing nodes')
  }
  if (was.recovery === null && is.recovery !== null && !restored(was, is)) {
    if (grants.length === 0) broken.push('RG6: recovery began without a grant')
    if (!isPartOf(is.recovery, { lastClean: { token: was.lastGrant, syncSet: was.syncSet } })) {
      broken.push('RG6: the recovery mark does not name the previous epoch and its sync set')
    }
  }
  return broken
}

/** Whether `mark` names the same epoch and no additional nodes. Nodes whose logs turn out to be incomplete are removed from the mark. */
function isPartOf(mark: Recovery | null, whole: Recovery): boolean {
  if (mark === null || !sameToken(mark.lastClean.token, whole.lastClean.token)) return false
  return mark.lastClean.syncSet.every((node) => whole.lastClean.syncSet.includes(node))
}
