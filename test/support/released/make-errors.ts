/** The part of `make-data.ts` in which each kind of arbiter counts the errors of a master with a slow disk, and replaces it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { ErrorLists } from '@baton/shared/formats/node-errors'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork, type E2eOptions } from '../e2e/network.ts'
import type { FaultAnswers } from './answers.ts'
import { keepAuthority } from './kept-authority.ts'
import { WAIT_MS_MAX } from './make-commands.ts'
import { packFolder } from './packed.ts'

const SLOW = 'c1-n1'
const NOT_SEAT = /^(?!seat\.db(-wal)?$)/

/** @param without as for `packFolder` */
export async function keepErrors(out: string, without: RegExp): Promise<FaultAnswers['errors']> {
  const [authority, seat] = await Promise.all([
    replaceSlowMaster({ clusters: [2] }, (network) => keepAuthority(network, join(out, 'authority'), without)),
    replaceSlowMaster({ clusters: [3], majorities: ['c1'] }, (network, master) =>
      packFolder(network.node(master).files.dataFolder, join(out, 'seat'), NOT_SEAT),
    ),
  ])
  return { authority, seat }
}

async function replaceSlowMaster(
  options: E2eOptions,
  keep: (network: E2eNetwork, master: string) => unknown,
): Promise<ErrorLists> {
  const network = await E2eNetwork.start({
    ...options,
    preset: 'metro',
    prepare({ nodes }) {
      const { configFile } = nodes.find(({ node }) => node === SLOW)!
      writeFileSync(configFile, readFileSync(configFile, 'utf8').replace('[debug]', '[debug]\ninjectFsyncMs = 150'))
    },
  })
  try {
    const [client, pair] = [network.client(), await generateKeyPair()]
    const { node, errors, failures } = await waitFor('a switch for errors', WAIT_MS_MAX, async () => {
      await client.execute(pair, { kind: 'put', key: 'filler', value: '' })
      const status = await network.status((await network.master('c1')).name)
      return status?.failures?.length && status.node !== SLOW ? status : undefined
    })
    await Promise.all(network.nodes.map((one) => one.kill()))
    await keep(network, node)
    return { errors, failures }
  } finally {
    await network.stop()
  }
}
