/** Clients of the last release that go on paying while a test upgrades their network. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import { expect, onTestFinished } from 'vitest'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { commandWithin } from '../e2e/command.ts'
import type { E2eNetwork } from '../e2e/network.ts'
import { keyOf } from '../heavy-transactions.ts'
import { releasedClient } from './programs.ts'

const ASSET = 'c1/eur'
const ROWS = 5

/** Repeats `step` until it is stopped. A step that fails ends the repetition, and `more` and `stop` throw its error. */
function repeat(step: (number: number) => Promise<void>) {
  let [done, isStopped] = [0, false]
  const ended = (async () => {
    for (; !isStopped; done++) await step(done)
  })()
  ended.catch(() => undefined)
  const stop = async () => {
    isStopped = true
    await ended
    return done
  }
  onTestFinished(() => stop().then(() => undefined))
  return {
    stop,
    async more() {
      const goal = done + 1
      await Promise.race([ended, waitFor('a released client', 120_000, () => done >= goal || isStopped)])
    },
  }
}

function notYet(error: { readonly code?: string }): undefined {
  if (error.code !== 'NOT_FOUND') throw error
}

/** The library and `baton submit`, each paying an account of its own. */
export async function startOldClients(network: E2eNetwork, owner: KeyPair) {
  const { library, command } = await releasedClient(network.folder)
  const { genesis, nodes, owners } = network.files
  const urls = nodes.map(({ apiAddress }) => apiAddress)
  const client = new library.BatonClient({ urls, genesis, route: 'masters', retryForMs: 60_000 })
  onTestFinished(() => client.close())
  const [payer, ofLibrary, ofCommand] = await Promise.all([generateKeyPair(), generateKeyPair(), generateKeyPair()])
  const issues = [payer, owner].map(({ publicKey: to }) => ({ kind: 'issue', asset: ASSET, to, amount: 1e6 }) as const)
  await client.execute(owner, [{ kind: 'asset', asset: ASSET, limit: 2e6 }, ...issues])
  const balanceOf = ({ publicKey }: KeyPair) => `balance/${publicKey}/${ASSET}`

  const calls = repeat(async (number) => {
    const pay = { kind: 'pay', to: ofLibrary.publicKey, amount: 1, asset: ASSET } as const
    const { id, receipt } = await client.execute(payer, [pay, { kind: 'put', key: 'paid', value: `${number}` }])
    expect(receipt).toMatchObject({ ok: true })
    // The receipt may come from a master that has executed the block before the one that is asked now.
    const proven = () => client.provenTransaction(id).catch(notYet)
    expect(await waitFor(`the proof of ${id}`, 15_000, proven)).toMatchObject({ id, height: receipt.height })
    await client.provenQuery(balanceOf(ofLibrary))
  })
  const files = repeat(async (number) => {
    const file = join(network.folder, `payments-${number}.jsonl`)
    writeFileSync(
      file,
      `${JSON.stringify({ pay: { to: ofCommand.publicKey, amount: 1, asset: ASSET } })}\n`.repeat(ROWS),
    )
    // The command asks before it repeats the payments of another file.
    const options = ['--key', owners[0]!.keyFile, '--url', urls.join(), '--yes']
    expect(await commandWithin(120_000, command, 'submit', file, ...options)).toMatchObject({ status: 0 })
  })
  return {
    client,
    more: () => Promise.all([calls.more(), files.more()]),
    /** The command pays so many new accounts, each with a reference, in one transaction. */
    async payInvoices(count: number) {
      const file = join(network.folder, 'invoices.jsonl')
      const line = (at: number) =>
        JSON.stringify({ pay: { to: keyOf(at), amount: 1, asset: ASSET, reference: `${at}` } })
      writeFileSync(file, Array.from({ length: count }, (_, at) => line(at)).join('\n'))
      const options = ['--key', owners[0]!.keyFile, '--url', urls.join()]
      expect(await commandWithin(120_000, command, 'submit', file, ...options)).toMatchObject({ status: 0 })
    },
    async expectPaidOnce() {
      const paid = [await calls.stop(), ROWS * (await files.stop())]
      await network.agreed()
      const balances = await Promise.all([ofLibrary, ofCommand].map((pair) => client.query(balanceOf(pair))))
      expect(balances.map(({ value }) => value)).toEqual(paid)
    },
  }
}
