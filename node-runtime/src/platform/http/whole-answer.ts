/** LM10: every HTTP answer of another party is read here. Its request has a signal, which ends the body at the deadline. */

const DECODER = new TextDecoder()

/** @throws Error when the body is longer or is cut short. Its connection is then closed */
export async function wholeAnswer(body: AsyncIterable<Uint8Array>, bytesMax: number): Promise<string> {
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of body) {
    bytes += chunk.length
    if (bytes > bytesMax) throw new Error(`its answer has more than ${bytesMax} bytes`)
    chunks.push(chunk)
  }
  if (chunks.length === 1) return DECODER.decode(chunks[0])
  const whole = new Uint8Array(bytes)
  for (const chunk of chunks.reverse()) {
    bytes -= chunk.length
    whole.set(chunk, bytes)
  }
  return DECODER.decode(whole)
}
