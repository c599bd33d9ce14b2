/** SP2: what a node says of how well it could do the job of a master. */

/**
 * From the worst to the best:
 * - `isolated`: no quorum can form around the node. It has links to nodes of too few voters, or may not continue alone and has no link in its cluster.
 * - `stranded`: it has links to too few masters that can vote.
 * - `linked`: it has links to enough of them. A master never says more.
 * - `settled`: enough of them are `linked` themselves, so they will not be replaced.
 */
export const FITNESS = ['isolated', 'stranded', 'linked', 'settled'] as const
export type Fitness = (typeof FITNESS)[number]

/**
 * Whether a node can vote for its cluster. `unsure`: the control plane has not lately heard it as master, and it does not hear one of its standbys, which may be taking over.
 * `no`: it is no master, recovers, waits for logs, may not continue alone, or is like that with an arbiter of its own.
 */
export const ABILITIES = ['yes', 'unsure', 'no'] as const
export type Ability = (typeof ABILITIES)[number]

/**
 * - `no-session`: an unfit master cannot make a fitter node its standby (RG12).
 * - `borrowed`: a follower is unfit itself, and counts as `linked` because it leads to a fit node.
 */
export const FITNESS_NOTES = ['no-session', 'borrowed'] as const
export type FitnessNote = (typeof FITNESS_NOTES)[number]

/** A fitness, and for how long the node has had it. For a standby, a better one counts too. */
export interface LastingFitness {
  readonly fitness: Fitness
  readonly forMs: number
}

/** What a standby says in its claim about itself and its master. */
export interface Comparison extends LastingFitness {
  /** The place of its cluster among the members, from 0. */
  readonly turn: number
  /** What the master has told it. Missing without a link. */
  readonly master?: LastingFitness | undefined
}
