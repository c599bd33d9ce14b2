/** What the cluster has signed last, as the data folder of a stopped node says. */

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

const SAY_IT = 'name the last height that the validator can have signed, with --signed-up-to'

/**
 * @param said by an operator, for a node that does not know. A higher place in the log counts all the same.
 * @param chain SG11: in which; null: in the present one
 * @throws BatonError DATA_FOLDER_IN_USE, BAD_REQUEST when the node does not know
 */
export function lastSigned({ dataFolder, node }: Node, said: SignPlace | null, chain: string | null = null): SignPlace {
  const { master, state: logged } = logIn(dataFolder)
  const fork = readFork(dataFolder)
  const state = (fork && afterFork(logged, fork)) ?? logged
  const inChain = chain === null ? state : stateInChain(state, chain)
  const { last, lost } = inChain ?? { last: null, lost: state.lost }
  // An adoption that the node has not taken into its log yet.
  const order = readOrder(dataFolder)
  const isOwn = order?.chain === undefined ? inChain === state : isForChain(order, chain ?? state.chain)
  const adopted = isOwn ? (order?.place ?? null) : null
  const places = [last, adopted, said].filter((place) => place !== null)
  if (said === null) {
    const elsewhere = `run this command on the host of ${master ?? 'the last master'}. If that is lost, ${SAY_IT}`
    if (master === null) throw refusal(`${dataFolder} has no log of what the cluster has signed`, elsewhere)
    if (master !== node) throw refusal(`${master} was the last master, and knows best what was signed`, elsewhere)
    if (lost) throw refusal('the cluster has lost the log of what it signed', SAY_IT)
    const where = chain === null ? '' : ` in the chain ${chain}`
    if (places.length === 0)
      throw refusal(`the cluster has never signed${where}, so it does not know the last vote`, SAY_IT)
  }
  const { height, round, step } = places.toSorted(comparePlaces).at(-1)!
  return { height, round, step }
}

/** The other nodes of the cluster that this node has stored, also those that have joined later. @throws BatonError DATA_FOLDER_IN_USE */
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
