/** A hard fork of the chain of the tests. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const FORKED = 'baton-demo-2'

/** What the announcement of a fork tells each validator to do. */
export function beginAnew(folder: string): void {
  const genesis = join(folder, 'config/genesis.json')
  writeFileSync(genesis, JSON.stringify({ ...JSON.parse(readFileSync(genesis, 'utf8')), chain_id: FORKED }))
  renameSync(join(folder, 'data'), join(folder, 'data-before'))
  mkdirSync(join(folder, 'data'))
  writeFileSync(join(folder, 'data/priv_validator_state.json'), '{"height":"0","round":0,"step":0}')
}
