import type { Height, Jws, NodeId, Round } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { GrantVote } from '@baton/shared/formats/statements/types'
import { voteSignBytes } from '@baton/shared/formats/votes/codec'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { nodeSigner } from '../../../node-runtime/src/daemon/chain/verifier/signer.ts'
import { voteVerifier } from '../../../node-runtime/src/trial/local-network/checker/holders.ts'
import { C1C, C1D, C1E, OF_FIVE, signedBy } from '../../support/samples/arbiter-nodes.ts'
import {
  AUTHORITY,
  C1,
  C1A,
  C1B,
  HASH_A,
  NETWORK,
  NODE,
  OWNER_C1,
  PAYLOADS,
} from '../../support/samples/fixed-network.ts'

const GENESIS = OF_FIVE as unknown as Genesis
const { grantVote, certificate, grant } = PAYLOADS
const { generation, epoch } = grantVote

/** A vote of the node that the grant names. */
async function voteOfMaster() {
  const said = { cluster: C1, generation, epoch, height: 9 as Height, round: 0 as Round, type: 'precommit' as const }
  const signature = nodeSigner(NODE).sign(
    voteSignBytes({ network: NETWORK, boundTo: null }, { ...said, block: HASH_A }),
  )
  return { ...said, block: HASH_A, signature: Buffer.from(signature).toString('base64url'), from: C1B }
}

async function judged(text: Jws): Promise<boolean | null> {
  const master = { ...certificate, node: grantVote.node, key: NODE.publicKey }
  const credential = { grant: text, certificate: await signStatement('certificate', master, OWNER_C1.privateKey) }
  return voteVerifier(GENESIS, [credential])((await voteOfMaster()) as never)
}

const byMembers = (nodes: readonly NodeId[], change: Partial<GrantVote> = {}) => signedBy(nodes, change)

test('[MJ1] the checker accepts a grant signed by a majority of the arbiter nodes, with its own verification', async () => {
  expect(await judged(await byMembers([C1A, C1C, C1E]))).toBe(true)
})

test("[MJ1] two of five signatures, a repeated signature, or only the authority's are not enough", async () => {
  expect(await judged(await byMembers([C1A, C1C]))).toBeNull()
  const three = await byMembers([C1A, C1C, C1D])
  const end = three.lastIndexOf('.')
  const [first] = JSON.parse(Buffer.from(three.slice(end + 1), 'base64url').toString()) as unknown[]
  const repeated = Buffer.from(JSON.stringify([first, first, first])).toString('base64url')
  expect(await judged(`${three.slice(0, end)}.${repeated}` as Jws)).toBeNull()
  const alone = await signStatement('grant', { ...grant, node: grantVote.node }, AUTHORITY.privateKey)
  expect(await judged(alone)).toBeNull()
})
