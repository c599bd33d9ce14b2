/** AR5: a node that is restored from a backup executes the later blocks of its archives, before it has a link. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, UnixMs } from '@baton/shared/base/ids'
import { openTransactions } from '@baton/shared/core/chain/blocks/open-transactions'
import { continuesChain } from '@baton/shared/core/chain/blocks/validate-block'
import type { ChainState } from '@baton/shared/core/chain/chain'
import { executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import { lackedModule, nextApplication } from '@baton/shared/core/chain/execution/module-votes'
import { isBeyondRules } from '@baton/shared/core/chain/execution/rules-votes'
import type { ArchivedBlock } from '@baton/shared/core/chain/retention/archive-page'
import type { ArchiveReach } from '../../../api/node-service.ts'
import { limitHeapGrowth } from '../../../platform/program/heap-growth.ts'
import { openChain } from '../../host/open-chain.ts'
import type { Node } from '../../node.ts'
import { archivesOf, whyEmpty, whyOf } from '../copies/places.ts'
import { accepted } from '../snapshots/accepted.ts'
import { Credentials } from '../verification/credentials.ts'
import { ArchiveFolder } from './archive-folder.ts'
import { requireOwnArchive } from './identity.ts'
import { inTurn } from './in-turn.ts'

type Ports = Pick<Node, 'config' | 'store' | 'notices' | 'applications' | 'log'>

const PROGRESS_MS = 10_000

/** @throws what the store throws */
export async function rollForward(ports: Ports, restored: ChainState) {
  const { config, store, notices, applications, log } = ports
  const sources = await Promise.all(archivesOf(config).map((path) => openSource(path, restored)))
  // AR7: a backup from before the archive lacks its id, and the mount may be lost before the archiver looks. The archiver reports a failure.
  const own = sources.find(({ folder, why }) => folder.path === config.archive?.folder && why === null)
  if (own !== undefined)
    await inTurn(own.folder.path, () => requireOwnArchive(own.folder.path, config.dataFolder)).catch(() => undefined)
  // RC5: any file can show that the blocks of another were given up. Anybody may have written it, so its notices are judged as those of a peer.
  for (const source of sources) await notices.take(source.notices, Date.now() as UnixMs)
  // Otherwise it is limited only when the node has started.
  if (sources.length > 0) limitHeapGrowth()
  const credentials = new Credentials(notices.trust)
  let [chain, toldAt] = [restored, performance.now()]
  for (;;) {
    const next = (chain.tip.height + 1) as Height
    const source = sources.find(({ folder, why }) => why === null && folder.with(next).length > 0)
    if (source === undefined) break
    const refuse = (error: unknown) => {
      source.why = whyOf(error)
      return null
    }
    for (const past of (await inTurn(source.folder.path, () => source.folder.blocksFrom(next, notices.trust)).catch(
      refuse,
    )) ?? []) {
      const ready = await checked(ports, credentials, chain, past).catch(refuse)
      if (ready === null) break
      const executed = executeBlock(chain, ready.decided, {
        hash: sha256,
        reader: store,
        application: ready.application,
      })
      if (executed.result !== past.result) {
        source.why = `block ${past.block.header.height} gets another result than the network has certified, so this node runs another application, or the module is not deterministic`
        // The execution has changed the state tree in memory, and the store has none of its writes.
        await store.commitInBackground()
        chain = openChain(config, applications.application, store).chain
        break
      }
      store.apply(executed.writes)
      chain = executed.chain
    }
    await store.commitInBackground()
    if (performance.now() - toldAt < PROGRESS_MS) continue
    toldAt = performance.now()
    log.info(
      { event: 'rolling-forward', height: chain.tip.height },
      `this node has executed the archive up to block ${chain.tip.height}`,
    )
  }
  const [from, { height }] = [restored.tip.height, chain.tip]
  if (height > from)
    log.info(
      { event: 'rolled-forward', from, height },
      `the archive has brought this node from block ${from} to ${height}`,
    )
  const reach = sources.map(({ folder: { path, last }, why }): ArchiveReach => {
    return { folder: path, to: last, why: why ?? (last > height ? `it has no file with block ${height + 1}` : null) }
  })
  return { chain, reach }
}

async function openSource(path: string, { genesis, tip }: ChainState) {
  try {
    const folder = await inTurn(path, () => ArchiveFolder.list(path, genesis))
    const later = new ArchiveFolder(
      path,
      genesis,
      folder.files.filter(({ to }) => to > tip.height),
    )
    return {
      folder,
      notices: await inTurn(path, () => later.notices()),
      why: folder.files.length === 0 ? whyEmpty(folder) : null,
    }
  } catch (error) {
    return { folder: new ArchiveFolder(path, genesis, []), notices: [], why: whyOf(error) }
  }
}

/** @throws Error with why this node cannot execute the block */
async function checked(
  { applications }: Ports,
  credentials: Credentials,
  chain: ChainState,
  { block, certificate }: ArchivedBlock,
) {
  if (isBeyondRules(chain)) throw new Error(`block ${block.header.height} needs a newer version of Baton`)
  const application = nextApplication(chain, applications)
  if (application === null) throw applications.lacking(lackedModule(chain, applications)!)
  const masterships = accepted(await credentials.verifyAll(block.credentials)).map(({ mastership }) => mastership)
  const continued = continuesChain(chain, block, masterships, sha256)
  if (!continued.ok) throw new Error(`block ${block.header.height} is not of this node's chain: ${continued.why}`)
  const transactions = accepted(openTransactions(sha256, block.transactions))
  return { application, decided: { block, transactions, masterships, certificate } }
}
