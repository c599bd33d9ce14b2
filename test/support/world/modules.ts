/** The module that the hosts of a world have installed. */
import type { Hash } from '@baton/shared/base/ids'
import type { Application } from '@baton/shared/core/chain/application'
import { withMethods } from '../../../node-runtime/src/daemon/chain/application/with-methods.ts'

export const SECOND_MODULE = '2'.repeat(64) as Hash
/** Its `accept` writes this entry, so the state shows whether it has executed a transaction. */
export const SECOND_MARK = 'second-module'

const made = new WeakMap<Application, ReadonlyMap<Hash, Application>>()

export function modulesBeside(first: Application): ReadonlyMap<Hash, Application> {
  const known = made.get(first)
  if (known !== undefined) return known
  const accept: Application['accept'] = (sender, context, view) => {
    const accepted = first.accept?.(sender, context, view) ?? { ok: true, writes: [] }
    const mark = { key: SECOND_MARK, value: Uint8Array.of(1) }
    return accepted.ok && view.get(SECOND_MARK) === null
      ? { ...accepted, writes: [...accepted.writes, mark] }
      : accepted
  }
  const modules = new Map([[SECOND_MODULE, withMethods(first, { accept })]])
  made.set(first, modules)
  return modules
}
