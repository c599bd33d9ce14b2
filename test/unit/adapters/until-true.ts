/** Waits for a condition, up to a limit. The error says what it waited for. */
export async function untilTrue(what: string, condition: () => boolean, boundMs = 15_000): Promise<void> {
  const end = performance.now() + boundMs
  while (!condition()) {
    if (performance.now() > end) throw new Error(`not within ${boundMs} ms: ${what}`)
    await new Promise((resolve) => setTimeout(resolve, 2))
  }
}
