/** The programs of node-runtime/samples/languages pay once, although their master fails while it has their payment. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { formatAccount } from '@baton/shared/base/codec/account'
import { exportPrivateJwk, generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import { isChangeNotice } from '@baton/shared/trust/change-notice'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { loadKey } from '../../../node-runtime/src/setup/identity/load-key.ts'
import vectors from '../../../shared/formats/signing-vectors.json' with { type: 'json' }
import { E2eNetwork } from '../../support/e2e/network.ts'
import { run } from '../../support/java/maven.ts'
import { readVectors, type Vector } from '../../support/proof-vectors/vector-file.ts'

const FOLDER = join(import.meta.dirname, '../../../node-runtime/samples/languages')
const ASSET = 'c1/eur'
/** Above 32 bits. */
const AMOUNT = 5_000_000_000
/** Its key begins with a zero byte. */
const PAYEE = vectors.keys[2]!.account
let network: E2eNetwork
let payer: KeyPair
let payments = 0

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [2, 1, 1, 1],
    preset: 'metro',
    policy: { settleTimeMs: 1, switchesPerHour: 100 },
  })
  payer = await generateKeyPair()
  writeFileSync(join(network.folder, 'payer.json'), await exportPrivateJwk(payer))
  const owner = await loadKey(join(network.files.folder, 'owners', 'c1.key.pem'))
  const { receipt } = await network.client().execute(owner, [
    { kind: 'asset', asset: ASSET, limit: 100 * AMOUNT },
    { kind: 'issue', asset: ASSET, to: payer.publicKey, amount: 100 * AMOUNT },
  ])
  expect(receipt).toMatchObject({ ok: true })
})
afterAll(() => network?.stop())

/** Passes requests on to a node. For a submission it calls `instead`, and never answers. */
async function inFrontOf(node: string, instead: (pass: () => Promise<Response>, close: () => void) => Promise<void>) {
  const server = createServer(async (request, response) => {
    const url = `http://${network.node(node).files.apiAddress}${request.url}`
    if (request.method === 'GET') return void response.end(await (await fetch(url)).text())
    const init = { method: 'POST', headers: { 'content-type': 'application/cbor' }, body: await buffer(request) }
    await instead(
      () => fetch(url, init),
      () => response.destroy(),
    )
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, server }
}

async function roles() {
  await network.whole()
  const { name: master, epoch } = await network.master('c1')
  const standby = master === 'c1-n1' ? 'c1-n2' : 'c1-n1'
  return { master, epoch, standby, address: network.node(standby).files.apiAddress }
}

async function expectBalance(): Promise<void> {
  await network.agreed()
  const { value } = await network.client().query(`balance/${PAYEE}/${ASSET}`)
  expect(value).toBe(payments * AMOUNT)
}

describe.each([
  ['java', 'Pay.java'],
  ['python3', 'pay.py'],
])('%s', (program, file) => {
  const reference = `Rechnung ${program}/Müller & 发票+1`

  function pay(nodes: string, given: { reference: string; amount?: number; account?: string }) {
    const { amount = AMOUNT, account = PAYEE } = given
    const words = [join(FOLDER, file), nodes, 'payer.json', account, String(amount), ASSET, given.reference]
    const options = { cwd: network.folder, env: { ...process.env, LC_ALL: 'C.UTF-8' }, timeout: 120_000 }
    return new Promise<{ status: unknown; stdout: string; stderr: string }>((resolve) =>
      execFile(program, words, options, (error, stdout, stderr) =>
        resolve({ status: error?.code ?? error?.signal ?? 0, stdout, stderr }),
      ),
    )
  }

  test('[API1] the master dies after the execution and before its answer: the next master gives that receipt', async () => {
    const { master, epoch, address } = await roles()
    let first!: { id: string; height: number }
    const front = await inFrontOf(master, async (pass, close) => {
      front.server.close()
      first = (await (await pass()).json()) as typeof first
      await network.node(master).kill()
      close()
    })
    const run = await pay(`${front.address},${address}`, { reference })
    payments++
    const place = `in transaction ${first.id} at height ${first.height}\n`
    expect(run).toMatchObject({ status: 0, stdout: `paid ${place}` })
    await network.master('c1', epoch + 1)

    const dead = network.node(master).files.apiAddress
    expect(await pay(`${dead},${address}`, { reference })).toMatchObject({ status: 0, stdout: `paid before ${place}` })
    network.start(master)
    await expectBalance()
  })

  test('[API1] the master freezes with the payment: the program stops waiting, and the next master executes it', async () => {
    const { master, epoch, address } = await roles()
    const late = Promise.withResolvers<unknown>()
    const front = await inFrontOf(master, async (pass) => {
      front.server.close()
      network.node(master).freeze()
      late.resolve(pass().catch(() => null))
    })
    const run = await pay(`${front.address},${address}`, { reference: `frozen ${program}` })
    payments++
    expect(run).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/^paid in transaction [0-9a-f]{64} at height \d+\n$/),
    })
    await network.master('c1', epoch + 1)
    network.node(master).thaw()
    await late.promise
    await expectBalance()
  })

  test('[LE22] another amount under the same reference, and a mistyped account, pay nothing', async () => {
    const { address } = await roles()
    const other = await pay(address, { reference, amount: 1 })
    expect(other).toMatchObject({ status: 65, stdout: '', stderr: expect.stringContaining('refused: REFERENCE_USED') })
    const account = formatAccount(payer.publicKey).replace(/.$/, (last) => (last === 'q' ? 'p' : 'q'))
    const mistyped = await pay(address, { reference: 'new', account })
    expect(mistyped).toMatchObject({ status: 64, stderr: expect.stringContaining('the account is mistyped') })
    await expectBalance()
  })
})

test('[API21] proof.py passes the vectors of headers and transactions that have no other notices than changes', async () => {
  const { networks, cases } = readVectors()
  const isInOrder = ({ name }: Vector) => !name.includes('in any order')
  const within = cases.filter(
    (one) => ('header' in one.ask || 'transaction' in one.ask) && isInOrder(one) && one.notices.every(isChangeNotice),
  )
  const file = join(network.folder, 'vectors.json')
  writeFileSync(file, JSON.stringify(within.map((one) => ({ ...one, genesis: networks[one.network]!.genesis }))))
  const script = `
import json, sys, proof
def proven(one):
    trust, (answer,) = proof.Trust(one['genesis']), one['answers'].values()
    try:
        for line in one['notices']: trust.add_change(line)
        if 'transaction' in one['ask']: return trust.receipt(one['ask']['transaction'], answer)
        header = trust.header(answer)
        return {'height': header['height'], 'hash': header['hash'].hex()}
    except proof.FAILURES: return None
print(json.dumps({one['name']: proven(one) for one in json.load(open(sys.argv[1]))}))`
  expect(within.length).toBeGreaterThan(60)
  expect(JSON.parse(await run(FOLDER, 'python3', '-B', '-c', script, file))).toEqual(
    Object.fromEntries(within.map(({ name, proves }) => [name, proves])),
  )
})
