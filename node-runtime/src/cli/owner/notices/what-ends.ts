/** What a permanent statement of an owner ends, as sentences for whoever is about to send it. */

import { unreachable } from '@baton/shared/base/assert'
import type { NodeId } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import type { Revocation } from '@baton/shared/formats/statements/types'
import type { Notice } from '@baton/shared/trust/notices'
import type { ListedNode, ListedNodes } from '../../../setup/identity/identity-client.ts'

/** @param listed the nodes of the cluster; null when the control plane was not asked */
export function whatEnds({ kind, payload }: Notice, listed: ListedNodes | null): readonly string[] {
  const { cluster } = payload
  switch (kind) {
    case 'revocation':
      return whatRevocationEnds(payload, listed)
    case 'memberKey': {
      const { node, from, to } = payload
      const present = listed?.nodes.find((each) => each.node === node && each.key === from)
      const role = present === undefined || listed === null ? [] : [roleThatEnds(present, listed.nodes)]
      return [...role, `the key ${from} of the arbiter node ${node} can never be used again: ${to} replaces it`]
    }
    case 'ownerRotation': {
      const { from, to, until } = payload
      const end = isoDate(until)
      return [
        `the owner key ${from} of ${cluster} ends at ${end}, with everything that it has signed: ${to} replaces it`,
      ]
    }
    case 'authorityKeys': {
      const retired = payload.retired.map(({ key }) => key)
      const ended = retired.length === 0 ? 'no key ends' : `${retired.join(', ')} can sign no new grants`
      return [`the owner of ${cluster} agrees that ${payload.keys.join(', ')} are the keys of the authority: ${ended}`]
    }
    case 'policy':
      return [
        `policy ${payload.sequence} of ${cluster} replaces all earlier ones, unchecked: \`baton policy send\` checks it against the running cluster`,
      ]
    default:
      return unreachable(kind)
  }
}

function whatRevocationEnds({ cluster, subject }: Revocation, listed: ListedNodes | null): readonly string[] {
  switch (subject.kind) {
    case 'node':
      return [
        ...(listed === null ? [] : [whatItIs(subject.node, subject.key, cluster, listed)]),
        `the key ${subject.key} can never be used again`,
      ]
    case 'token':
      return [
        `no other node can join ${cluster} with the join token ${subject.token}`,
        ...joinedWith(subject.token, listed),
      ]
    case 'operator':
      return [
        `the operator token ${subject.operator} of ${cluster} can never be used again: whoever uses it is refused at once`,
      ]
    default:
      return unreachable(subject)
  }
}

function whatItIs(node: NodeId, key: string, cluster: string, { nodes, neverStarted }: ListedNodes): string {
  const present = nodes.find((each) => each.key === key)
  if (present !== undefined) return roleThatEnds(present, nodes)
  const admitted = neverStarted.find((each) => each.key === key)
  if (admitted?.revoked === true) return `${node} is revoked already`
  if (admitted !== undefined) return `${node} was admitted to ${cluster} and has never started: it never can`
  const other = nodes.find((each) => each.node === node)
  if (other !== undefined) return `${node} has another key by now, ${other.key}, and continues with it`
  return `the control plane has never seen ${node} with this key`
}

function joinedWith(token: string, listed: ListedNodes | null): readonly string[] {
  const everyone = 'every node that has joined with it is revoked'
  if (listed === null) return [everyone]
  const { nodes, neverStarted } = listed
  const joined = nodes.filter(({ joinToken, revoked }) => joinToken === token && !revoked)
  const waiting = neverStarted.filter(({ joinToken, revoked }) => joinToken === token && !revoked)
  if (joined.length + waiting.length === 0) return ['no node that has joined with it is left']
  return [
    ...joined.map((node) => `${roleThatEnds(node, nodes)}; its key ${node.key} can never be used again`),
    ...waiting.map(({ node, key }) => `${node} has never started; its key ${key} can never be used again`),
  ]
}

/** What the end of this node means for its cluster. */
function roleThatEnds({ node, cluster, role, revoked, barred }: ListedNode, nodes: readonly ListedNode[]): string {
  if (revoked) return `${node} is revoked already`
  const ready = nodes.filter((each) => each.node !== node && isReadyStandby(each)).map((each) => each.node)
  switch (role) {
    case 'master':
      return ready.length > 0
        ? `${node} is master of ${cluster}: its standby ${ready.join(' or ')} takes over`
        : `${node} is master of ${cluster}, and no standby is ready: it stays master until another node can take over`
    case 'standby':
      if (barred && ready.length === 0)
        return `${node} is quarantined, but holds the log of ${cluster}: with durability "required", the cluster does not vote until another node holds it`
      return ready.length > 0
        ? `${node} is standby of ${cluster}, beside ${ready.join(', ')}`
        : `${node} is the only standby of ${cluster}: until another node replaces it, none can take over if the master dies`
    case 'ordinary':
      return `${node} is an ordinary node of ${cluster}: master and standby stay`
    default:
      return unreachable(role)
  }
}

function isReadyStandby({ role, session, barred, revoked }: ListedNode): boolean {
  return role === 'standby' && session === 'open' && !barred && !revoked
}
