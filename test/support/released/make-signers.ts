/** The part of `make-data.ts` with validators whose hosts never have the whole key. No node runs, and no HSM is needed. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@baton/shared/base/ids'
import { WrongPins } from '../../../node-runtime/src/daemon/engines/hsm/wrong-pins.ts'
import { sharePaths } from '../../../node-runtime/src/daemon/engines/shares/share-paths.ts'
import { CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { horcruxShards } from '../engines/horcrux.ts'
import { keyUri } from '../engines/softhsm.ts'
import type { FaultAnswers } from './answers.ts'
import { baton } from './make-commands.ts'
import { BLOCK_MS, putCometbftInPath } from './make-validator.ts'
import { packFolder } from './packed.ts'
import { shardHosts } from './shard-hosts.ts'

const NODES = ['n1', 'n2', 'n3'] as NodeId[]
const WRONG_PIN = '271828'

/** @param without as for `packFolder` */
export async function keepSigners(out: string, without: RegExp): Promise<FaultAnswers['signers']> {
  putCometbftInPath()
  const folder = mkdtempSync(join(tmpdir(), 'baton-signers-'))
  const chain = await CometbftChain.create(join(folder, 'chain'), { old: ['old'] }, BLOCK_MS)
  try {
    const home = chain.home('old').folder
    const key = readFileSync(join(home, 'config/priv_validator_key.json'), 'utf8')
    const at = (cluster: string, ...path: string[]) => join(folder, cluster, 'nodes', ...path)
    const init = ['cometbft', 'init', home, '--program', 'cometbft', '--hosts', '127.0.0.1,127.0.0.2,127.0.0.3']
    const keep = (cluster: string, node: string) => {
      const config = at(cluster, node, 'baton.toml')
      // `init` writes where this machine has the program.
      writeFileSync(config, readFileSync(config, 'utf8').replace(/"\/.*\/cometbft"/, '"cometbft"'))
      rmSync(at(cluster, node, 'engine'), { recursive: true })
      packFolder(at(cluster, node), join(out, cluster, node), without)
    }

    await baton(...init, '--shares', '--out', join(folder, 'horcrux'))
    for (const [index, shard] of horcruxShards(key, 2, NODES.length).entries()) {
      const file = join(folder, 'shard.json')
      writeFileSync(file, shard, { mode: 0o600 })
      await baton('cometbft', 'add-share', file, '--config', at('horcrux', NODES[index]!, 'baton.toml'))
    }
    const hosts = shardHosts(NODES.map((node) => ({ node, dataFolder: at('horcrux', node, 'data') })))
    // The exchange is interrupted when the first host has its share.
    for (const { exchange, dataFolder } of [...hosts, ...hosts]) {
      exchange.advance()
      if (sharePaths(dataFolder).length > 0) break
    }
    for (const node of NODES) keep('horcrux', node)

    await baton(...init, '--hsm', keyUri('hsm.pin'), '--out', join(folder, 'hsm'))
    writeFileSync(at('hsm', 'n1/hsm.pin'), `${WRONG_PIN}\n`)
    new WrongPins(at('hsm', 'n1/data'), 'validator').add(WRONG_PIN)
    keep('hsm', 'n1')
    return { publicKey: JSON.parse(key).pub_key.value }
  } finally {
    chain.stop()
    rmSync(folder, { recursive: true })
  }
}
