/** Reads the cluster's last signature from the data folders of its stopped nodes. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import * as id from '@baton/shared/base/id-schemas'
import type { NodeId } from '@baton/shared/base/ids'
import { decideRelease, type StoredSignState } from '@baton/shared/core/mastership/signer/release'
import { afterFork, stateInChain } from '@baton/shared/core/mastership/signer/sign-chains'
import { isForChain } from '@baton/shared/core/mastership/signer/sign-orders'
import { comparePlaces, NOTHING_SIGNED } from '@baton/shared/core/mastership/signer/sign-rules'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import { decodeContent } from '@baton/shared/formats/log/content-codec'
import { SIGN_STEPS, type SignPlace, type SignState } from '@baton/shared/formats/log/sign-state'
import * as z from 'zod'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { DATABASE_FILE } from '../../store/schema.ts'
import { readStoredNode } from '../../store/sqlite-store.ts'
import { readFork } from './fork-file.ts'
import { readAs } from './home.ts'
import { readOrder } from './order-file.ts'
import { refusal } from './refusal.ts'
import { masterIn } from './running-validator.ts'
import { stoppedLastAt } from './stop-order.ts'

type Node = Pick<NodeConfig, 'dataFolder' | 'node'>

const DECLARE_HEIGHT = 'name the last height that the validator can have signed, with --signed-up-to'

const place = z.object({ height: z.int().min(0), round: z.int().min(0), step: z.enum(SIGN_STEPS) }).nullable()
const chainState = z.object({
  chain: z.string().nullable(),
  signedUpTo: place,
  lost: z.boolean(),
})
/** What `baton cometbft state --json` prints. */
const printedState = chainState.extend({
  node: id.nodeId,
  cluster: z.string(),
  owner: z.string(),
  stopped: z.boolean(),
  former: z.array(chainState),
  orders: z.object({ signedUpTo: z.object({ place, chain: z.string().optional() }).nullable() }),
})

/**
 * SG13: the last signature of the cluster, after which another signer may continue.
 * @param declared the last signature according to an operator. If a log has a higher one, that is returned.
 * @param chain SG11: the chain id to look up; null for the chain that the cluster signs for now
 * @param brought the sign states of other nodes
 * @throws BatonError DATA_FOLDER_IN_USE, or BAD_REQUEST if nothing is declared and the logs may be incomplete
 */
export function lastSigned(
  { dataFolder, node }: Node,
  declared: SignPlace | null,
  chain: string | null = null,
  brought: ReadonlyMap<NodeId, StoredSignState> = new Map(),
): SignPlace {
  const { master, nodes, state: logged, isOld } = logIn(dataFolder)
  const fork = readFork(dataFolder)
  const state = (fork && afterFork(logged, fork)) ?? logged
  const inChain = chain === null ? state : stateInChain(state, chain)
  const { last, lost } = inChain ?? { last: null, lost: state.lost }
  // The order of `adopt` counts too, if the node has not yet written it to its log.
  const order = readOrder(dataFolder)
  const isOwn = order?.chain === undefined ? inChain === state : isForChain(order, chain ?? state.chain)
  const elsewhere = `run this command on the host of ${master ?? 'the last master'}. If that is lost, ${DECLARE_HEIGHT}`
  if (master === null && declared === null)
    throw refusal(`${dataFolder} has no log of what the cluster has signed`, elsewhere)
  const others = [...nodes, ...brought.keys(), master ?? node].filter((other) => other !== node)
  const decision = decideRelease({
    own: { last: highest(last, isOwn ? order?.place : null), lost: lost || isOld },
    hasStoppedLast: master === node && stoppedLastAt(dataFolder) !== null,
    others: new Map(others.map((other) => [other, brought.get(other) ?? null])),
    declared,
  })
  switch (decision.kind) {
    case 'continue-after':
      return decision.place
    case 'log-lost':
      throw refusal(
        isOld ? `the log of ${node} is from a backup, or incomplete` : 'the cluster has lost the log of what it signed',
        DECLARE_HEIGHT,
      )
    case 'never-signed': {
      const where = chain === null ? '' : ` in the chain ${chain}`
      throw refusal(`the cluster has never signed${where}, so it does not know the last vote`, DECLARE_HEIGHT)
    }
    case 'unknown-states': {
      const names = decision.nodes.join(', ')
      const why =
        master === node
          ? `${node} has not stopped cleanly after the other nodes`
          : `${master} was the last master that ${node} knows`
      const bring = `run baton cometbft state --json on the hosts of ${names}, and give each output here as --sign-state`
      throw refusal(`${why}, so ${names} may have signed more`, `${bring}. If a host is lost, ${DECLARE_HEIGHT}`)
    }
  }
}

/**
 * Reads what `baton cometbft state --json` has printed on other hosts.
 * @throws BatonError BAD_REQUEST, CONFIG_INVALID
 */
export function statesIn(
  files: readonly string[],
  config: NodeConfig,
  chain: string | null,
): Map<NodeId, StoredSignState> {
  const again = 'stop that node, and run baton cometbft state --json on its host'
  const states = new Map<NodeId, StoredSignState>()
  for (const file of files) {
    const read = printedState.safeParse(readAs(file, JSON.parse)).data
    if (read === undefined) throw refusal(`${file} is no sign state of a node of version 0.5.0 or later`, again)
    if (read.cluster !== config.cluster || read.owner !== ownerOf(config))
      throw refusal(`${file} is of another cluster`, again)
    if (!read.stopped)
      throw refusal(
        `${file} was written while ${read.node} ran, or had no complete log`,
        `${again}. If it was stopped, ${DECLARE_HEIGHT}`,
      )
    if (states.has(read.node)) throw refusal(`two files have the sign state of ${read.node}`, 'give the newer one')
    const inChain = [read, ...read.former].find((one) => chain === null || (one.chain ?? chain) === chain)
    const order = read.orders.signedUpTo
    const adopted = (order?.chain ?? chain) === chain || chain === null ? order?.place : null
    states.set(read.node, { last: highest(inChain?.signedUpTo, adopted), lost: (inChain ?? read).lost })
  }
  return states
}

function highest(...places: readonly (SignPlace | null | undefined)[]): SignPlace | null {
  return (
    places
      .filter((one) => one != null)
      .toSorted(comparePlaces)
      .at(-1) ?? null
  )
}

/** Tells clusters of one name apart: `init` calls each of them `validator`. */
export function ownerOf({ genesis, cluster }: Pick<NodeConfig, 'genesis' | 'cluster'>): string {
  return genesis.clusters.find((one) => one.cluster === cluster)?.ownerKeys[0] ?? genesis.network
}

/** Whether this folder has a complete log, and its node does not run. */
export function isStoppedWithLog(dataFolder: string): boolean {
  try {
    const stored = masterIn(dataFolder) === null ? logIn(dataFolder) : null
    return stored !== null && stored.master !== null && !stored.isOld
  } catch {
    return false
  }
}

/**
 * The cluster's other nodes according to the data folder, which also has those that joined after genesis.
 * @throws BatonError DATA_FOLDER_IN_USE
 */
export function storedNodes(dataFolder: string): readonly NodeId[] {
  return logIn(dataFolder).nodes
}

interface Stored {
  readonly master: NodeId | null
  readonly nodes: readonly NodeId[]
  readonly state: SignState
  /** EL6: the log may lack entries that this node has acknowledged, as after a restore from a backup. */
  readonly isOld: boolean
}

function logIn(folder: string): Stored {
  if (!existsSync(join(folder, DATABASE_FILE))) return { master: null, nodes: [], state: NOTHING_SIGNED, isOld: false }
  const { own, nodes, entries, resyncNeeded } = readStoredNode(folder)
  const signatures = entries
    .filter(({ kind }) => kind === 'signature')
    .flatMap(({ index, kind, body }) => {
      const entry = decodeContent(kind, body)
      return entry.ok && entry.value.kind === 'signature' ? [{ index, state: entry.value.state }] : []
    })
  return {
    master: own?.node ?? null,
    nodes: nodes ?? [],
    state: signStateOf({ log: { signatures } }),
    isOld: resyncNeeded,
  }
}
