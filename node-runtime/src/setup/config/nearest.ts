import { foldName } from '../../platform/text/check-input.ts'

/** Number of single-letter edits (insert, delete, replace, swap of neighbours) from `a` to `b`. */
export function editDistance(a: string, b: string): number {
  let before: number[] = []
  let row = Array.from({ length: b.length + 1 }, (_, column) => column)
  for (let i = 1; i <= a.length; i++) {
    const next = [i]
    for (let j = 1; j <= b.length; j++) {
      const same = a[i - 1] === b[j - 1] ? 0 : 1
      let cost = Math.min(row[j]! + 1, next[j - 1]! + 1, row[j - 1]! + same)
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) cost = Math.min(cost, before[j - 2]! + 1)
      next.push(cost)
    }
    before = row
    row = next
  }
  return row[b.length]!
}

/** The known name that a misspelled one most likely means; undefined when none is near. */
export function nearest(name: string, known: readonly string[]): string | undefined {
  const folded = foldName(name)
  const ranked = known
    .map((candidate) => ({ candidate, distance: editDistance(folded, foldName(candidate)) }))
    .filter(
      ({ candidate, distance }) => distance <= Math.max(1, Math.floor(Math.max(folded.length, candidate.length) / 3)),
    )
    .sort((a, b) => a.distance - b.distance)
  return ranked[0]?.candidate
}
