/** `baton policy change`: the owner signs the next policy of its cluster (PO1). */

import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { UnixMs } from '@baton/shared/base/ids'
import { explainIssues } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import { clusterPolicySchema } from '@baton/shared/formats/genesis/cluster'
import { changedFields } from '@baton/shared/formats/genesis/cluster-policy'
import { type ClusterPolicy, type Genesis, TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { policyHash, policyOf, policyProblem } from '@baton/shared/trust/policy-changes'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { askNotices, noticesIn } from '../../setup/identity/known-notices.ts'
import { ownerSigner, signAsOwner } from '../../setup/identity/owner-signer.ts'
import { loadGenesis } from '../genesis-option.ts'
import { genesisOption } from '../next-step.ts'
import type { Options } from './commands.ts'
import { clusterIn, deliver, mayChange, placesIn } from './policy/deliver.ts'
import { type PolicySource, withSource } from './policy/source.ts'

/** The clocks that judge the notice may be behind this one. */
const CLOCK_MARGIN_MS = 86_400_000

/** @throws BatonError */
export async function policyChange(options: Options['policy']['change']): Promise<void> {
  const values = valuesOf(options)
  if (options.reason.length > LIMITS.operatorTextCharacters) {
    throw new BatonError('BAD_REQUEST', `--reason is longer than ${LIMITS.operatorTextCharacters} characters`)
  }
  const genesis = loadGenesis(options.genesis)
  const isOffline = options.out !== undefined && options.authorityUrl === undefined && options.url === undefined
  if (isOffline) await change(genesis, values, null, options)
  else await withSource(genesis, options, (source) => change(genesis, values, source, options))
}

async function change(
  genesis: Genesis,
  values: Partial<ClusterPolicy>,
  source: PolicySource | null,
  options: Options['policy']['change'],
): Promise<void> {
  const { reason, out, json, ownerChanges, freePlaces = false } = options
  const known = source === null ? await noticesIn(genesis, ownerChanges) : await askNotices(source, genesis)
  const listed = clusterIn(known.trust, options.cluster)
  const { cluster } = listed
  const before = policyOf(known.trust, listed)
  const policy = checked(changed(before.policy, values), listed.policy)
  if (changedFields(before.policy, policy).length === 0 && !freePlaces) {
    if (source === null && ownerChanges === undefined) {
      throw new BatonError('BAD_REQUEST', `${cluster} has these values in genesis, so no change was written`, {
        why: 'without --owner-changes, an offline machine does not know the policy in force',
        remedy: 'if the policy was changed since, give the file of `baton owner changes` with --owner-changes',
      })
    }
    if (json === true) return printJson({ cluster, sequence: before.sequence, policy, changes: [] })
    return print(`${cluster} already has these values: nothing was changed`)
  }
  const issuedAt = Date.now() as UnixMs
  const place = { sequence: before.sequence + 1, previous: policyHash(before) }
  const frees = freePlaces && { frees: (issuedAt - CLOCK_MARGIN_MS) as UnixMs }
  const next = { network: genesis.network, cluster, ...place, ...frees, policy, reason, issuedAt }
  if (freePlaces && placesIn(known).freedBy({ kind: 'policy', payload: next }).length === 0) {
    throw new BatonError('BAD_REQUEST', `${cluster} has no notice whose place can be freed`, {
      why: 'a policy with --free-places keeps its own place for good',
      remedy:
        'leave --free-places out. On an offline machine, give the file of `baton owner changes` with --owner-changes',
    })
  }
  if (!(await mayChange(known, next, source, options))) return
  const statement = await signAsOwner(genesis, 'policy', next, await ownerSigner(options), ownerChanges)
  if (out !== undefined) writeNewFile(resolve(out), `${statement}\n`)
  if (source !== null) return deliver(genesis, source, { statement, change: next }, options)
  if (json === true) return printJson({ cluster, sequence: next.sequence, policy, file: resolve(out!) })
  print(
    `${resolve(out!)} written. Next, with an operator's context in BATON_CONTEXT: baton policy send ${shellWord(out!)} ${genesisOption(options)} --authority-url URL`,
  )
}

function valuesOf(options: Options['policy']['change']): Partial<ClusterPolicy> {
  const { preset, heartbeatMs, suspectAfterMs, masterTtlMs, durability, recovery, switchesPerHour, barsEnd } = options
  const { standbys: syncReplicas, recoverAfter: recoverAfterMs, settleTime: settleTimeMs } = options
  const timings = { heartbeatMs, suspectAfterMs, masterTtlMs }
  const others = { durability, syncReplicas, recoverAfterMs, recovery, settleTimeMs, switchesPerHour, barsEnd }
  const given = Object.entries({ ...timings, ...others }).filter(([, value]) => value !== undefined)
  if (given.length > 0 || preset !== undefined || options.freePlaces)
    return { ...(preset && TIMING_PRESETS[preset]), ...Object.fromEntries(given) }
  throw new BatonError('BAD_REQUEST', 'name what changes, such as --preset, --durability or --standbys', {
    remedy: 'see `baton policy change --help`',
  })
}

/** The grace of an arbiter that starts follows `masterTtlMs`, as in a new network. */
function changed(before: ClusterPolicy, values: Partial<ClusterPolicy>): ClusterPolicy {
  const after = { ...before, ...values }
  return after.masterTtlMs === before.masterTtlMs ? after : { ...after, startupGraceMs: 2 * after.masterTtlMs }
}

function checked(policy: ClusterPolicy, first: ClusterPolicy): ClusterPolicy {
  const parsed = clusterPolicySchema.safeParse(policy)
  const problem = parsed.success ? policyProblem(policy, first) : explainIssues(parsed.error)
  if (problem === null) return policy
  throw new BatonError('BAD_REQUEST', `the policy is not valid: ${problem}`, { remedy: 'nothing was changed' })
}
