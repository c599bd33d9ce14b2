/** Yields null once when the next item does not come within `ms`, so that its reader can go on with what it has. */
export async function* withPauses<Item>(items: AsyncIterable<Item>, ms: number): AsyncGenerator<Item | null> {
  const iterator = items[Symbol.asyncIterator]()
  try {
    for (;;) {
      const next = iterator.next()
      if (await isLater(next, ms)) yield null
      const { done = false, value } = await next
      if (done) return
      yield value
    }
  } finally {
    await iterator.return?.()
  }
}

async function isLater(next: Promise<unknown>, ms: number): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined
  const pause = new Promise<true>((resolve) => {
    timer = setTimeout(resolve, ms, true)
  })
  try {
    return await Promise.race([next.then(() => false), pause])
  } finally {
    clearTimeout(timer)
  }
}
