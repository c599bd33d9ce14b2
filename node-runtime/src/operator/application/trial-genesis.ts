/** A genesis with which a module can be created before its network exists. */

import { fromHex, toBase64Url, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Hash, NetworkId, NodeId, PublicKey } from '@baton/shared/base/ids'
import { KNOWN_RULES } from '@baton/shared/core/chain/execution/rules-votes'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { POLICY_DEFAULTS, TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { exportOf, sealedApplication } from '../../daemon/chain/application/load.ts'
import { readModuleFile } from '../../daemon/chain/application/module-file.ts'

/** The same name gives the same key. Nobody has its private key. */
export function keyNamed(name: string): PublicKey {
  return toBase64Url(fromHex(sha256(toUtf8(`key of ${name}`)))!) as PublicKey
}

/** The owner key of a member is `keyNamed` after it. */
export function trialGenesis(
  members: readonly string[] = ['c1', 'c2', 'c3', 'c4'],
  settings?: Genesis['settings'],
): Genesis {
  return {
    format: 'baton-genesis/1',
    network: 'test' as NetworkId,
    createdAt: '2026-01-01T00:00:00Z',
    authorityKeys: [keyNamed('the authority')],
    application: 'test',
    rules: KNOWN_RULES,
    ...(settings === undefined ? {} : { settings }),
    heartbeatBlockMs: 10_000,
    clusters: members.map((cluster) => ({
      cluster: cluster as ClusterId,
      ownerKeys: [keyNamed(cluster)],
      founder: `${cluster}-n1` as NodeId,
      policy: {
        ...TIMING_PRESETS.lan,
        ...POLICY_DEFAULTS,
        startupGraceMs: 2_000,
        durability: 'preferred',
        syncReplicas: 0,
      },
    })),
  }
}

/** What genesis says of the module with which a network begins. @throws BatonError APPLICATION_INVALID */
export async function applicationIn(file: string): Promise<{ readonly name: string; readonly module: Hash }> {
  const module = readModuleFile(file)
  const { name } = await sealedApplication(await exportOf(module), file, trialGenesis())
  return { name, module: module.hash }
}
