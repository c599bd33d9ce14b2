import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId, Credential, Epoch, Generation, NetworkId } from '@baton/shared/base/ids'
import { PEER_PROTOCOL } from '@baton/shared/formats/peer-messages'
import type { Grant, NodeCertificate } from '@baton/shared/formats/statements/types'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { Credentials } from '../../../node-runtime/src/daemon/chain/verification/credentials.ts'
import {
  AUTHORITY,
  C1A,
  C1B,
  C2A,
  GENESIS,
  NODE,
  OUTSIDER,
  OWNER_C1,
  OWNER_C2,
  PAYLOADS,
} from '../../support/samples/fixed-network.ts'
import { forge, SMALL_ORDER_KEY } from '../../support/spoiling/forge.ts'
import { testInbox } from './test-inbox.ts'

const HIGH = { generation: 7 as Generation, epoch: 900 as Epoch }
const grantOf = (change: Partial<Grant> = {}, by: KeyPair = AUTHORITY) =>
  signStatement('grant', { ...PAYLOADS.grant, ...HIGH, ...change }, by.privateKey)
const certificateOf = (change: Partial<NodeCertificate> = {}, by: KeyPair = OWNER_C1) =>
  signStatement('certificate', { ...PAYLOADS.certificate, ...change }, by.privateKey)

async function credential(grant = grantOf(), certificate = certificateOf()): Promise<Credential> {
  return { grant: await grant, certificate: await certificate }
}

/** The inputs and refusal codes of a node when a peer sends these credentials in a greeting and on their own. */
async function brought(credentials: readonly Credential[]) {
  const { send, inputs: heard, codes } = testInbox()
  const told = { genesis: 'aa'.repeat(32) as never, protocol: PEER_PROTOCOL, apiAddress: '', program: '' }
  send(C2A, { t: 'hello', ...told, credentials })
  send(C2A, { t: 'inform', credentials })
  await expect.poll(() => codes().length + heard.length).toBe(2)
  return { heard, refused: codes() }
}

test('[NW1] a valid one is passed on to the node', async () => {
  const { heard, refused } = await brought([await credential()])
  expect(refused).toEqual([])
  expect(heard[0]).toMatchObject({ kind: 'granted', from: C2A, grants: [{ mastership: { ...HIGH, node: C1A } }] })
})

test.each<[string, string, () => Promise<Credential>]>([
  ['signed under an unknown key', 'STATEMENT_INVALID', () => credential(grantOf({}, OUTSIDER))],
  ['signed by the owner of the cluster', 'STATEMENT_INVALID', () => credential(grantOf({}, OWNER_C1))],
  ['signed by its own node', 'STATEMENT_INVALID', () => credential(grantOf({}, NODE))],
  ['of another network', 'STATEMENT_INVALID', () => credential(grantOf({ network: 'other' as NetworkId }))],
  [
    'of a cluster that is not in genesis',
    'STATEMENT_INVALID',
    () => credential(grantOf({ cluster: 'c9' as ClusterId })),
  ],
  ['that is a certificate', 'STATEMENT_INVALID', () => credential(certificateOf())],
  [
    'of a node certified by the owner of another cluster',
    'CERTIFICATE_INVALID',
    () => credential(grantOf(), certificateOf({}, OWNER_C2)),
  ],
  ['beside the certificate of another node', 'CERTIFICATE_INVALID', () => credential(grantOf({ node: C1B }))],
  [
    'of a node with a key of small order',
    'CERTIFICATE_INVALID',
    () => credential(grantOf(), forge('certificate', { ...PAYLOADS.certificate, key: SMALL_ORDER_KEY }, OWNER_C1)),
  ],
])(
  '[NW1, ID1, ID6] a grant of a high token %s is refused with a code, and the node gets no grant from the same message',
  async (_, code, make) => {
    const sound = await credential()
    const { heard, refused } = await brought([sound, await make()])
    expect({ heard, refused }).toEqual({ heard: [], refused: [code, code] })
  },
)

test('[NW1] messages behind a grant wait until the machine has it, so that the first vote of a new master counts', async () => {
  const heard: string[] = []
  const stepped = Promise.withResolvers<void>()
  const { send } = testInbox({
    enqueue({ kind }, taken) {
      heard.push(kind)
      void stepped.promise.then(taken)
    },
  })
  send(C1A, { t: 'inform', credentials: [await credential()] })
  send(C1A, { t: 'wantHeight', height: 1, round: 0, has: [], relay: false })
  await expect.poll(() => heard).toEqual(['granted'])
  stepped.resolve()
  await expect.poll(() => heard).toEqual(['granted', 'peer'])
})

test('[NW2] a grant that many peers send at once is verified once', async () => {
  const credentials = new Credentials(GENESIS)
  const sent = await credential()
  const [first, second] = await Promise.all([credentials.verify(sent), credentials.verify({ ...sent })])
  expect(first.ok).toBe(true)
  expect(second).toBe(first)
})
