/** ID8: the id of an operator token names its expiry. A revocation names only the id, and so shows for how long it is needed. */

export function datedId(random: string, expiresAt: number): string {
  return `${random}_${Math.ceil(expiresAt)}`
}

/** Infinite for the id of a token of a version before 0.5.0. */
export function expiryInId(id: string): number {
  return Number(/^[\da-f-]{36}_(\d{1,16})$/.exec(id)?.[1] ?? Number.POSITIVE_INFINITY)
}
