/** The state as the actions of one transaction change it. Nothing is written when one of them fails. */
import type { ClusterId, PublicKey } from '../../../base/ids.ts'
import { keepShape, UNUSED } from '../../../base/keep-shape.ts'
import type { ChangedMembers, StateView, StateWrite } from '../application.ts'

export class Draft implements StateView {
  readonly #base: StateView
  readonly #written = new Map<string, Uint8Array | null>()

  static {
    keepShape(new Draft(UNUSED))
  }

  constructor(base: StateView) {
    this.#base = base
  }

  get(key: string): Uint8Array | null {
    const written = this.#written.get(key)
    if (written === undefined) return this.#base.get(key)
    this.count(written)
    return written
  }

  creator(record: string): PublicKey | null {
    return this.#base.creator?.(record) ?? null
  }

  mintsFor(key: PublicKey): ClusterId | null {
    return this.#base.mintsFor?.(key) ?? null
  }

  changedMembers(): ChangedMembers | null {
    return this.#base.changedMembers?.() ?? null
  }

  count(value: Uint8Array | null): void {
    this.#base.count?.(value)
  }

  set(key: string, value: Uint8Array | null): void {
    this.count(value)
    this.#written.set(key, value)
  }

  apply(writes: readonly StateWrite[]): void {
    for (const { key, value } of writes) this.#written.set(key, value)
  }

  writes(): readonly StateWrite[] {
    const writes: StateWrite[] = []
    for (const [key, value] of this.#written) writes.push({ key, value })
    return writes
  }
}
