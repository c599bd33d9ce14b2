/** The English texts of a report, and of the command. */
import { en as ofConsole } from '../../console/page/text/en.ts'
import type { Step } from '../format.ts'
import type { Deviation, Untested } from './findings.ts'

/** The fields of a step, as text. */
export interface StepWords {
  readonly cluster: string
  readonly nodes: string
  readonly span: string
}

const steps: Readonly<Record<Step['kind'], (words: StepWords) => string>> = {
  began: () => 'The drill begins. The hash of its plan is on the chain.',
  stopping: ({ nodes }) => `The stop command runs for ${nodes}.`,
  stopped: () => 'The stop command has ended.',
  moved: ({ cluster, nodes, span }) => `${nodes} has taken over as master of ${cluster}, seen after ${span}.`,
  holding: ({ span }) => `The standbys carry the load for ${span}.`,
  held: () => 'The time on the standbys is over.',
  returning: () => 'The return begins.',
  started: () => 'The start command has ended.',
  'start-failed': () => 'The start command has failed.',
  returned: ({ cluster, nodes, span }) => `${cluster} is back, with ${nodes} as master, seen after ${span}.`,
  whole: ({ nodes }) =>
    nodes === ''
      ? 'The network is whole: the masters are back, and each has its standby.'
      : `The network is whole: each master has its standby. These masters stay, because no standby is at the earlier site: ${nodes}.`,
  'not-whole': () => 'The network is NOT whole.',
  interrupted: () => 'The drill was interrupted.',
  killed: () => 'The process of the drill has ended early. Another process finishes the drill.',
  outage: ({ cluster, span }) => `The drill gives up: a probe of ${cluster} has waited more than ${span}.`,
  'probe-refused': ({ cluster }) => `The drill gives up: a probe of ${cluster} was refused.`,
  'stop-failed': () => 'The drill gives up: the stop command has failed.',
  'switch-failed': ({ cluster }) => `The drill gives up: ${cluster} does not vote with another master in time.`,
  fault: () => 'The drill gives up: the network has a fault that was not planned.',
  error: () => 'The drill gives up after an error on its own host.',
}

const deviations: Readonly<Record<Deviation, (names: string) => string>> = {
  lost: (names) => `Acknowledged probes of ${names} are not in the chain.`,
  'not-whole': () => 'The network was not whole when the drill ended.',
  'late-return': () => 'The return has taken longer than the objective.',
  'results-differ': (names) => `The result of ${names} differs from that of the other nodes.`,
  outage: (names) => `A client of ${names} has waited longer than the objective.`,
  unanswered: (names) => `The last probe of ${names} was not acknowledged.`,
  unproven: (names) => `No node has proven that the probes of ${names} are in the chain.`,
  'move-unproven': (names) => `No block proves that ${names} ran with another master.`,
  'not-back': (names) => `The last block of the drill proves that the master of ${names} was not back at its site.`,
  'no-crash': (names) => `The master of ${names} has handed over, so the stop command has caused no crash.`,
  'no-result': (names) => `There is no result hash of ${names}.`,
  'events-broken': (names) => `The hashes of the events of ${names} do not form a chain.`,
}

const untested: Readonly<Record<Untested, (names: string) => string>> = {
  crash: () => 'A crash. The masters have handed over as planned, and no host was stopped.',
  silence: (names) =>
    `A host that falls silent, which takes longer to notice. In ${names}, the master died on a host that still answered.`,
  'site-loss': () => 'The loss of a whole site.',
  'left-out': (names) => `The whole site: ${names} took no part, and stayed there.`,
  'still-running': (names) => `A longer absence of ${names}: running at the end of the time on the standbys.`,
  engine: (names) =>
    `Clients of the foreign chain of ${names}. Its votes were watched, but the probes went into Baton’s own chain.`,
  despite: (names) => `The redundancy of ${names}, which the operator has left out of the checks.`,
  'no-vote': (names) => `The votes of ${names}: an observer has none, so no block proves its masters.`,
  'return-unprobed': () => 'What a client saw after the process of the drill had ended, including the return.',
  'no-events': (names) => `The event log of ${names}, which is missing here or not complete.`,
  'not-asked': (names) => `The results of ${names}: no answer to the host of the drill.`,
  applications: () => 'The applications, load balancers and procedures of the members. Only the probes were measured.',
  'other-faults': () =>
    'A cut between sites, the loss of the control plane, a restore from a backup, a failed upgrade, and attacks.',
}

export const en = {
  language: 'en',
  name: 'English',
  file: 'report.html',
  console: ofConsole,
  comma: ', ',
  steps,
  deviations,
  untested,
  title: (network: string) => `Drill report: ${network}`,
  scenario: (isCrash: boolean, site: string | null, clusters: string) =>
    `${isCrash ? 'Crash' : 'Planned switchover'} of ${site === null ? clusters : `site ${site} (${clusters})`}`,
  verdicts: { passed: 'Passed', failed: 'Failed', interrupted: 'Interrupted' },
  allMet: 'All objectives were met.',
  noClaim: 'This report is evidence of one test. It is no certificate, and claims no compliance with any regulation.',
  theme: { name: 'Theme', system: 'System' },
  heads: {
    scope: 'Scope',
    objectives: 'Objectives',
    outage: 'What clients saw',
    probes: 'Acknowledged and lost transactions',
    masters: 'Masters, as blocks prove them',
    timeline: 'Timeline',
    results: 'Result hashes',
    untested: 'Not tested',
    signature: 'Signature',
    approval: 'Remedies and approval',
  },
  scope: {
    drill: 'Drill',
    time: 'Time (UTC)',
    operators: 'Operators',
    members: 'Network',
    size: (members: number, nodes: number, sites: string) => `members: ${members}, nodes: ${nodes}, sites: ${sites}`,
    stop: 'Stop command',
    start: 'Start command',
    stopped: 'Stopped nodes',
    program: 'Version of Baton',
  },
  objectives: {
    heads: ['Objective', 'Stated', 'Measured', 'Met'],
    outage: 'Longest wait of a client (recovery time)',
    switch: 'Longest switch, from its order or the end of the stop command',
    lost: 'Acknowledged transactions lost (recovery point)',
    hold: 'Time on the standbys',
    back: 'Time until the network is whole again',
    results: 'Different results among the nodes',
    atMost: (span: string) => `at most ${span}`,
    atLeast: (span: string) => `at least ${span}`,
    yes: 'yes',
    no: 'no',
    note: 'The objectives were stated before the drill: the first probes put their hash on the chain.',
  },
  outage: {
    heads: ['Client of', 'Longest wait: leaving', 'away', 'returning', 'Median wait'],
    plot: (cluster: string, longest: string) => `Wait of the probes of ${cluster}; the longest was ${longest}`,
    note: (switching: string, holding: string) =>
      `One client for each cluster wrote probes through the nodes of that cluster, one after the other. It paused ${switching} between two, and ${holding} in the shaded time on the standbys. An outage can be longer than the wait by one pause.`,
  },
  probes: {
    heads: ['Cluster', 'Acknowledged', 'While away', 'In the chain', 'Lost', 'Record'],
    note: 'The probes of a cluster are the versions of one record, and each names all before it by a hash. So the proof of that record shows that each has executed exactly once.',
  },
  masters: {
    heads: ['Cluster', 'When', 'Master', 'Epoch', 'Block', 'Probe'],
    before: 'before',
    away: 'during',
    after: 'after',
  },
  timeline: {
    heads: ['Time (UTC)', 'Source', 'What', 'Hash of the event'],
    drill: 'drill',
    note: 'Events have the clock of the control plane, and steps that of the operator’s host. Each hash covers all earlier events of its cluster: compare it with baton events --json.',
  },
  results: {
    heads: (height: number) => ['Node', 'Site', 'Role before', 'Version', `Result at height ${height}`],
    none: 'no answer',
  },
  signature: {
    admitted: (members: string) => `Signed with a key of ${members}, as the chain proves:`,
    stranger: 'Signed with a key that no member has admitted. Ask the operator whether it is theirs:',
    verify: 'This file has all probes and proofs in it. To check it without a node:',
    note: 'The members’ signatures prove the probes and the masters. The times, events and result hashes are what the signer has recorded. A print is not signed.',
  },
  approval: ['Remedies, with owner and date', 'Tested by, date', 'Approved by, date'],
}

export type Texts = typeof en
