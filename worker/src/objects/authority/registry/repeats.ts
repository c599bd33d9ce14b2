/**
 * RG11: nodes repeat a request until they have heard its answer, and a refused one until something changes. Only the first of these events is news;
 * the others would bury what an operator looks for.
 */
import type { RegistryEvent, RegistryEventKind } from '@baton/shared/core/mastership/registry/messages'

/** The event that has already told what a repeat says. */
const TOLD_BY: { readonly [Kind in RegistryEventKind]?: RegistryEventKind } = {
  'grant-repeated': 'granted',
  'reshape-repeated': 'reshaped',
  'recovery-end-repeated': 'recovery-ended',
  'verified-repeated': 'bar-lifted',
  'switchover-repeated': 'switchover-due',
}

export class Repeats {
  #state = ''
  /** Kind and node → what was last said. Has at most an entry for each node and kind, and is emptied with each change of the registry. */
  readonly #said = new Map<string, string>()

  /** Whether this node has caused the same event before, in the same state of the registry. Call it once for each event. */
  has({ event, who, why, code, after }: RegistryEvent): boolean {
    const state = `${after.generation} ${after.epoch} ${after.version}`
    if (state !== this.#state) {
      this.#state = state
      this.#said.clear()
    }
    const key = `${event} ${who}`
    // Some reasons contain a time that passes.
    const said = `${code} ${why.replaceAll(/\d+/g, '#')}`
    const told = TOLD_BY[event]
    const known = this.#said.get(key) === said || (told !== undefined && this.#said.has(`${told} ${who}`))
    this.#said.set(key, said)
    return known
  }
}
