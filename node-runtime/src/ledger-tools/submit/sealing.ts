/** Seals the lines of `submit`. It has a client of its own, because only a file that seals needs genesis. */

import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { isSealed } from '@baton/shared/core/ledger/built-in/sealed'
import { type AnyAction, sealsIn } from '../../client/action.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { nullFor } from '../../client/proof-source.ts'
import { recipientsOf } from '../../client/sealed/readers.ts'
import { withSealedValues } from '../../client/sealed/seal-actions.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import type { Plan } from './plan.ts'

export class Sealing {
  readonly #connect: () => Promise<BatonClient>
  #client: Promise<BatonClient> | null = null

  /** @param connect makes a client with genesis */
  constructor(connect: () => Promise<BatonClient>) {
    this.#connect = connect
  }

  /** Before anything is sent. @throws BatonError as `proveReader`; BAD_REQUEST when `--seal-for` is missing, or would seal nothing */
  async check(
    { readers, unsigned, plain }: Plan,
    isWanted: boolean,
    client: Pick<BatonClient, 'query'>,
  ): Promise<void> {
    // Nodes refuse each such line. This also keeps the new lines of a sealed file from being sent.
    for (const key of new Set(plain)) {
      const record = (await client.query(`record/${key}`).catch(nullFor('BAD_REQUEST', 'NOT_FOUND')))?.value
      if (isSealed(String(Object(record).value))) throw notSealed(`the record ${key} is sealed`)
    }
    if (isWanted && readers.size === 0 && unsigned !== null) {
      throw new BatonError('BAD_REQUEST', 'the file writes no record, so --seal-for would hide nothing', {
        remedy: 'leave out --seal-for: only the values of records are sealed, and every member sees all payments',
      })
    }
    const names = [...readers]
    for (let at = 0; at < names.length; at += LIMITS.sealedReaders) {
      await recipientsOf(await this.#proving(), names.slice(at, at + LIMITS.sealedReaders), {})
    }
  }

  /** @throws BatonError as `proveReader` */
  async sealed(pair: SigningKey, actions: readonly AnyAction[]): Promise<readonly AnyAction[]> {
    return sealsIn(actions).length === 0 ? actions : withSealedValues(await this.#proving(), pair, actions)
  }

  async close(): Promise<void> {
    await (await this.#client?.catch(() => null))?.close()
  }

  #proving(): Promise<BatonClient> {
    this.#client ??= this.#connect()
    return this.#client
  }
}

export function notSealed(why: string): BatonError {
  return new BatonError(
    'BAD_REQUEST',
    `${why}, and without --seal-for every member would read the texts for ever: nothing was sent`,
    {
      remedy: 'add --seal-for with the readers. Records that are meant to be public need a file and keys of their own',
    },
  )
}
