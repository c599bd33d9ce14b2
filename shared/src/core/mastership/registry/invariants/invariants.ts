/** Invariants of every registry step. Checked in production and in unit, property and simulation tests. */

import { compareTokens } from '../../../../base/ids.ts'
import { isNewerPolicy } from '../../../../formats/genesis/cluster-policy.ts'
import type { RegistryStep } from '../messages.ts'
import { recordedPolicy } from '../policy.ts'
import { type Created, type FoundedRegistry, type RegistryState, tokenOf } from '../types.ts'
import { brokenActiveOrders, brokenOrders } from './order-invariants.ts'
import { brokenFreeze, brokenSuccession } from './succession-invariants.ts'

/** The broken invariants of one step, as `RULE: what is wrong`. Cheap, because it compares only the states before and after. */
export function brokenInvariants(before: RegistryState, step: RegistryStep): readonly string[] {
  const broken: string[] = []
  const was = before.registry
  const is = step.state.registry
  const grants = step.write.flatMap((write) => (write.kind === 'grant' ? [write.grant] : []))
  if (is.status !== 'absent') broken.push(...brokenRegistry(is))
  if (was.status !== 'absent' && is.status === 'absent') broken.push('RG8: a registry was lost')
  if (was.status === 'founded' && is.status === 'unfounded') broken.push('RG8: a granted token was lost')
  if (was.status !== 'absent' && is.status !== 'absent') {
    if (registryDiffers(was, is) && is.version <= was.version) broken.push('RG1: a change did not raise the version')
    if (!registryDiffers(was, is) && is.version !== was.version) broken.push('RG1: the version rose without a change')
    if (isNewerPolicy(recordedPolicy(was), recordedPolicy(is))) broken.push('PO1: an earlier policy came back')
    broken.push(...brokenFreeze(was, is, grants))
  }
  if (was.status === 'founded' && is.status === 'founded') {
    broken.push(...brokenSuccession(was, is, grants), ...brokenOrders(was, is, grants))
  }
  if (was.status !== 'founded' && grants.some((grant) => grant.epoch !== 1))
    broken.push('RG2: the first epoch is not 1')
  return broken
}

/** The broken invariants of a registry by itself; also used for registries received from other nodes. */
export function brokenRegistry(registry: Created): readonly string[] {
  return registry.status === 'founded' ? [...brokenState(registry), ...brokenActiveOrders(registry)] : []
}

function brokenState(registry: FoundedRegistry): readonly string[] {
  const broken: string[] = []
  const { master, syncSet, nodes, lastGrant, coming, recovery } = registry
  if (!syncSet.includes(master)) broken.push('RG4: the master is not in the sync set')
  if (new Set(syncSet).size !== syncSet.length) broken.push('RG4: the sync set names a node twice')
  if (syncSet.some((node) => !nodes.has(node))) broken.push('RG4: the sync set names a node that is not registered')
  if (lastGrant.node !== master) broken.push('RG2: the last grant is for another node than the recorded master')
  const order = compareTokens(lastGrant, tokenOf(registry))
  // After a restore the last grant is of an earlier generation.
  if (lastGrant.generation === registry.generation ? order !== 0 : order > 0 || lastGrant.epoch > registry.epoch) {
    broken.push('RG2: the last grant does not have the recorded token')
  }
  if (recovery === null && lastGrant.version === registry.version && lastGrant.recovering) {
    broken.push('RG6: a recovering grant did not mark the cluster as recovering')
  }
  if (coming !== null && syncSet.includes(coming)) broken.push('EL7: the coming standby is already in the sync set')
  return broken
}

/** Parts that may change without a new version: the version itself, and the log lengths that nodes have acknowledged. */
const NO_CHANGE: ReadonlySet<string> = new Set(['version', 'acknowledged'])

/** Compares parts by identity: a step replaces a part only when it changes it. */
function registryDiffers(was: Created, is: Created): boolean {
  if (was.status !== is.status) return true
  const parts = Object.keys(is) as (keyof Created)[]
  return parts.some((part) => !NO_CHANGE.has(part) && was[part] !== is[part])
}
