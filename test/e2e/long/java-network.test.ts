/** The Java library pays and follows on real processes, while masters are killed and frozen, and while the members change. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { exportPrivateJwk, generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId } from '@baton/shared/base/ids'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import {
  BatonClient,
  importReadingKey,
  loadKey,
  newReadingKey,
  openRecord,
  publishReadingKey,
} from '../../../node-runtime/src/client/index.ts'
import { decideChange, untilStanding } from '../../../node-runtime/src/trial/local-network/members.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { type Java, startJava, withoutNulls } from '../../support/java/driver.ts'
import { MAVEN_MS, ROOT, run } from '../../support/java/maven.ts'
import type { Json } from '../../unit/client/proving-node.ts'

const MODULE = join(ROOT, 'node-runtime/samples/shipments/shipments-1.mjs')
const [C4, C5] = ['c4', 'c5'] as unknown as [ClusterId, ClusterId]
const ASSET = 'c1/eur'
const PAYERS = 16
/** Above 32 bits. */
const AMOUNT = 5_000_000_000
const [payer, payee] = [await generateKeyPair(), await generateKeyPair()]
let network: E2eNetwork
let java: Java
let key: string

const withModule = (config: string) =>
  writeFileSync(config, `application = "${MODULE}"\n${readFileSync(config, 'utf8')}`)
const clientOf = (...names: string[]) =>
  java.client({
    genesis: network.files.genesis,
    nodes: names.map((name) => network.node(name).files.apiAddress),
    retryForMs: 60_000,
  })

beforeAll(async () => {
  java = await startJava()
  network = await E2eNetwork.start({
    clusters: [2, 2, 1, 1],
    preset: 'metro',
    policy: { settleTimeMs: 1, switchesPerHour: 100 },
    module: MODULE,
    prepare: ({ nodes }) => {
      for (const { configFile } of nodes) withModule(configFile)
    },
  })
  key = join(network.folder, 'payer.json')
  writeFileSync(key, await exportPrivateJwk(payer))
  const actions = [
    { kind: 'asset', asset: ASSET, limit: 1e6 * AMOUNT },
    { kind: 'issue', asset: ASSET, to: payer.publicKey, amount: 1e6 * AMOUNT },
  ]
  await (await clientOf('c1-n1')).call('execute', { key: network.files.owners[0]!.keyFile, actions })
}, MAVEN_MS)
afterAll(async () => {
  java?.stop()
  await network?.stop()
})

test('[API20, API24, API31] under load masters are killed and frozen: each payment executes once, and each follower sees it once', async () => {
  const client = await clientOf('c1-n1', 'c1-n2')
  const followers = [await client.follow('0'), await client.follow('0', { filter: { account: payee.publicKey } })]
  const receipts = new Map<string, Json>()
  let [isStopped, last] = [false, Number.POSITIVE_INFINITY]
  const payment = (reference: string) => ({
    key,
    reference,
    actions: [{ kind: 'pay', asset: ASSET, to: payee.publicKey, amount: AMOUNT }],
  })
  const paying = Array.from({ length: PAYERS }, async (_, thread) => {
    for (let number = 0; !isStopped; number++)
      receipts.set(`${thread}-${number}`, await client.call('execute', payment(`${thread}-${number}`)))
  })
  const following = followers.map(async (follower) => {
    const blocks: Json[] = []
    while (blocks.length < last) blocks.push((await follower.call('take', 1))[0].item)
    return blocks
  })
  const more = async () => {
    const wanted = receipts.size + 3 * PAYERS
    await Promise.race([
      ...paying,
      ...following,
      expect.poll(() => receipts.size, { timeout: 60_000 }).toBeGreaterThan(wanted),
    ])
  }

  for (const [cluster, fault] of [
    ['c1', 'freeze'],
    ['c1', 'kill'],
    ['c1', 'kill'],
    ['c2', 'freeze'],
  ] as const) {
    await more()
    const { name, epoch } = await network.master(cluster)
    await network.node(name)[fault]()
    await network.master(cluster, epoch + 1)
    await more()
    if (fault === 'kill') network.start(name)
    else network.node(name).thaw()
    await network.whole()
  }
  isStopped = true
  await Promise.all(paying)
  last = Math.max(...[...receipts.values()].map(({ height }) => height))

  const balance = await client.call('read', { path: `balance/${payee.publicKey}/${ASSET}`, minHeight: last })
  expect(balance.value).toBe(receipts.size * AMOUNT)
  for (const blocks of await Promise.all(following)) {
    expect(blocks.map(({ height }) => height)).toEqual(blocks.map((_, at) => at + 1))
    const paid = blocks.flatMap(({ transactions }) => transactions).filter(({ actions }) => actions[0].kind === 'pay')
    expect(paid).toHaveLength(receipts.size)
    expect(new Map(paid.map(({ actions, receipt }) => [actions[0].reference, receipt]))).toEqual(receipts)
  }
  expect(await client.call('execute', payment('0-0'))).toEqual({ ...receipts.get('0-0'), repeated: true })
})

test('[LE37, API31] events go on from a checkpoint inside a block, and an entry of the application is proven', async () => {
  const client = await clientOf('c2-n1', 'c2-n2')
  const actions = ['a1', 'b1', 'a2', 'a3'].map((id) => ({
    kind: 'call',
    name: 'register',
    arguments: { id, kilograms: 7 },
  }))
  const { height } = await client.call('execute', { key, reference: 'shipments', actions })
  const topic = 'shipment/a'
  const all = await (await client.follow(`${height - 1}`, { topic })).call('take', 3)
  expect(all.map(({ item }: Json) => item.topic)).toEqual(['a1', 'a2', 'a3'].map((id) => `shipment/${id}/registered`))
  expect(await (await client.follow(all[0].checkpoint, { topic })).call('take', 2)).toEqual(all.slice(1))
  const [filtered] = await (await client.follow(`${height - 1}`, { filter: { event: 'shipment/b' } })).call('take', 1)
  expect(filtered.item.transactions).toMatchObject([{ actions: [...actions, { kind: 'once' }] }])
  const { value } = await client.call('read', { path: 'shipment/a1', minHeight: height })
  expect(JSON.parse(Buffer.from(value, 'base64url').toString())).toEqual(all[0].item.data)
})

test('[SE1, SE2, SE4, SE5] each library opens what the other has sealed, and knows a repeat of the other', async () => {
  const { genesis } = network.files
  const [client, other] = [
    await clientOf('c1-n1', 'c1-n2'),
    new BatonClient({
      urls: [network.node('c2-n1').files.apiAddress],
      genesis,
      application: (await import(MODULE)).default,
    }),
  ]
  onTestFinished(() => other.close())
  const readingKey = join(network.folder, 'reading.json')
  writeFileSync(readingKey, newReadingKey())
  const ofOther = await importReadingKey(newReadingKey())
  const readers = [
    await client.call('publish', { key, readingKey, label: 'desk' }),
    (await publishReadingKey(other, payee, ofOther)).reader,
  ]
  const text = 'rate 3.15\n請求書 🧾'
  const sealing = (record: string, names = readers) =>
    [{ kind: 'seal', key: record, value: text, readers: names }] as const

  const first = await client.call('execute', { key, reference: 'by-java', actions: sealing('by/java') })
  expect(await openRecord(other, 'by/java', ofOther, { minHeight: first.height })).toMatchObject({ text, readers })
  expect(await other.execute(payer, sealing('by/java'), { reference: 'by-java' })).toMatchObject({
    id: first.id,
    repeated: true,
  })
  const { receipt } = await other.execute(payer, sealing('by/other', readers.slice(0, 1)), { reference: 'by-other' })
  const repeat = { key, reference: 'by-other', actions: sealing('by/other', readers.slice(0, 1)) }
  expect(await client.call('execute', repeat)).toEqual({ ...receipt, repeated: true })
  expect(await client.call('opened', { record: 'by/other', readingKey })).toEqual({
    text,
    readers: readers.slice(0, 1),
  })

  await expect(openRecord(other, 'by/other', ofOther)).rejects.toMatchObject({ refusal: 'NOT_A_READER' })
  const { height } = await client.call('reseal', { key, record: 'by/other', readingKey, readers: readers.slice(1) })
  expect(await openRecord(other, 'by/other', ofOther, { minHeight: height })).toMatchObject({ text, version: 2 })
  const unpublished = sealing('by/nobody', [formatAccount(payer.publicKey)])
  await expect(client.call('execute', { key, actions: unpublished })).rejects.toMatchObject({
    type: 'SealException',
    code: 'NO_KEY',
  })
})

test('[MB6, API31] after a member has joined and a founder has left, Java and Python prove from genesis alone', async () => {
  const staying = network.client(['c1-n1', 'c1-n2'])
  const running = await clientOf('c1-n1', 'c1-n2')
  const follower = await running.follow('0')
  await follower.call('take', 1)
  const { member, nodeKeys } = await network.newcomer({ cluster: C5, nodes: 1, preset: 'metro' })
  withModule(network.node('c5-n1').files.configFile)
  await decideChange(network.files, staying, { kind: 'admit', member })
  network.start('c5-n1')
  await decideChange(network.files, staying, { kind: 'promote', cluster: C5, nodeKeys })
  await untilStanding(staying, C5, 'voter')
  await decideChange(network.files, staying, { kind: 'remove', cluster: C4, reason: 'leaves' })
  await untilStanding(staying, C4, 'former')
  // Every further block needs the vote of the newcomer.
  await network.node('c3-n1').kill()
  const { height } = await running.call('execute', { key, actions: [{ kind: 'put', key: 'after', value: 'changes' }] })
  expect((await follower.call('take', height - 1)).at(-1).item).toMatchObject({
    height,
    transactions: [{ receipt: { ok: true } }],
  })

  const fresh = await clientOf('c5-n1')
  const owners = [(await loadKey(network.files.owners[3]!.keyFile)).publicKey, ...member.ownerKeys, payer.publicKey]
  for (const path of [
    'record/after',
    ...owners.flatMap((one) => ['key', 'minter', 'guardian'].map((kind) => `${kind}/${one}`)),
  ]) {
    expect((await fresh.call('read', { path, minHeight: height })).value, path).toEqual(
      withoutNulls((await staying.query(path)).value),
    )
  }
  expect((await fresh.call('members')).sets.at(-1)).toMatchObject({
    number: 4,
    voters: ['c1', 'c2', 'c3', 'c5'],
    former: ['c4'],
  })

  const words = [
    network.node('c5-n1').files.apiAddress,
    key,
    formatAccount(payee.publicKey),
    '1',
    ASSET,
    'python',
    network.files.genesisFile,
  ]
  expect(await run(ROOT, 'python3', '-B', 'node-runtime/samples/languages/pay.py', ...words)).toMatch(
    /^paid in .*, proven from genesis\n$/,
  )
})
