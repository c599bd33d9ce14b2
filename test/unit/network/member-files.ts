/** Signed member files of the network `trade`, with one key for each name. */
import { generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import { type MemberPlan, signMemberFile } from '../../../node-runtime/src/operator/network/member-file.ts'

const pairs = new Map<string, KeyPair>()
export async function keyOf(name: string): Promise<KeyPair> {
  if (!pairs.has(name)) pairs.set(name, await generateKeyPair())
  return pairs.get(name)!
}

export interface Changes extends Partial<Omit<MemberPlan, 'nodes'>> {
  readonly owner?: string
  readonly first?: Partial<MemberPlan['nodes'][number]>
}

/** @param sites one letter for each node */
export async function member(
  cluster: string,
  sites: Iterable<string> = 'xy',
  { owner = cluster, first, ...changes }: Changes = {},
) {
  const nodes = []
  for (const [at, site] of [...sites].entries()) {
    const node = `${cluster}-n${at + 1}`
    const key = (await keyOf(node)).publicKey
    nodes.push({ node, site, address: `${node}.example.org:7100`, priority: 50, key, ...(at === 0 ? first : {}) })
  }
  return signMemberFile(
    { network: 'trade', cluster, arbiter: 'edge', nodes, ...changes },
    await keyOf(owner),
    Date.now(),
  )
}
