/** Requests that run at the same time. */

/** Like `Promise.all`, but nothing is still running when it rejects. */
export async function allEnded<Value>(running: readonly Promise<Value>[]): Promise<Value[]> {
  await Promise.allSettled(running)
  return Promise.all(running)
}

/** The results in the order of the items, of which `size` are asked for at a time. */
export async function inBatches<Item, Found>(
  items: readonly Item[],
  size: number,
  find: (item: Item) => Promise<Found>,
): Promise<Found[]> {
  const found: Found[] = []
  for (let at = 0; at < items.length; at += size) found.push(...(await allEnded(items.slice(at, at + size).map(find))))
  return found
}
