/** What ends a problem, in a form that a program can follow (DG4). Every text of a remedy is rendered from this. */

/** What an operator does outside Baton. A later version may have more. */
export const ACTS = [
  'start',
  'stop',
  /** Kill the process if it does not stop. */
  'restart',
  /** The hosts or their links are unreachable. Which of the two is not known. */
  'fix-network',
  'start-control-plane',
  'free-space',
  /** `what` names the key of baton.toml, or the problems of the file. */
  'fix-setting',
  /** Mount, owner or permissions. `what` names the path, where it is known. */
  'fix-files',
  /** Load, memory, disk or clock. */
  'fix-host',
  /** With `what`, its process ends by itself. */
  'fix-engine',
  /** The connection to the token, its PIN, or its key. */
  'fix-hsm',
  /** Run the timer's service or the job that takes the backups. */
  'back-up',
  'upgrade',
  /** Make sure that no earlier process or copy of these nodes runs. */
  'fence',
  /** Baton cannot choose the steps. `what` names the page of the manual. */
  'decide',
] as const

export type Act = (typeof ACTS)[number]

export type Step =
  /** Baton repairs this by itself. The time counts from the first diagnosis that has this step, if no further fault comes. */
  /** `isHeldUp`: that time begins when an operator has ended the other problems. */
  | { readonly kind: 'wait'; readonly withinMs: number; readonly isHeldUp?: true }
  /** `on`: in the folder of that node, as its user. Null: on any machine, with an operator token of `cluster`. */
  | {
      readonly kind: 'run'
      readonly command: string
      readonly on: string | null
      readonly cluster?: string
      /** The command undoes what an operator has ordered. Every text says that before it, whichever problem has the step. */
      readonly undoes?: 'pause' | 'eviction'
    }
  /** `on`: the nodes concerned. Empty if there are none, or if they are not known. */
  | { readonly kind: 'act'; readonly act: Act; readonly on: readonly string[]; readonly what?: string }

export interface Remedy {
  /** In order. */
  readonly steps: readonly Step[]
  /** If a step is impossible or has not helped. */
  readonly otherwise: readonly Step[]
}
