/** A user's program for a Worker or a browser. It is bundled with the web file of the client. */
import * as baton from '../../../node-runtime/src/client/index.ts'

interface Given {
  /** Of the test's proxy. */
  readonly origin: string
  readonly options: baton.BatonClientOptions
  /** Text of the key of c1's owner. */
  readonly key: string
  /** Differs between platforms. */
  readonly name: string
}

const PUT = { kind: 'put', key: 'a', value: '1' } as const
const SUBSCRIPTIONS = 8
const outcomeOf = (work: () => unknown) =>
  Promise.resolve()
    .then(work)
    .then(
      () => 'done',
      ({ code, message }) => `${code}: ${message}`,
    )

const SCENES = {
  async failover(client, pair, { origin, name: key }) {
    const written = [await client.execute(pair, { ...PUT, key })]
    const blocks = client.subscribe({ from: written[0]!.height })
    const seen = [(await blocks.next()).value!]
    for (const value of ['kill', 'freeze']) {
      await fetch(`${origin}/${value}`, { signal: AbortSignal.timeout(120_000) })
      written.push(await client.execute(pair, { ...PUT, key, value }))
      while (seen.at(-1)!.height < written.at(-1)!.height) seen.push((await blocks.next()).value!)
    }
    await blocks.return()
    const { value } = await client.provenQuery(`record/${key}`, { minHeight: written.at(-1)!.height })
    return { value, executed: seen.flatMap(({ executed }) => executed).length }
  },
  /** Each subscription writes while it handles its first block, and then waits for the blocks of all these writes. */
  async subscribers(client, pair, { name }) {
    const { height: from } = await client.execute(pair, { ...PUT, key: `${name}/first` })
    const subscriptions = Array.from({ length: SUBSCRIPTIONS }, () => client.subscribe({ from }))
    await Promise.all(subscriptions.map((blocks) => blocks.next()))
    await Promise.all(subscriptions.map((_, at) => client.execute(pair, { ...PUT, key: `${name}/${at}` })))
    return Promise.all(
      subscriptions.map(async (blocks) => {
        const ids: string[] = []
        while (ids.length < SUBSCRIPTIONS) ids.push(...(await blocks.next()).value!.executed.map(({ id }) => id))
        return new Set(ids).size
      }),
    )
  },
  refusals: (_client, _pair, { options }) =>
    Promise.all([
      ...['ca', 'certificate', 'key'].map((name) =>
        outcomeOf(() => new baton.BatonClient({ ...options, tls: { [name]: 'PEM' } })),
      ),
      outcomeOf(() => baton.loadKey('a.json')),
      outcomeOf(() => baton.loadReadingKey('a.json')),
    ]),
  nodes: (client) => outcomeOf(() => client.nodes()),
  prove: (client) => outcomeOf(() => client.provenQuery('record/a')),
  submit: (client) => outcomeOf(() => client.submit(new Uint8Array(100))),
  async sealed(client, _pair, { name }) {
    const [pair, text] = [await baton.generateKeyPair(), baton.newReadingKey()]
    const readingKey = await baton.importReadingKey(text)
    const { reader } = await baton.publishReadingKey(client, pair, readingKey)
    const key = `sealed/${name}`
    const { height } = await client.execute(pair, { kind: 'seal', key, value: '利率 2.90', readers: [reader] })
    return {
      key,
      readingKey: text,
      text: (await baton.openRecord(client, key, readingKey, { minHeight: height }))?.text,
    }
  },
  async revoked(client, pair, { name, options }) {
    const issuer = `did:baton:${options.genesis!.network}:c1:${name}`
    await baton.createDid(client, pair, issuer, { keys: [pair.publicKey] })
    const jwt = await baton.issueCredential(client, pair, { issuer, number: 7 }, { credentialSubject: { a: 1 } })
    const { height: minHeight } = await baton.revokeCredential(client, pair, { issuer, number: 7 })
    return { issuer, jwt, outcome: await outcomeOf(() => baton.verifyCredential(client, jwt, { issuer, minHeight })) }
  },
} satisfies Record<string, (client: baton.BatonClient, pair: baton.KeyPair, given: Given) => Promise<unknown>>

export type Scenes = typeof SCENES

export default {
  async fetch(request: Request): Promise<Response> {
    const given = (await request.json()) as Given & { readonly scene: keyof Scenes }
    const client = new baton.BatonClient(given.options)
    try {
      return Response.json({ result: await SCENES[given.scene](client, await baton.importKey(given.key), given) })
    } catch (error) {
      return Response.json({ error: (error as Error).stack })
    } finally {
      await client.close()
    }
  },
}
