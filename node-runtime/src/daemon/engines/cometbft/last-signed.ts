/** Reads the cluster's last signature from the data folder of a stopped node. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeId } from '@baton/shared/base/ids'
import { afterFork, stateInChain } from '@baton/shared/core/mastership/signer/sign-chains'
import { isForChain } from '@baton/shared/core/mastership/signer/sign-orders'
import { comparePlaces, NOTHING_SIGNED } from '@baton/shared/core/mastership/signer/sign-rules'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import { decodeContent } from '@baton/shared/formats/log/content-codec'
import type { SignPlace, SignState } from '@baton/shared/formats/log/sign-state'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { DATABASE_FILE } from '../../store/schema.ts'
import { readStoredNode } from '../../store/sqlite-store.ts'
import { readFork } from './fork-file.ts'
import { readOrder } from './order-file.ts'
import { refusal } from './refusal.ts'

type Node = Pick<NodeConfig, 'dataFolder' | 'node'>

const DECLARE_HEIGHT = 'name the last height that the validator can have signed, with --signed-up-to'

/**
 * The highest height, round and step that this node knows as signed.
 * @param declared the last signature according to an operator. If the log has a higher one, that is returned.
 * @param chain SG11: the chain id to look up; null for the chain that the cluster signs for now
 * @throws BatonError DATA_FOLDER_IN_USE, or BAD_REQUEST if nothing is declared and the log may be incomplete
 */
export function lastSigned(
  { dataFolder, node }: Node,
  declared: SignPlace | null,
  chain: string | null = null,
): SignPlace {
  const { master, state: logged } = logIn(dataFolder)
  const fork = readFork(dataFolder)
  const state = (fork && afterFork(logged, fork)) ?? logged
  const inChain = chain === null ? state : stateInChain(state, chain)
  const { last, lost } = inChain ?? { last: null, lost: state.lost }
  // The order of `adopt` counts too, if the node has not yet written it to its log.
  const order = readOrder(dataFolder)
  const isOwn = order?.chain === undefined ? inChain === state : isForChain(order, chain ?? state.chain)
  const adopted = isOwn ? (order?.place ?? null) : null
  const places = [last, adopted, declared].filter((place) => place !== null)
  if (declared === null) {
    const elsewhere = `run this command on the host of ${master ?? 'the last master'}. If that is lost, ${DECLARE_HEIGHT}`
    if (master === null) throw refusal(`${dataFolder} has no log of what the cluster has signed`, elsewhere)
    if (master !== node) throw refusal(`${master} was the last master, and knows best what was signed`, elsewhere)
    if (lost) throw refusal('the cluster has lost the log of what it signed', DECLARE_HEIGHT)
    const where = chain === null ? '' : ` in the chain ${chain}`
    if (places.length === 0)
      throw refusal(`the cluster has never signed${where}, so it does not know the last vote`, DECLARE_HEIGHT)
  }
  const { height, round, step } = places.toSorted(comparePlaces).at(-1)!
  return { height, round, step }
}

/**
 * The cluster's other nodes according to the data folder, which also has those that joined after genesis.
 * @throws BatonError DATA_FOLDER_IN_USE
 */
export function storedNodes(dataFolder: string): readonly NodeId[] {
  return logIn(dataFolder).nodes
}

interface Stored {
  readonly master: string | null
  readonly nodes: readonly NodeId[]
  readonly state: SignState
}

function logIn(folder: string): Stored {
  if (!existsSync(join(folder, DATABASE_FILE))) return { master: null, nodes: [], state: NOTHING_SIGNED }
  const { own, nodes, entries } = readStoredNode(folder)
  const signatures = entries
    .filter(({ kind }) => kind === 'signature')
    .flatMap(({ index, kind, body }) => {
      const entry = decodeContent(kind, body)
      return entry.ok && entry.value.kind === 'signature' ? [{ index, state: entry.value.state }] : []
    })
  return { master: own?.node ?? null, nodes: nodes ?? [], state: signStateOf({ log: { signatures } }) }
}
