/** A network whose APIs have TLS and ask for tokens. Certificates, tokens and servers are real, and a service in memory stands behind them. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import type { AccessToken } from '@baton/shared/formats/statements/types'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { onTestFinished } from 'vitest'
import { openAccess } from '../../../node-runtime/src/api/access/access.ts'
import { loadKey } from '../../../node-runtime/src/client/key-files.ts'
import { loadConfig } from '../../../node-runtime/src/daemon/load-config.ts'
import { keepApiAccess } from '../../../node-runtime/src/daemon/membership/api-access.ts'
import { addressesOfPorts } from '../../../node-runtime/src/operator/network/addresses.ts'
import { createNetwork } from '../../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../../node-runtime/src/operator/network/layouts.ts'
import { withMajorities } from '../../../node-runtime/src/operator/network/plan.ts'
import { signAccessToken } from '../../../node-runtime/src/setup/identity/access-token.ts'
import { readIdentity } from '../../../node-runtime/src/setup/identity/load-identity.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { testNode } from '../../support/test-node.ts'
import { createMemoryService } from './memory-service.ts'
import { startApi } from './start-api.ts'

const ignore = () => {}

/** The clusters c1 and c2, with three nodes each. It ends with the test. @param majorities the clusters that are their own arbiter */
export async function closedNetwork(majorities: readonly string[] = []) {
  const folder = mkdtempSync(join(tmpdir(), 'baton-closed-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const clusters = planLayout({ layout: 'custom', clusters: ['c1', 'c2'], sites: ['x', 'y', 'z'], nodesPerCluster: 3 })
  const files = await createNetwork({
    network: 'trade',
    out: join(folder, 'net'),
    clusters: withMajorities(clusters, majorities),
    addressOf: addressesOfPorts(await freePorts(12)),
    authorityUrl: 'https://127.0.0.1:1',
    settings: { isApiClosed: true },
  })
  const notices = new NoticeBook(files.genesis)
  const clock = { aheadMs: 0, wallNow: () => Date.now() + clock.aheadMs }
  const ownerOf = (cluster: string) => loadKey(files.owners.find((one) => one.cluster === cluster)!.keyFile)

  /** Writes the node's certificate and context, as its start does. */
  async function prepare(name: string) {
    const loaded = loadConfig(files.nodes.find(({ node }) => node === name)!.configFile)
    if (!loaded.ok) throw loaded.error
    const config = loaded.value
    mkdirSync(config.dataFolder, { recursive: true })
    const carried = { identity: await readIdentity(config) }
    const kept = keepApiAccess(testNode({ config, carried, notices, clock, state: () => ({ election: {} }) }))
    await kept.prepare()
    const read = (file: string) => readFileSync(join(config.dataFolder, file), 'utf8')
    return { ...kept, config, carried, read, url: `https://${config.advertise.api}` }
  }

  async function serve(name: string) {
    const node = await prepare(name)
    const access = await openAccess(node.config, {
      unknownName: () => {},
      log: { info: ignore, warn: ignore, error: ignore },
      inUse: ignore,
      note: ignore,
      changed: () => api.accessChanged(),
      checkToken: (_, token) => node.checkToken(token),
    })
    const options = { listen: node.config.listen.api, access, report: ignore, refused: ignore }
    const api = await startApi(createMemoryService(), options)
    onTestFinished(() => Promise.resolve(access.stop()).then(() => api.stop(0)))
    return node
  }

  async function tokenOf(cluster: string, terms: Partial<AccessToken> = {}, genesis = files.genesis) {
    const { privateKey } = await ownerOf(cluster)
    const wanted = { cluster, name: 'Ann', audience: 'api', ...terms } as const
    return signAccessToken(genesis, wanted, (bytes) => signEd25519(privateKey, bytes))
  }

  return { folder, files, notices, clock, ownerOf, prepare, serve, tokenOf }
}
