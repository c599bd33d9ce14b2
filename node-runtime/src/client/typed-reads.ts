/** API36: the queries of the built-in ledger as calls with types. */

import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { type Holding, type ListedRecord, type ListOptions, listPath } from '@baton/shared/core/ledger/built-in/lists'
import type { RecordEntry } from '@baton/shared/core/ledger/built-in/records'
import type { Asset } from '@baton/shared/core/ledger/owned/assets'
import type { Countersigned } from '@baton/shared/core/ledger/owned/countersignatures'
import type { Guarded } from '@baton/shared/core/ledger/owned/guardians'
import type { Proposal } from '@baton/shared/core/ledger/owned/proposals'
import { checked } from '../platform/text/check-input.ts'
import { assetName, publicKey, recordKey, text, transactionId } from './action-fields.ts'
import * as takes from './call-arguments.ts'
import type { CallOptions } from './call-time.ts'
import type { Freshness } from './proven-reads.ts'

export type ReadOptions = CallOptions & Freshness

export interface ListPage {
  /** For `after` of the next page; null at the end. A page may be short or empty before the end. */
  readonly next: string | null
  /** Of the state that the page shows. */
  readonly height: Height
}
export interface RecordPage extends ListPage {
  readonly records: readonly ListedRecord[]
}
export interface HoldingPage extends ListPage {
  readonly holdings: readonly Holding[]
}

/** A client with `genesis` verifies each answer, as `provenQuery` does. Without it, an answer is the word of one node. */
export abstract class TypedReads {
  protected abstract read(path: string, options: ReadOptions): Promise<{ value: unknown; height: Height }>

  /** The present version of a record; null if there is none. A sealed value stays sealed. */
  async record(key: string, options?: ReadOptions): Promise<RecordEntry | null> {
    return this.#value(`record/${checked(recordKey, key, 'key')}`, options)
  }

  /** In minor units. An asset is named MEMBER/NAME. @throws BatonError NOT_FOUND if there is no such asset */
  async balance(account: string, asset: string, options?: ReadOptions): Promise<number> {
    const path = `balance/${checked(publicKey, account, 'account')}/${checked(assetName, asset, 'asset')}`
    const balance = await this.#value<number>(path, options)
    if (balance === 0 && (await this.asset(asset, options)) === null) throw noSuchAsset(asset)
    return balance
  }

  /** Its limit, its decimals, and how much of it exists. */
  async asset(asset: string, options?: ReadOptions): Promise<Asset | null> {
    return this.#value(`asset/${checked(assetName, asset, 'asset')}`, options)
  }

  /** The last version of a record that was countersigned, and by which keys. */
  async signatures(key: string, options?: ReadOptions): Promise<Countersigned | null> {
    return this.#value(`signatures/${checked(recordKey, key, 'key')}`, options)
  }

  /** A proposal that waits for approvals, by the id of its transaction. */
  async proposal(id: string, options?: ReadOptions): Promise<Proposal | null> {
    return this.#value(`proposal/${checked(transactionId, id, 'id')}`, options)
  }

  /** The guardian of a key, and whether the key is frozen. */
  async guardian(account: string, options?: ReadOptions): Promise<Guarded> {
    return this.#value(`guardian/${checked(publicKey, account, 'account')}`, options)
  }

  /** One page of the records whose keys begin so, in the order of their keys. Each is proven, but a node could leave one out. */
  async records(prefix: string, options?: ReadOptions & ListOptions): Promise<RecordPage> {
    return this.#page('records', checked(text, prefix, 'prefix'), options)
  }

  /** One page of the assets that an account holds, in the order of their names. Each is proven, but a node could leave one out. */
  async holdings(account: string, options?: ReadOptions & ListOptions): Promise<HoldingPage> {
    return this.#page('holdings', checked(publicKey, account, 'account'), options)
  }

  async #value<Value>(path: string, options: ReadOptions | undefined): Promise<Value> {
    return (await this.read(path, takes.options(options, takes.STATE_OPTIONS))).value as Value
  }

  async #page<Page>(list: 'records' | 'holdings', of: string, options: (ReadOptions & ListOptions) | undefined) {
    const { after, limit, ...call } = takes.options(options, takes.LIST_OPTIONS)
    const { value, height } = await this.read(listPath(list, of, { after, limit }), call)
    return { ...(value as object), height } as Page
  }
}

export function noSuchAsset(asset: string): BatonError {
  return new BatonError('NOT_FOUND', `there is no asset ${JSON.stringify(asset)}`, {
    remedy: 'check its name: an asset is written MEMBER/NAME, such as c1/eur',
  })
}
