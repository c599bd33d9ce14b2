/** What a released version has read from its own data, or answered about it. The tests expect the same of the present code. */
import type { AgreedModule } from '@baton/shared/core/chain/execution/module-votes'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import type { OwnToken } from '@baton/shared/core/mastership/store'
import type { SignPlace } from '@baton/shared/formats/log/sign-state'
import type { Continuation } from '@baton/shared/formats/members/continuation'
import type { ErrorLists } from '@baton/shared/formats/node-errors'
import type { KeptView, SignedOffer } from '@baton/shared/formats/registry-memory'
import type { Place, Search } from '../../../node-runtime/src/api/node-service.ts'

/** An entry of `held.json`. */
export interface Held {
  readonly node: string
  readonly height: number
  readonly hash: string
  readonly result: string
  readonly own: OwnToken
  readonly log: { readonly index: number; readonly hash: string }
}

export interface RegistryAnswers {
  readonly state: Readonly<Record<string, unknown>>
  readonly events: readonly ChainedEvent[]
}

/** `answers.json`. */
export interface Answers {
  /** By path. */
  readonly queries: Readonly<Record<string, unknown>>
  readonly searches: readonly { readonly search: Search; readonly places: readonly Place[] }[]
  /** By cluster. */
  readonly registries: Readonly<Record<string, RegistryAnswers>>
  readonly masters: readonly object[]
  /** The public halves of the encrypted keys. That of the engine is in base64. */
  readonly publicKeys: { readonly owner: string; readonly engine: string }
}

/** What `answers.json` also has from 0.3.0 on. */
export interface LaterAnswers {
  /** What the commands have printed with `--json`, by their arguments. Paths start at the folder of the release. */
  readonly printed: Readonly<Record<string, object>>
  readonly validator: ValidatorAnswers
}

export interface ValidatorAnswers {
  readonly master: string
  readonly standby: string
  /** In base64, as in the genesis of CometBFT. */
  readonly publicKey: string
  /** A height of CometBFT whose block has the vote of the validator. */
  readonly decided: number
  /** The last signature in the log of the master. */
  readonly signed: SignPlace
  /** An operator's order that the standby has not carried out. */
  readonly ordered: SignPlace
}

/** What `answers.json` also has from 0.4.0 on. */
export interface Version4Answers {
  readonly ledger: LedgerAnswers
  readonly shares: SharesAnswers
}

export interface LedgerAnswers {
  /** That of genesis first. */
  readonly modules: readonly AgreedModule[]
  /** By path. */
  readonly queries: Readonly<Record<string, unknown>>
  /** What `baton verify --json` has printed, by the path below `ledger`. */
  readonly printed: Readonly<Record<string, object>>
  /** The node stores what it has archived together with this path. */
  readonly archiveFolder: string
}

export interface SharesAnswers {
  readonly master: string
  /** In base64, as in the genesis of CometBFT. */
  readonly publicKey: string
  /** The chain before the fork and the one after it, each with a height that has the vote of the validator, and with its last signature. */
  readonly chains: readonly { readonly id: string; readonly decided: number; readonly signed: SignPlace }[]
}

/** What `answers.json` also has from 0.5.0 on. */
export interface FaultAnswers {
  readonly continued: ContinuedAnswers
  /** The validator's key, in base64. */
  readonly signers: { readonly publicKey: string }
  /** The last signature of the cluster. */
  readonly stoppedLast: SignPlace
  readonly ends: {
    readonly deaths: readonly object[]
    readonly hang: object
    readonly failedStart: object
    /** From 0.6.0 on. */
    readonly cleanStop?: object
  }
  /** From the status of the new master, by where its arbiter stores them. */
  readonly errors: { readonly authority: ErrorLists; readonly seat: ErrorLists }
}

export interface ContinuedAnswers {
  readonly continuation: Continuation
  /** Of the transactions in the last block, from the status of the stalled node. */
  readonly outcomes: readonly string[]
}

/** What `answers.json` also has from 0.6.0 on. */
export interface RepairAnswers {
  readonly repaired: {
    /** The height of the wrong result. */
    readonly wrongAt: number
    /** The name of the folder with the database from before the repair. */
    readonly evidence: string
    readonly promised: SignedOffer
    readonly view: KeptView
  }
}

/** What `answers.json` also has from 0.7.0 on. */
export interface GuardedAnswers {
  readonly guarded: {
    readonly master: string
    readonly standby: string
    /** Fenced and replaced. */
    readonly lost: string
    /** A time at which all certificates were valid. */
    readonly at: number
  }
}

/** What a control plane shows to the holder of a viewer's token. */
export async function askRegistry(networkUrl: string, cluster: string, token: string): Promise<RegistryAnswers> {
  const url = `${networkUrl}/clusters/${cluster}`
  const { state } = await ask<RegistryAnswers>(url, token)
  const { events } = await ask<RegistryAnswers>(`${url}/events`, token)
  return { state, events }
}

export async function askMasters(networkUrl: string): Promise<Answers['masters']> {
  return (await ask<Answers>(`${networkUrl}/masters`)).masters
}

async function ask<Answer>(url: string, token?: string): Promise<Answer> {
  const answer = await fetch(url, token === undefined ? {} : { headers: { authorization: `Bearer ${token.trim()}` } })
  if (!answer.ok) throw new Error(`${url}: ${answer.status} ${await answer.text()}`)
  return (await answer.json()) as Answer
}
