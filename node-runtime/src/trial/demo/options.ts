/** Chains that the demo can run beside its own. */
export const ENGINES = ['cometbft'] as const

export interface DemoOptions {
  readonly once?: boolean
  readonly json?: boolean
  readonly keep?: boolean
  readonly engine?: (typeof ENGINES)[number]
  readonly input?: string
  /** Of the input; a standard name. */
  readonly encoding?: string
  readonly majority?: readonly string[]
  readonly case?: readonly string[]
}
