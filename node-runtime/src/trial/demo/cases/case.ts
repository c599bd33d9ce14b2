/** A case of the demo: a fault or a planned change. Each case is a module of its own; `index.ts` lists them. */

import type { NetworkFiles } from '../../../operator/network/init.ts'
import type { Load } from '../../local-network/load/load.ts'
import type { DemoNetwork, Relayed } from '../../local-network/network.ts'
import type { Tell } from '../faults.ts'
import type { Fault } from '../figures.ts'

export interface CaseContext {
  readonly network: DemoNetwork
  readonly load: Load
  /** Prints a line of progress. */
  readonly tell: Tell
}

export interface DemoCase {
  readonly name: string
  /** One line for `--help`. */
  readonly summary: string
  /** What Baton does, for the table at the end. The case waits until that has happened. */
  readonly response?: string
  /** `default`: runs unless cases are named. `control`: damages the run on purpose, to show that the checker notices. */
  readonly kind: 'default' | 'named' | 'control'
  /** `load`: while transactions are in flight. `end`: after all are acknowledged and all nodes agree, before the check. */
  readonly when: 'load' | 'end'
  /** Clusters that must be their own arbiter in this case (MJ1). */
  readonly majorities?: readonly string[]
  /** As the first case, it needs a standby only in this cluster. The other followers start after it, so that the user soon sees a failover. */
  readonly onlyStandbyOf?: string
  /** The case cuts `network.siteLink`. */
  readonly cutsSiteLink?: true
  /** The members that only dial in this case, and their relays. */
  readonly relayed?: Relayed
  /** Shares of the input; default 1. A long case needs more, or it would end without load. */
  readonly shares?: number
  /** Why the case does not run with another engine than the built-in one. */
  readonly notWithEngine?: string
  /** Changes the files of a network that has not started. */
  prepare?(files: NetworkFiles): void
  /** Returns when the network is whole again, or is meant to stay damaged. Null when there is no outage to measure. */
  run(context: CaseContext): Promise<Fault | null>
}
