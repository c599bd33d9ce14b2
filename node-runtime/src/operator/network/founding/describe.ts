/** All that a member agrees to, in plain words. */

import { faultsTolerated, quorum } from '@baton/shared/base/quorum'
import type { ClusterPolicy, Genesis } from '@baton/shared/formats/genesis/genesis'
import { describePlace } from '@baton/shared/insight/control-plane-site'
import { formatTable } from '../../../platform/text/table.ts'
import { type MemberFile, printable } from '../member-file.ts'
import type { Founding } from './founding.ts'
import { controlPlaneTrust, siteLosses } from './risks.ts'

const LOSS = {
  continues: 'the chain continues',
  pauses: 'the chain pauses, then continues without the site',
  stops: 'THE CHAIN STOPS until the site is back',
  unknown: 'unknown: the chain stops if the control plane runs there',
} as const

export function describeFounding({ genesis, authorityUrl, controlPlaneSite, members }: Founding): string {
  const needed = quorum(members.length)
  return [
    `Network ${genesis.network} has ${members.length} members with one vote each. A block needs ${needed} votes, so ${members.length - needed || 'none'} may fail or cheat.`,
    'Every member sees everything on the ledger.',
    ...members.flatMap((member) => ['', ...memberLines(member)]),
    '',
    `The control plane is at ${authorityUrl}, with the key ${genesis.authorityKeys.join(' or ')}.`,
    controlPlaneSite === undefined ? '  It is unknown where it runs.' : `  It runs ${describePlace(controlPlaneSite)}.`,
    ...trustLines(genesis).map((line) => `  ${line}`),
    '',
    ...termLines(genesis),
    '',
    'When a site is lost:',
    indented(
      siteLosses(members, controlPlaneSite).map(({ site, chain, lost }) => [
        site,
        `${LOSS[chain]}${lost.length === 0 ? '' : `; ${lost.join(', ')} cannot vote`}`,
      ]),
    ),
  ].join('\n')
}

function trustLines(genesis: Genesis): readonly string[] {
  const { dependent, ownArbiter, canBreakAgreement } = controlPlaneTrust(genesis)
  const tolerated = faultsTolerated(genesis.clusters.length)
  const count = `${dependent.length} of ${genesis.clusters.length} members depend on it, and agreement is guaranteed with at most ${tolerated} faulty`
  return [
    "Whoever runs it cannot admit a node or sign a block, but can order switches and block any member's failovers.",
    `Members that depend on it: ${dependent.join(', ') || 'none'}.`,
    ...(dependent.length === 0 ? [] : ['  It chooses their masters, and can make them contradict their votes.']),
    `Members with their own arbiter: ${ownArbiter.join(', ') || 'none'}.`,
    ...(ownArbiter.length === 0
      ? []
      : [
          '  It grants none of their masterships. It can falsely report them silent, which is one condition for a recovery.',
          '  It can reuse operator tokens that it has seen, and with one of the roles operator or owner make them contradict their votes.',
          '  So their operators must send these tokens only to their own arbiter nodes.',
        ]),
    ...(canBreakAgreement
      ? [`A DISHONEST CONTROL PLANE CAN BREAK AGREEMENT, for all members: ${count}.`]
      : dependent.length === 0
        ? []
        : [`A dishonest control plane uses up tolerated faults: ${count}.`]),
  ]
}

export function memberLines({ cluster, ownerKey, arbiter, policy, nodes }: MemberFile): readonly string[] {
  const chooser = arbiter === 'majority' ? 'A majority of its nodes' : 'The control plane'
  return [
    `Member ${cluster}, owner key ${ownerKey}`,
    indented(nodes.map(({ node, site, address, key }) => [node, `site ${site}`, address, key])),
    `  ${chooser} chooses its master; the first is ${nodes[0]!.node}.`,
    ...policyLines(policy).map((line) => `  ${line}`),
  ]
}

function policyLines({ suspectAfterMs, syncReplicas, durability, ...others }: ClusterPolicy): readonly string[] {
  const alone = durability === 'required' ? 'waits' : 'continues alone'
  return [
    `A master is suspected after ${suspectAfterMs} ms of silence. It keeps ${syncReplicas} standby(s), and without them it ${alone}.`,
    `Further: ${listed(others)}`,
  ]
}

function termLines({ application, module, rules, heartbeatBlockMs, preferredSite, settings, audit }: Genesis) {
  return [
    `The ledger runs the application "${printable(application)}" under version ${rules ?? 1} of the ledger rules.`,
    ...(module === undefined ? [] : [`  Its module has the SHA-256 ${module}: compare that with your copy.`]),
    `  Settings of the ledger: ${listed(settings)}`,
    `  Limits for errors of a master: ${listed(audit)}`,
    `  An idle chain makes a block every ${heartbeatBlockMs} ms.`,
    preferredSite === undefined
      ? '  When sites lose each other, no site is preferred.'
      : `  When sites lose each other, the chain continues at site ${preferredSite} if it can.`,
  ]
}

function listed(values: object = {}): string {
  const pairs = Object.entries(values).map(
    ([name, value]) => `${name} ${typeof value === 'object' ? JSON.stringify(value) : value}`,
  )
  return pairs.join(', ') || 'the defaults'
}

export function indented(rows: readonly (readonly string[])[]): string {
  return formatTable(rows).replace(/^/gm, '  ')
}
