import { availableParallelism } from 'node:os'

/** Works on as many items at a time as there are cores. More would take the processor time that nodes need for their heartbeats and votes. */
export async function perCore<Item>(items: readonly Item[], work: (item: Item, at: number) => Promise<void>) {
  const waiting = items.entries()
  const workOnEach = async () => {
    for (const [at, item] of waiting) await work(item, at)
  }
  await Promise.all(Array.from({ length: availableParallelism() }, workOnEach))
}
