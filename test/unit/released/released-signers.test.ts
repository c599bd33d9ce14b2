/** What a validator stores from 0.5.0 on: shards of Horcrux, the files for an HSM, and the mark of the node that has stopped last. */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { assert, describe, expect, onTestFinished, test } from 'vitest'
import { isSignedBy, validatorOf } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { isCometbft } from '../../../node-runtime/src/daemon/engines/cometbft/kind.ts'
import { lastSigned } from '../../../node-runtime/src/daemon/engines/cometbft/last-signed.ts'
import { HsmKey } from '../../../node-runtime/src/daemon/engines/hsm/hsm-key.ts'
import { shardPath } from '../../../node-runtime/src/daemon/engines/shares/share-paths.ts'
import { unpackReleased, WITH_FAULTS } from '../../support/released/folders.ts'
import { shardHosts } from '../../support/released/shard-hosts.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

describe.each(WITH_FAULTS)('a validator of version $version', { timeout: 60_000 }, (release) => {
  const unpack = (node: string) => unpackReleased({ ...release, node }, temporaryFolder())
  const publicKey = Buffer.from(release.signers.publicKey, 'base64')

  test('[SH6] its shards of Horcrux become shares that sign with the share that it has made', () => {
    const hosts = shardHosts(['n1', 'n2', 'n3'].map((node) => unpack(`signers/horcrux/${node}`)))
    const done = hosts.find(({ newestShare }) => newestShare() !== undefined)!
    const waiting = hosts.filter(({ dataFolder }) => existsSync(shardPath(dataFolder)))
    expect(waiting).toHaveLength(2)
    for (let second = 0; second < 4; second++) for (const { exchange } of hosts) exchange.advance()
    expect(hosts.map(({ exchange }) => exchange.problem)).toEqual([null, null, null])
    const text = Buffer.from('a vote')
    for (const host of waiting) {
      const two = [done, host].map(({ node, newestShare }) => ({ node, nonce: newestShare()!.share.nonce() }))
      const signers = Object.fromEntries(two.map(({ node, nonce }) => [node, nonce.commitment]))
      const parts = Object.fromEntries(two.map(({ node, nonce }) => [node, nonce.sign(signers, text)!]))
      const combined = done.newestShare()!.share.combine(signers, text, parts)
      assert('signature' in combined)
      expect(isSignedBy(Buffer.from(combined.signature, 'hex'), text, publicKey)).toBe(true)
    }
  })

  test('[SG14] it names its key in an HSM, and a PIN that the token has refused is not tried again', async () => {
    const { engine, dataFolder } = unpack('signers/hsm/n1')
    assert(isCometbft(engine))
    expect(engine).toMatchObject({ publicKey, hsm: { token: 'validator', object: 'consensus' } })
    const key = new HsmKey(engine.hsm!, validatorOf(publicKey), { dataFolder, keyFile: '' })
    onTestFinished(() => key.stop())
    await key.test()
    expect(key.problem).toContain('has not accepted the PIN')
  })

  test('[SG13] the master that has stopped last needs no sign state of another node', () => {
    const config = unpack('stopped-last')
    expect(lastSigned(config, null)).toEqual(release.stoppedLast)
    rmSync(join(config.dataFolder, 'stopped-last'))
    expect(() => lastSigned(config, null)).toThrow('has not stopped cleanly after the other nodes')
  })
})
