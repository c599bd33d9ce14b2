import { loseRelay } from '../lose-relay.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

export const relayLost: DemoCase = {
  name: 'relay-lost',
  summary: 'two members accept no inbound connection; kill -9 of one of their two relays under load; no master moves',
  kind: 'named',
  when: 'load',
  relayed: { dialOnly: ['c3', 'c4'], relays: 2 },
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return loseRelay(network, tell)
  },
}
