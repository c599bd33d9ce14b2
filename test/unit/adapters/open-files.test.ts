import { LIMITS } from '@baton/shared/base/limits'
import { expect, test } from 'vitest'
import { entranceFiles, nodeFiles } from '../../../node-runtime/src/platform/sockets/open-files.ts'

const withPeers = (count: number) => ({ peers: Array.from({ length: count }, () => ({}) as never) })

test.each([
  [256, 11],
  [1_024, 11],
  [1_024, 250],
  [4_000, 1_000],
])(
  '[LM2] with %i files and %i peers, clients and strangers leave files for every link and the database',
  (limit, peers) => {
    const { clients, strangers, warning } = nodeFiles(withPeers(peers), limit)
    expect(limit - clients - strangers).toBeGreaterThanOrEqual(3 * peers + 96)
    expect(warning).toContain(`only ${limit} files, so it accepts ${clients} connections`)
  },
)

test('[LM2] a usual limit changes nothing, and one that is too low for the node itself is named as that', () => {
  for (const limit of [4_096, null]) {
    expect(nodeFiles(withPeers(100), limit)).toEqual({
      limit,
      clients: LIMITS.apiConnections,
      strangers: 1_024,
      warning: null,
    })
  }
  expect(nodeFiles(withPeers(100), 256).warning).toContain('too few for its database and its 100 peers')
  expect([entranceFiles(1_024).connections, entranceFiles(65_536).warning]).toEqual([309, null])
})
