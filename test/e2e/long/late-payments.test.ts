/** A run of payments without references is resumed after the only node has dropped its blocks. */

import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { expect, onTestFinished, test } from 'vitest'
import { generateKeyPair, loadKey } from '../../../node-runtime/src/client/index.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const NODE = 'c1-n1'
const asset = 'c1/eur'

test('[CLI7, DG4] each remedy for a payment in a dropped block pays the rest of its file, and nothing twice', async () => {
  const network = await E2eNetwork.start({
    clusters: [1],
    prepare({ nodes, folder }) {
      const archive = JSON.stringify(join(folder, 'archive'))
      appendFileSync(nodes[0]!.configFile, `\n[history]\nkeep = "2s"\n[archive]\nfolder = ${archive}\n`)
    },
  })
  onTestFinished(() => network.stop())
  const { folder, owners, genesisFile } = network.files
  const [client, key, to] = [network.client(), join(folder, 'payer.json'), (await generateKeyPair()).publicKey]
  await baton('key', 'create', '--out', key)
  const payer = await loadKey(key)
  await client.execute(await loadKey(owners[0]!.keyFile), [
    { kind: 'asset', asset, limit: 10_000 },
    { kind: 'issue', asset, to: payer.publicKey, amount: 10_000 },
  ])
  const submit = (name: string, amounts: readonly number[], ...more: string[]) => {
    writeFileSync(
      join(folder, name),
      amounts.map((amount) => JSON.stringify({ pay: { to: formatAccount(to), amount, asset } })).join('\n'),
    )
    return baton(
      'submit',
      join(folder, name),
      '--key',
      key,
      '--url',
      network.node(NODE).files.apiAddress,
      '--no-references',
      '--retry-for',
      '3',
      ...more,
    )
  }
  for (const [name, amount] of Object.entries({ 'a.jsonl': 1, 'b.jsonl': 10 })) {
    expect(await submit(name, [amount])).toMatchObject({ status: 0 })
    // A run that is killed before the answer leaves this progress file.
    const progress = join(folder, `${name}.progress`)
    writeFileSync(progress, readFileSync(progress, 'utf8').replace(/^\{"done".*/ms, ''))
  }
  const { height } = await client.status()
  const first = async () => {
    await client.execute(payer, { kind: 'put', key: 'filler', value: '' })
    return (await client.status()).blocks?.first
  }
  await expect.poll(first, { timeout: 90_000, interval: 250 }).toBeGreaterThan(height)
  // The receipts of dropped blocks go with the next write of the tables, and so with a stop.
  network.signal(NODE, 'SIGTERM')
  await network.ended(NODE)
  network.start(NODE)
  await network.whole()

  const refusal = { status: 65, errors: expect.stringMatching(/add --archive FOLDER.*remove them from the file/s) }
  expect(await submit('a.jsonl', [1, 100])).toMatchObject(refusal)
  const archive = ['--archive', join(folder, 'archive'), '--genesis', genesisFile]
  expect(await submit('a.jsonl', [1, 100], ...archive)).toMatchObject({ status: 0 })
  expect(await submit('b.jsonl', [10, 1_000])).toMatchObject(refusal)
  expect(await submit('b.jsonl', [1_000], '--yes')).toMatchObject({ status: 0 })
  expect((await client.query(`balance/${to}/${asset}`)).value).toBe(1_111)
})
