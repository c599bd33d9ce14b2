/** What `main.ts` runs on each platform. */
import { BatonClient, type BatonClientOptions, generateKeyPair } from '../../../node-runtime/src/client/index.ts'

export interface Order {
  readonly scene: keyof typeof SCENES
  readonly options: BatonClientOptions
  /** A request to it freezes the master. */
  readonly freeze?: string
}

const WARM_UP_WRITES = 10
const WRITES = 8

async function writer(client: BatonClient) {
  const pair = await generateKeyPair()
  return () => client.execute(pair, { kind: 'put', key: crypto.randomUUID(), value: '1' })
}

/** Each returns the work that is timed. */
const SCENES = {
  async frozen(client: BatonClient, freeze = '') {
    const write = await writer(client)
    for (let done = 0; done < WARM_UP_WRITES; done++) await write()
    await fetch(freeze, { signal: AbortSignal.timeout(60_000) })
    return () => Promise.all(Array.from({ length: WRITES }, write))
  },
  write: (client: BatonClient) => writer(client),
  read: async (client: BatonClient) => () => client.query('record/a'),
}

export default {
  async fetch(request: Request): Promise<Response> {
    const { scene, options, freeze } = (await request.json()) as Order
    const client = new BatonClient(options)
    try {
      const work = await SCENES[scene](client, freeze)
      const began = performance.now()
      await work()
      return Response.json(performance.now() - began)
    } finally {
      await client.close()
    }
  },
}

/** A Durable Object with one client. */
export class Reader {
  #client: BatonClient | undefined

  async fetch(request: Request): Promise<Response> {
    const { url, count } = (await request.json()) as { readonly url: string; readonly count: number }
    this.#client ??= new BatonClient({ urls: [url] })
    const client = this.#client
    await Promise.all(Array.from({ length: count }, () => client.query('record/a')))
    return new Response()
  }
}
