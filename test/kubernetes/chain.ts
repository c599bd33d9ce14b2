/** A CometBFT chain of two validators, outside the pods. It goes on without the one that moves, whose folder is `old`. */
import { spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BRIDGE, type Resource } from './api-server.ts'
import { run, until } from './run.ts'

const VALIDATORS = [
  { home: 'other', power: '30', port: 26656 },
  { home: 'old', power: '10', port: 26666 },
] as const

export async function startChain(folder: string) {
  const cometbft = (command: string, home: string) => run(['cometbft', command, '--home', home], { cwd: folder })
  const fileOf = (home: string, name: string) => join(folder, home, 'config', name)
  const genesisOf = (home: string) => JSON.parse(readFileSync(fileOf(home, 'genesis.json'), 'utf8'))
  for (const { home } of VALIDATORS) await cometbft('init', home)
  const validators = VALIDATORS.map(({ home, power }) => ({ ...genesisOf(home).validators[0], power }))
  const genesis = JSON.stringify({ ...genesisOf('other'), validators })
  const peer = `${(await cometbft('show-node-id', 'other')).trim()}@${BRIDGE.address}:26656`
  const [, old] = VALIDATORS.map(({ home, port }) => {
    const settings = readFileSync(fileOf(home, 'config.toml'), 'utf8')
      .replace(/:2665([67])"/g, (_, last) => `:${port + Number(last) - 6}"`)
      .replace(/^proxy_app = .*/m, 'proxy_app = "kvstore"')
      .replace(/^addr_book_strict = .*/m, 'addr_book_strict = false')
      .replace(/^allow_duplicate_ip = .*/m, 'allow_duplicate_ip = true')
      .replace(/^persistent_peers = .*/m, `persistent_peers = "${home === 'old' ? peer : ''}"`)
    writeFileSync(fileOf(home, 'config.toml'), settings)
    writeFileSync(fileOf(home, 'genesis.json'), genesis)
    return spawn('cometbft', ['start', '--home', home], { cwd: folder, stdio: 'ignore' })
  })

  const ask = async (path: string) =>
    ((await (await fetch(`http://127.0.0.1:26657/${path}`)).json()) as Resource).result
  const height = async () => Number((await ask('status')).sync_info.latest_block_height)
  const hasVote = async (at: number): Promise<boolean> =>
    (await ask(`commit?height=${at}`)).signed_header.commit.signatures.some(
      ({ validator_address }: Resource) => validator_address === validators[1].address,
    )
  await until('the old validator votes', async () => hasVote((await height()) - 1))
  return { old: old!, height, hasVote }
}
