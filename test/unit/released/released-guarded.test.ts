/** What is stored from 0.7.0 on: the log of a guarded engine, the files of a closed API, a host ticket, and the nodes that a registry waits for. */
import { X509Certificate } from 'node:crypto'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { TLSSocket } from 'node:tls'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Instant, UnixMs } from '@baton/shared/base/ids'
import { readSeries, wholeHead } from '@baton/shared/core/node/log/records/series'
import { openNode } from '@baton/shared/core/node/open'
import { verifyAccessToken } from '@baton/shared/trust/access-token'
import { keysOfArbiterNode } from '@baton/shared/trust/arbiter-keys'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { loadContext } from '../../../node-runtime/src/client/index.ts'
import { provenCluster } from '../../../node-runtime/src/client/node-identity.ts'
import { loadApplication } from '../../../node-runtime/src/daemon/chain/application/load.ts'
import { coreConfig } from '../../../node-runtime/src/daemon/core-config.ts'
import { openChain } from '../../../node-runtime/src/daemon/host/open-chain.ts'
import { loadConfig } from '../../../node-runtime/src/daemon/load-config.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { readSecrets } from '../../../node-runtime/src/setup/config/api-secrets.ts'
import { keepApiCertificate } from '../../../node-runtime/src/setup/identity/api-certificate.ts'
import { readIdentity } from '../../../node-runtime/src/setup/identity/load-identity.ts'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
import { trustAt, unpackPart, unpackReleased, WITH_GUARDED } from '../../support/released/folders.ts'
import { askKeptAuthority } from '../../support/released/kept-authority.ts'
import { isAtLeast, RELEASES } from '../../support/released/releases.ts'
import { openSeatStore } from '../../support/seat-store.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { runBaton } from '../cli/run-baton.ts'

test('every release from 0.7.0 on has these parts', () => {
  expect(WITH_GUARDED).toMatchObject(RELEASES.filter((release) => isAtLeast(release, '0.7.0')))
})

describe.each(WITH_GUARDED)('version $version', { timeout: 60_000 }, (release) => {
  const { master, standby, lost, at } = release.guarded
  const unpack = (part: string) => unpackPart(release, part, temporaryFolder())
  const unpackNode = (node = master) => unpackReleased({ ...release, node: `guarded/${node}` }, temporaryFolder())
  const fileOf = (name: string) => join(unpack('guarded/files'), name)

  test.each([master, standby])('[WL1] the log of %s has the last checkpoint and the later append', async (node) => {
    const config = unpackNode(node)
    const store = openSqliteStore({ folder: config.dataFolder })
    onTestFinished(() => store.close())
    const { chain } = openChain(config, await loadApplication(config), store)
    const head = wholeHead(openNode(coreConfig(config, trustAt(config)), store.load(), chain, sha256, 0 as Instant))!
    const read: Uint8Array[] = []
    for (let from = head.series; from <= head.index;) {
      const { pieces, next } = readSeries(store, head.series, from, head.index)
      read.push(...pieces)
      from = next
    }
    const expected = readFileSync(fileOf('log'))
    expect([head.total, sha256(Buffer.concat(read))]).toEqual([expected.length, sha256(expected)])
  })

  test("[ID11, ID12, ID13] a client's context and the node's own recognize its certificate, and have valid tokens", async () => {
    vi.setSystemTime(at)
    onTestFinished(() => void vi.useRealTimers())
    const { genesis, dataFolder } = unpackNode()
    const pem = readFileSync(join(dataFolder, 'api.pem'), 'utf8')
    expect(readSecrets({ certificate: pem, key: pem })).toMatchObject({ ok: true })
    const socket = { getPeerX509Certificate: () => new X509Certificate(pem) } as TLSSocket
    const notices = new NodeNotices({ genesis, dataFolder, onTaken: () => {} })
    const tokens = [readFileSync(fileOf('app.token'), 'utf8').trim()]
    for (const file of [fileOf('app.context.json'), join(dataFolder, 'context.json')]) {
      const { clusters } = await loadContext(file)
      expect(await provenCluster(socket, clusters), file).toMatchObject({ cluster: 'c1' })
      tokens.push(clusters[0]!.apiToken!)
    }
    for (const token of tokens)
      expect(await verifyAccessToken(notices, 'api', token, at as UnixMs)).toMatchObject({ value: { cluster: 'c1' } })
  })

  test('[ID12] a program that trusts its api-ca.pem accepts a certificate of this version', async () => {
    const config = unpackNode()
    const read = (name: string) => new X509Certificate(readFileSync(join(config.dataFolder, name)))
    const issuer = read('api-ca.pem')
    rmSync(join(config.dataFolder, 'api.pem'))
    await keepApiCertificate(config, await readIdentity(config))
    expect([read('api.pem').checkIssued(issuer), read('api.pem').verify(issuer.publicKey)]).toEqual([true, true])
  })

  test('[MJ1] a host joins with its ticket, and gets the key that the other nodes expect', async () => {
    const folder = join(temporaryFolder(), lost)
    const joined = await runBaton(['join', '--token-file', fileOf('ticket'), '--data', folder, '--host', '127.0.0.1'])
    expect(joined, joined.stderr).toMatchObject({ status: 0 })
    const config = loadConfig(join(folder, 'baton.toml'))
    if (!config.ok) throw config.error
    const { keys, certificate } = await readIdentity(config.value)
    expect(certificate.node).toBe(lost)
    for (const one of [config.value, unpackNode()])
      expect(keysOfArbiterNode(trustAt(one), one.cluster, certificate.node)).toEqual([
        expect.any(String),
        keys.publicKey,
      ])
  })

  test('[RG6] its arbiter node and its control plane have the fence', async () => {
    const seat = openSeatStore({ folder: unpackNode().dataFolder, injectFsyncMs: 0, onCommit: () => {} })
    onTestFinished(() => seat.close())
    expect(seat.load().accepted?.value.registry).toMatchObject({ fenced: { nodes: [lost] } })
    const status = await askKeptAuthority(unpack('waiting/fenced'), 'clusters/c1')
    expect(status).toMatchObject({ state: { fencedAt: expect.any(Number) } })
  })

  test('[RG13] its control plane without a master waits for a node that only the founder has named', async () => {
    expect(await askKeptAuthority(unpack('waiting/unfounded'), 'clusters/c1')).toMatchObject({
      state: null,
      heard: [{ node: 'c1-n1' }],
      // The founder too: what it has shown counts only while its session lasts.
      awaited: ['c1-n1', 'c1-n2'],
    })
  })
})
