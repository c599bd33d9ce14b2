/** SH6: nodes make shares from the shards of Horcrux. */
import { existsSync } from 'node:fs'
import type { NodeId } from '@baton/shared/base/ids'
import type { ShardMessage } from '@baton/shared/formats/share-messages'
import { expect, test } from 'vitest'
import { standInKey, validatorKeyOf } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { readShard } from '../../../node-runtime/src/daemon/engines/shares/horcrux-shard.ts'
import { ShardExchange } from '../../../node-runtime/src/daemon/engines/shares/shard-exchange.ts'
import { openShare, storeSecret } from '../../../node-runtime/src/daemon/engines/shares/share-folder.ts'
import { shardPath, sharePaths } from '../../../node-runtime/src/daemon/engines/shares/share-paths.ts'
import { horcruxShards } from '../../support/engines/horcrux.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const KEY = standInKey()
const TEXT = Buffer.from('a vote')

function cluster(shards: readonly string[], change = (_from: NodeId, _to: NodeId, message: ShardMessage) => message) {
  const names = shards.map((_, at) => `n${at + 1}` as NodeId)
  const hostOf = (self: NodeId, shard: string) => {
    const dataFolder = temporaryFolder()
    storeSecret(dataFolder, shardPath(dataFolder), shard, null)
    const stored = () => sharePaths(dataFolder).map((path) => openShare(path, self, null))[0]
    const send = (to: NodeId, message: ShardMessage): void =>
      hosts[names.indexOf(to)]!.exchange.onMessage(self, change(self, to, message))
    const others = names.filter((name) => name !== self)
    return {
      self,
      dataFolder,
      stored,
      exchange: new ShardExchange({ self, others, dataFolder, passphraseFile: null, newestShare: stored, send }),
    }
  }
  const hosts = names.map((name, at) => hostOf(name, shards[at]!))
  const run = () => {
    for (let second = 0; second < 4; second++) for (const { exchange } of hosts) exchange.advance()
    return hosts.map(({ exchange }) => exchange.problem)
  }
  return { hosts, hostOf, run }
}

test.each([
  [2, 3],
  [3, 5],
])('[SH6] %i of %i shards, on the nodes in any order, sign for the validator', (threshold, count) => {
  const { hosts, run } = cluster(horcruxShards(KEY, threshold, count).toReversed())
  expect(run()).toEqual(hosts.map(() => null))
  expect(hosts.filter(({ dataFolder }) => existsSync(shardPath(dataFolder)))).toEqual([])
  const some = hosts
    .slice(-threshold)
    .map(({ self, stored }) => ({ self, share: stored()!.share, nonce: stored()!.share.nonce() }))
  const signers = Object.fromEntries(some.map(({ self, nonce }) => [self, nonce.commitment]))
  const parts = Object.fromEntries(some.map(({ self, nonce }) => [self, nonce.sign(signers, TEXT)!]))
  const { signature } = some[0]!.share.combine(signers, TEXT, parts) as { signature: string }
  expect(validatorKeyOf(KEY, 'the key').verify(TEXT, Buffer.from(signature, 'hex'))).toBe(true)
})

test('[SH6] a new host with the shard of a lost one gets a share of the same split, and one with another shard says so', () => {
  const shards = horcruxShards(KEY, 2, 3)
  const { hosts, hostOf, run } = cluster(shards)
  run()
  hosts[1] = hostOf(hosts[1]!.self, shards[2]!)
  expect(run()[1]).toMatch(/n. has shard 3, n. has shard 3/)
  hosts[1] = hostOf(hosts[1]!.self, shards[1]!)
  run()
  expect(hosts[1].stored()!.share.split).toBe(hosts[0]!.stored()!.share.split)
})

test('[SH6] shards that do not belong together make no share, and each node says why', () => {
  const [own, other] = [horcruxShards(KEY, 2, 3), horcruxShards(KEY, 2, 3)]
  const problemsOf = (shards: readonly string[]) => [
    ...new Set(
      cluster(shards)
        .run()
        .map((why) => why!.replace(/^.*?: /, '')),
    ),
  ]
  expect(problemsOf([own[0]!, own[1]!, own[1]!])).toContainEqual(expect.stringContaining('n3 has shard 2'))
  for (const shards of [[own[0]!, own[1]!, other[2]!], horcruxShards(KEY, 3, 3), horcruxShards(KEY, 2, 5)])
    expect(problemsOf(shards)).toEqual([expect.stringContaining('not of one key')])
  expect(() => readShard(own[0]!.replace('"id":1', '"id":0'), 'file')).toThrow('file is no shard of Horcrux 3')
})

test('[SH6] a node that gives the others two voucher keys keeps them from making shares', () => {
  const lie = (from: NodeId, to: NodeId, message: ShardMessage) =>
    from === 'n1' && to === 'n2' ? { ...message, voucherKey: 'a'.repeat(64) } : message
  const { hosts, run } = cluster(horcruxShards(KEY, 2, 3), lie)
  expect(run()).toEqual(hosts.map(() => expect.stringContaining('must confirm')))
})
