/** The cases in which something fails. */

import { installFaultyApplication } from '../../local-network/wrong-application.ts'
import {
  freezeMaster,
  killMaster,
  killMasterAndStandby,
  loseEdgeAndMaster,
  loseSite,
  silenceSite,
  splitSites,
  spoilMaster,
} from '../faults.ts'
import { loseRelay } from '../lose-relay.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

/** Its master is at site Y. After its case it is at X, so that `site-lost` then takes three of four masters. */
const FIRST_TO_FAIL = 'c3'

export const masterKilled: DemoCase = {
  name: 'master-killed',
  summary: 'kill -9 of one master under load; it restarts, rejoins and catches up',
  response: 'promoted the standby',
  kind: 'default',
  when: 'load',
  onlyStandbyOf: FIRST_TO_FAIL,
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return killMaster(network, FIRST_TO_FAIL, tell)
  },
}

export const masterFrozen: DemoCase = {
  name: 'master-frozen',
  summary: 'SIGSTOP of one master under load; when it wakes up, it is fenced',
  response: 'promoted the standby',
  kind: 'named',
  when: 'load',
  async run({ network, load, tell }) {
    const cluster = 'c2'
    await network.whole()
    await underLoad(load)
    return freezeMaster(network, cluster, tell)
  },
}

export const masterAndStandbyKilled: DemoCase = {
  name: 'master-and-standby-killed',
  summary: 'kill -9 of master and standby of one cluster at once under load; the third node recovers, and both rejoin',
  response: 'recovered on the third node',
  kind: 'default',
  when: 'load',
  notWithEngine: 'the validator would then wait for an operator',
  shares: 2,
  async run({ network, load, tell }) {
    const cluster = 'c1'
    await network.whole()
    await underLoad(load)
    return killMasterAndStandby(network, cluster, tell)
  },
}

const FAULTY = 'c4'

export const wrongResults: DemoCase = {
  name: 'wrong-results',
  summary: 'one master computes wrong results under load; the directory compares results and orders a switch',
  response: 'counted errors and switched',
  kind: 'default',
  when: 'load',
  prepare({ nodes }) {
    for (const node of nodes.filter(({ cluster }) => cluster === FAULTY)) installFaultyApplication(node)
  },
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return spoilMaster(network, FAULTY, tell)
  },
}

export const siteLost: DemoCase = {
  name: 'site-lost',
  summary: 'kill -9 of all nodes at site X under load; the site restarts',
  response: 'failed over to the other site',
  kind: 'default',
  when: 'load',
  async run({ network, load, tell }) {
    const site = 'x'
    await network.whole()
    await underLoad(load)
    return loseSite(network, site, tell)
  },
}

export const siteSilent: DemoCase = {
  name: 'site-silent',
  summary: 'SIGSTOP of all nodes at site X under load: no connection closes; the site wakes up',
  response: 'failed over to the other site',
  kind: 'default',
  when: 'load',
  shares: 2,
  async run({ network, load, tell }) {
    // In the default run, the cases before have brought two masters back here, so the chain stalls until they are replaced.
    const site = 'x'
    await network.whole()
    await underLoad(load)
    return silenceSite(network, site, tell)
  },
}

export const sitesSplit: DemoCase = {
  name: 'sites-split',
  summary: 'the sites lose each other under load; the control plane moves the masters to one side; the link returns',
  response: 'moved the masters to one side',
  kind: 'named',
  when: 'load',
  cutsSiteLink: true,
  shares: 4,
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return splitSites(network, tell)
  },
}

const BY_MAJORITY = 'c4'

export const edgeLost: DemoCase = {
  name: 'edge-lost',
  summary: 'kill -9 of the control plane, then of a master under load; its cluster elects a new master by itself',
  response: 'elected without control plane',
  kind: 'default',
  when: 'load',
  notWithEngine: 'clusters have two nodes then, and one of two is no majority',
  majorities: [BY_MAJORITY],
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return loseEdgeAndMaster(network, BY_MAJORITY, tell)
  },
}

export const relayLost: DemoCase = {
  name: 'relay-lost',
  summary: 'two members accept no inbound connection; kill -9 of one of their two relays under load; no master moves',
  response: 'moved the links to the other relay',
  kind: 'named',
  when: 'load',
  relayed: { dialOnly: ['c3', 'c4'], relays: 2 },
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return loseRelay(network, tell)
  },
}
