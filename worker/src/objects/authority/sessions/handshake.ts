/** ID5: verifies a node's answer to its challenge. The node signs it with the key in its certificate. */

import type { NodeId, UnixMs } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { ToAuthority } from '@baton/shared/core/mastership/registry/node-requests'
import type { RegisteredNode } from '@baton/shared/core/mastership/registry/types'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import type { CertificateChain } from '@baton/shared/trust/certificate-chain'
import { verifyRecord } from '@baton/shared/trust/registry-memory'
import { verifyStatement } from '@baton/shared/trust/statements'
import { CONTROL_PROTOCOL } from '@baton/shared/wire/control'
import { agreedVersion, disagreement } from '@baton/shared/wire/versions'
import { type AdmissionParts, acceptCertificate } from './admission.ts'

type Hello = Extract<ToAuthority, { t: 'hello' }>

export interface Greeted {
  readonly registered: RegisteredNode
  readonly chain: CertificateChain
  /** The agreed version of the control protocol. */
  readonly protocol: number
  /** ID9. */
  readonly instance: ProcessInstance
  readonly hasGrant: boolean
  readonly firstNodes: readonly NodeId[] | undefined
  /** ID3: the authority has signed that it admitted this node. */
  readonly wasAdmitted: boolean
}

/** Returns the node that has answered `challenge`. */
export async function acceptHello(
  admission: AdmissionParts,
  hello: Hello,
  challenge: { readonly challenge: string; readonly expiresAt: UnixMs },
  now: UnixMs,
): Promise<Result<Greeted>> {
  const { genesis, cluster } = admission
  if (now >= challenge.expiresAt) return failure('CHALLENGE_INVALID', 'the challenge has expired')
  const certificate = await acceptCertificate(admission, hello.certificate, now)
  if (!certificate.ok) return certificate
  const { node, key, site, expiresAt } = certificate.value.certificate
  const proof = await verifyStatement('session', hello.proof, [key])
  if (!proof.ok) return failure('CHALLENGE_INVALID', `the proof is not signed by the node key: ${proof.why}`)
  const said = proof.payload
  if (said.network !== genesis.network || said.cluster !== cluster || said.node !== node) {
    return failure('CHALLENGE_INVALID', 'the proof names another node than the certificate')
  }
  if (said.challenge !== challenge.challenge) {
    return failure('CHALLENGE_INVALID', 'the proof answers another challenge')
  }
  const protocol = agreedVersion(said.protocol, CONTROL_PROTOCOL)
  if (protocol === null) {
    const ours = { who: 'the authority', ...CONTROL_PROTOCOL }
    return failure('PROTOCOL_VERSION', disagreement('control', ours, { who: `the node ${node}`, ...said.protocol }))
  }
  const { instance, hasGrant } = said
  if (instance === undefined || hasGrant === undefined)
    return failure('CHALLENGE_INVALID', 'the proof does not identify its process')
  const { peerAddress, apiAddress, priority, noFailover } = said
  const certified = { node, key, site, expiresAt, certificate: hello.certificate }
  const record = certificate.value.token === null ? undefined : await verifyRecord(genesis, cluster, hello.record)
  return success({
    registered: { ...certified, peerAddress, apiAddress, priority, noFailover },
    chain: certificate.value,
    protocol,
    instance,
    hasGrant,
    firstNodes: said.firstNodes,
    wasAdmitted: record?.nodes.some((one) => one.node === node && one.key === key) === true,
  })
}
