import type { NodeId } from '@baton/shared/base/ids'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { expect, test } from 'vitest'
import { knownMasters } from '../../../node-runtime/src/daemon/status/node-service.ts'
import type { NodeConfig } from '../../../node-runtime/src/setup/config/types.ts'
import { C1, C1A, C1B, C2, C2A, GENESIS, OPAQUE_JWS } from '../../support/samples/fixed-network.ts'
import { founders } from '../../support/samples/member-lists.ts'

const credential = { grant: OPAQUE_JWS, certificate: OPAQUE_JWS }

test('[NW1, NW2] a node tells clients the masters that it knows, with proof, and every address that it has heard', () => {
  const config = {
    genesis: GENESIS,
    cluster: C1,
    node: C1A,
    advertise: { api: 'a:1' },
  } as unknown as NodeConfig
  const peers = new Map([
    [C1B, { cluster: C1 }],
    [C2A, { cluster: C2 }],
  ])
  const of = (cluster: string, node: string, epoch: number) =>
    ({ cluster, generation: 0, epoch, node, recovering: false, key: 'k', credential }) as unknown as Mastership
  const state = {
    peers: {
      links: new Map([[C1B, C1]]),
      heights: new Map([[C1B, 6]]),
      masterships: new Map([
        [C2, of(C2, C2A, 4)],
        [C1, of(C1, C1B, 3)],
      ]),
    },
    // The registry knows a node that has not greeted this process yet.
    election: { view: { members: [{ node: C1B, apiAddress: 'b:1' }] } },
    chain: { tip: { height: 7 }, members: founders(4) },
  } as unknown as NodeState
  const shown = { generation: 0, recovering: false, credential }
  const links = { isHeard: (peer: NodeId) => state.peers.links.has(peer) }
  expect(knownMasters(config, state, links, { apiAddresses: new Map(), ended: new Map() }, peers)).toEqual({
    network: GENESIS.network,
    masters: [
      { cluster: C1, epoch: 3, node: C1B, apiAddress: 'b:1', ...shown },
      { cluster: C2, epoch: 4, node: C2A, apiAddress: null, ...shown },
    ],
    nodes: [
      { cluster: C1, node: C1A, apiAddress: 'a:1', linked: true, height: 7 },
      { cluster: C1, node: C1B, apiAddress: 'b:1', linked: true, height: 6 },
    ],
    unseen: [{ cluster: C2, node: C2A }],
  })
  const apiAddresses = new Map([
    [C1B, 'moved:2'],
    [C2A, 'c:1'],
  ])
  const ended = new Map([
    [C1B, 'STORAGE_FULL' as const],
    [C2A, 'STORAGE_FULL' as const],
  ])
  const greeted = knownMasters(config, state, links, { apiAddresses, ended }, peers)
  expect(greeted.masters.map(({ apiAddress }) => apiAddress)).toEqual(['moved:2', 'c:1'])
  // A node that is linked again runs.
  expect(greeted.nodes.map(({ node, ended: code }) => [node, code])).toEqual([
    [C1A, undefined],
    [C1B, undefined],
    [C2A, 'STORAGE_FULL'],
  ])
  expect(greeted.unseen).toBeUndefined()
})
