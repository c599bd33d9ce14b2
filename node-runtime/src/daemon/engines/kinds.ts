import { cometbft } from './cometbft/kind.ts'
import type { EngineKind } from './engine-kind.ts'
import { exec } from './exec/kind.ts'
import { guarded } from './guarded/kind.ts'

/** Every kind of engine. */
export const ENGINE_KINDS: readonly EngineKind[] = [cometbft, exec, guarded]

/** @param settings a table or a configuration that has passed the schema */
export function engineKind(settings: { readonly kind: string }): EngineKind {
  return ENGINE_KINDS.find(({ name }) => name === settings.kind)!
}
