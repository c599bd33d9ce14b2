/** LE32: what a mempool must know about a transaction to share its places and its blocks fairly. No result depends on it. */
import type { Genesis } from '../../../genesis.ts'
import type { PublicKey } from '../../../ids.ts'
import { LIMITS } from '../../../limits.ts'
import type { StateView } from '../application.ts'
import { Minters } from '../built-in/minters.ts'
import { actionsOf, type SignedTransaction, senderOf } from '../types.ts'
import { Members } from './members.ts'
import { approvedBytes } from './proposals.ts'

/** A proposal that is not there yet may come in the same block as its approval. */
const MISSING_PROPOSAL_BYTES = 100 * LIMITS.actionBytes

export interface Demands {
  /** The shares that the transactions of a key may wait in. At least one. */
  sharesOf(key: PublicKey): readonly string[]
  /** How many actions its execution is worth. */
  workOf(signed: SignedTransaction): number
}

/** For an application that knows neither members nor proposals. */
export const PLAIN_DEMANDS: Demands = {
  sharesOf: () => [''],
  workOf: ({ transaction }) => actionsOf(transaction).length,
}

/** Each member has a share for its owner keys, one for its other agents, and one for its clients. All unknown keys have one together. */
export function ownedDemands(genesis: Pick<Genesis, 'clusters'>, tip: () => StateView): Demands {
  const minters = new Minters(genesis)
  const members = new Members(genesis, minters)
  return {
    sharesOf(key) {
      const view = tip()
      const admissions = members.admissionsOf(key, view)
      if (admissions.length === 0) return PLAIN_DEMANDS.sharesOf(key)
      const agentOf = admissions.find(({ agent }) => agent)?.member
      if (agentOf !== undefined && minters.mints(key, view)) return [`${agentOf}/owners`]
      return admissions.map(({ member, agent }) => (agent ? `${member}/agents` : member))
    },
    workOf(signed) {
      const { approves = [] } = senderOf(signed)
      const approved = approves.length === 0 ? 0 : approvedBytes(approves, tip(), MISSING_PROPOSAL_BYTES)
      return PLAIN_DEMANDS.workOf(signed) + Math.floor(approved / LIMITS.actionBytes)
    },
  }
}
