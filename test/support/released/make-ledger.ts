/** The part of `make-data.ts` that uses version 4 of the ledger rules. Its network has one node, which ends up with an archive in place of its old blocks. */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { loadKey, type OwnedAction, ownAction } from '../../../node-runtime/src/client/index.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork } from '../e2e/network.ts'
import { CROWD } from '../reference-tree.ts'
import type { LedgerAnswers } from './answers.ts'
import { baton, batonJson, stopNode, WAIT_MS_MAX } from './make-commands.ts'
import { packFolder } from './packed.ts'

const SAMPLE = join(import.meta.dirname, '../../../node-runtime/samples/shipments')
const [FIRST, SECOND] = [join(SAMPLE, 'shipments-1.mjs'), join(SAMPLE, 'shipments-2.mjs')]
const NODE = 'c1-n1'
/** Blocks between the vote for the second module and its first height. */
const AHEAD = 15
const RETENTION = '\n[history]\nkeep = "1s"\n\n[archive]\nfolder = "../archive"\nevery = "10s"\n'

/** @param without as for `packFolder` */
export async function keepLedger(out: string, without: RegExp): Promise<LedgerAnswers> {
  let plainConfig = ''
  const network = await E2eNetwork.start({
    clusters: [1],
    preset: 'metro',
    module: FIRST,
    prepare({ nodes }) {
      plainConfig = readFileSync(nodes[0]!.configFile, 'utf8')
      writeFileSync(nodes[0]!.configFile, `application = "${FIRST}"\n${plainConfig}`)
    },
  })
  try {
    const { folder, configFile, apiAddress } = network.node(NODE).files
    const { genesisFile, owners } = network.files
    const at = (...path: string[]) => join(folder, '..', ...path)
    const config = ['--config', configFile]
    const asked = ['--genesis', genesisFile, '--url', apiAddress]
    const proven = [...asked, '--application', FIRST]
    const [client, ownerKey] = [network.client(), owners[0]!.keyFile]
    const pair = await loadKey(ownerKey)
    const execute = async (...actions: OwnedAction[]) => {
      const { receipt } = await client.execute(pair, actions)
      if (!receipt.ok) throw new Error(`${actions[0]?.kind}: ${receipt.why}`)
      return receipt.height
    }
    const writeUntil = (what: string, isDone: (height: number) => unknown) =>
      waitFor(what, WAIT_MS_MAX, async () => isDone(await execute({ kind: 'put', key: 'filler', value: '' })))
    const ship = (id: string) =>
      execute(ownAction('register', { id, kilograms: 1 }), ownAction('hand-over', { id, to: pair.publicKey }))
    mkdirSync(at('files'))

    await execute(...CROWD.map((key) => ({ kind: 'put', key, value: key }) as const))

    const [readingKey, input] = [at('files/reading.key.json'), at('files/loan.jsonl')]
    await baton('reader', 'create', '--out', readingKey)
    await baton('reader', 'publish', readingKey, '--key', ownerKey, ...proven)
    writeFileSync(input, `${JSON.stringify({ put: { key: 'loan/7', value: 'rate 3.15' } })}\n`)
    await baton('submit', input, '--seal-for', formatAccount(pair.publicKey), '--key', ownerKey, ...proven)

    await baton('application', 'install', SECOND, ...config)
    await waitFor('the module', WAIT_MS_MAX, async () => (await client.status()).application?.installed.length === 2)
    const from = (await ship('first')) + AHEAD
    await baton('application', 'vote', SECOND, '--at', `${from}`, '--owner-key', ownerKey, '--yes', ...asked)
    await writeUntil('the second module', (height) => height >= from)
    const shipped = await ship('second')

    const disclosure = ['--reading-key', readingKey, '--out', at('files/disclosure.json')]
    await baton('reader', 'disclose', 'loan/7', ...disclosure, ...proven)
    await baton('query', 'record', CROWD[0]!, '--save', at('files/split-proof.json'), ...proven)
    await baton('backup', ...config, '--out', at('backup'))

    // The node has the module of genesis in its data folder by now.
    await stopNode(network, NODE)
    writeFileSync(configFile, plainConfig)
    appendFileSync(configFile, RETENTION)
    network.start(NODE)
    await writeUntil('dropped blocks', async () => (await client.status()).blocks!.first > shipped)
    await baton('backup', ...config, '--keep', '2', '--out', at('series'))
    const queries: Record<string, unknown> = {}
    for (const path of [`record/${CROWD[0]}`, 'record/loan/7', 'shipment/first', 'shipment/second']) {
      queries[path] = (await client.query(path)).value
    }
    const modules = (await client.status()).application!.agreed
    await stopNode(network, NODE)

    const printed: Record<string, object> = {}
    for (const path of ['archive', 'backup'])
      printed[path] = await batonJson('verify', at(path), '--genesis', genesisFile)
    for (const part of [NODE, 'archive', 'backup', 'series', 'files']) packFolder(at(part), join(out, part), without)
    return { modules, queries, printed, archiveFolder: at('archive') }
  } finally {
    await network.stop()
  }
}
