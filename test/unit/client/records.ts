/** Keys for the tests of lists. Both libraries get the same ones. */
import { type ProvingNode, SELLER } from './proving-node.ts'

/** UTF-16 sorts the emoji before U+FFFF, and UTF-8 after it. The last key has the greatest length. */
export const ODD_KEYS = [
  ...['o', 'o/', 'o//', 'o/a', 'o/a b', 'o/a+b', 'o/%', 'o/%2F', 'o/;after=x', 'o/?&#=', 'o/é', 'o0', 'p'],
  ...['o/\ud7ff', 'o/\ue000', 'o/\uffff', 'o/\uffffz', 'o/🧾', 'o/🧾z', 'o/\u{10ffff}', 'o/\u{10ffff}z', '\u{10ffff}'],
  `long/${'应'.repeat(251)}`,
]
export const ODD_PREFIXES = [
  ...['', 'none', 'o', 'o/', 'o/a ', 'o/%', 'o/;', 'o/\ud7ff', 'o/\uffff', 'o/🧾', 'o/\u{10ffff}', '\u{10ffff}'],
  ODD_KEYS.at(-1)!,
]

/** Each key once. */
export function inKeyOrder(keys: readonly string[]): string[] {
  return [...new Set(keys)].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
}

/** Writes the records in one block, which an empty one certifies. */
export async function writeRecords(node: ProvingNode, keys: readonly string[], value = 'v'): Promise<void> {
  await node.decide(...keys.map((key) => [SELLER, { kind: 'put', key, value }] as const))
  await node.decide()
}
