import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { parseAddress } from '../../../node-runtime/src/platform/sockets/address.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const FEW_FILES = pathToFileURL(join(import.meta.dirname, '../../support/e2e/few-files.ts')).href
const FILES = 256
const AGAIN_MS = 1_000

/** Keeps more silent connections open than the node may have files, until the test ends. */
function occupy(address: string): void {
  const sockets = new Set<Socket>()
  const fill = () => {
    while (sockets.size < FILES + 50) {
      const socket = connect({ ...parseAddress(address)!, localAddress: '127.0.0.2' })
      sockets.add(socket)
      socket
        .resume()
        .on('error', () => {})
        .once('close', () => sockets.delete(socket))
    }
  }
  fill()
  const again = setInterval(fill, AGAIN_MS)
  onTestFinished(() => {
    clearInterval(again)
    for (const socket of sockets) socket.destroy()
  })
}

test('[LM2] with few open files, silent connections at both ports keep out neither a restarted standby nor a client', async () => {
  const environment = {
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${FEW_FILES}`.trim(),
    BATON_TEST_FILES: String(FILES),
  }
  const network = await E2eNetwork.start({ clusters: [2], preset: 'wan', environmentOf: () => environment })
  onTestFinished(() => network.stop())
  const { name } = await network.master('c1')
  const eventOf = (kind: string) => network.events(name).find(({ event }) => event === kind)
  expect(eventOf('few-open-files')).toMatchObject({ limit: FILES, clients: 85, strangers: 42 })
  const { api, peer } = eventOf('started') as unknown as { api: string; peer: string }
  occupy(api)
  occupy(peer)
  await waitFor('the count of closed connections', 20_000, async () => {
    const metrics = await (await fetch(`http://${api}/metrics`)).text()
    return /^baton_limit_reached_total\{limit="api-connections"\} [1-9]/m.test(metrics)
  })
  const standby = name === 'c1-n1' ? 'c1-n2' : 'c1-n1'
  network.signal(standby, 'SIGTERM')
  await network.ended(standby)
  network.start(standby)
  await network.whole()
  const load = await SteadyLoad.start(network, { perSecond: 20 })
  await load.more(20)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(network.logOf(name)).not.toContain('EMFILE')
})
