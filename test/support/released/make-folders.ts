/**
 * Makes data folders with the code of the checkout in which it runs, and records what they hold. Argument: the folder
 * to write into. `test/released/README.md` says when to run it.
 */
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { brotliCompressSync, constants } from 'node:zlib'
import { openSqliteStore } from '../../../node-runtime/src/adapters/sqlite-store.ts'
import { SteadyLoad } from '../e2e/load.ts'
import { E2eNetwork } from '../e2e/network.ts'

const TRANSACTIONS = 20
/** A cluster whose nodes are its own arbiter, so that they have seats. */
const MAJORITY = 'c2'
/** Killed, not stopped: its database keeps its journal, as after a power failure. */
const KILLED = 'c2-n3'

/** An ordinary validator, the master after a failover, and the killed node. */
const KEPT = new Set(['c1-n1', 'c2-n2', KILLED])
const FILES = ['baton.toml', 'genesis.json', 'node.key.json', 'node.certificate.jws', 'node.certificate.x509.pem']
const DATABASES = ['node.db', 'node.db-wal', 'seat.db', 'seat.db-wal']

const out = resolve(process.argv[2] ?? '')
const network = await E2eNetwork.start({ clusters: [1, 3], majorities: [MAJORITY], preset: 'metro' })
try {
  const load = await SteadyLoad.start(network, { perSecond: 20, valueCharacters: 20 })
  await load.more(TRANSACTIONS)
  const { name, epoch } = await network.master(MAJORITY)
  await network.node(name).kill()
  await network.master(MAJORITY, epoch + 1)
  network.start(name)
  await network.whole()
  await load.more(TRANSACTIONS)
  await load.stop()
  await network.agreed()
  await network.node(KILLED).kill()
  for (const { files } of network.nodes) {
    if (files.node === KILLED) continue
    network.signal(files.node, 'SIGTERM')
    await network.ended(files.node)
  }
  const held = network.files.nodes
    .filter(({ node }) => KEPT.has(node))
    .map(({ node, folder, dataFolder }) => {
      keep(folder, join(out, node))
      return { node, ...contentOf(dataFolder) }
    })
  writeFileSync(join(out, 'held.json'), `${JSON.stringify(held, null, 2)}\n`)
} finally {
  await network.stop()
}
process.exit()

function keep(from: string, to: string): void {
  mkdirSync(join(to, 'data'), { recursive: true })
  for (const file of FILES) copyFileSync(join(from, file), join(to, file))
  for (const file of DATABASES.map((name) => join('data', name)).filter((name) => existsSync(join(from, name)))) {
    writeFileSync(join(to, `${file}.br`), compressed(readFileSync(join(from, file))))
  }
}

/** A journal repeats whole pages, which only a compression window as large as the journal can use. */
function compressed(bytes: Uint8Array): Uint8Array {
  return brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS } })
}

function contentOf(folder: string) {
  const store = openSqliteStore({ folder })
  const height = store.tip()
  const { hash, result } = store.block(height)!
  const { own, base, entries } = store.load()
  const last = entries.at(-1) ?? base
  store.close()
  return { height, hash, result, own, log: { index: last.index, hash: last.hash } }
}
