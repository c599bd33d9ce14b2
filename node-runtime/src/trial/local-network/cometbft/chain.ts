/** CometBFT nodes with the built-in `kvstore`, on free ports of this machine: some under Baton, others with their own signer. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { LAST_ROUND } from '@baton/shared/core/mastership/signer/sign-gate'
import { engineProcessOf } from '../../../daemon/engines/cometbft/engine.ts'
import { writeOrder } from '../../../daemon/engines/cometbft/order-file.ts'
import type { NodeFiles } from '../../../operator/network/init.ts'
import { makeFolder } from '../../../platform/files/make-folder.ts'
import { getText } from '../../../platform/http/get-text.ts'
import { pidIn } from '../../../platform/program/pid-file.ts'
import { commandLine } from '../../../platform/program/process-of.ts'
import { freePorts } from '../free-ports.ts'
import { waitFor } from '../wait.ts'
import { neededCometbft } from './program.ts'

export const CHAIN_ID = 'baton-demo'
const REACHED_MS_MAX = 60_000
const ANSWER_MS_MAX = 30_000

export interface ChainHome {
  readonly name: string
  /** Nodes with the same validator share its key. */
  readonly validator: string
  readonly folder: string
  readonly rpc: string
}

export interface BlockVote {
  readonly height: number
  /** Names of the validators whose precommit is in the commit of this height. */
  readonly signed: readonly string[]
}

export class CometbftChain {
  readonly homes: readonly ChainHome[]
  readonly #program: string
  readonly #processes = new Map<string, ChildProcess>()
  /** Baton nodes with an engine of this chain. */
  readonly #given: NodeFiles[] = []
  /** Address of each validator. */
  readonly #addresses = new Map<string, string>()

  private constructor(program: string, homes: readonly ChainHome[]) {
    this.#program = program
    this.homes = homes
  }

  /** Writes the folders of all nodes. Starts none of them. `pauseMs` is the time between two blocks. @throws BatonError CONFIG_INVALID when CometBFT is not installed */
  static async create(
    folder: string,
    validators: Readonly<Record<string, readonly string[]>>,
    pauseMs = 200,
    program = neededCometbft(),
  ): Promise<CometbftChain> {
    const names = Object.values(validators).flat()
    const ports = await freePorts(2 * names.length)
    const homes = Object.entries(validators).flatMap(([validator, nodes]) =>
      nodes.map((name) => ({
        name,
        validator,
        folder: join(folder, name),
        rpc: `http://127.0.0.1:${ports[2 * names.indexOf(name)]}`,
      })),
    )
    const chain = new CometbftChain(program, homes)
    const peerPort = (name: string) => ports[2 * names.indexOf(name) + 1]
    makeFolder(folder)
    for (const home of homes) chain.#run('init', home)
    const ids = new Map(homes.map((home) => [home.name, chain.#run('show-node-id', home)]))
    const first = (validator: string) => homes.find((home) => home.validator === validator)!
    const genesis = JSON.parse(readFileSync(join(homes[0]!.folder, 'config/genesis.json'), 'utf8'))
    genesis.chain_id = CHAIN_ID
    genesis.validators = Object.keys(validators).map((validator) => {
      const key = JSON.parse(readFileSync(join(first(validator).folder, 'config/priv_validator_key.json'), 'utf8'))
      chain.#addresses.set(validator, key.address)
      return { address: key.address, pub_key: key.pub_key, power: '1', name: validator }
    })
    for (const home of homes) {
      writeFileSync(join(home.folder, 'config/genesis.json'), JSON.stringify(genesis))
      const peers = homes.filter((other) => other !== home)
      chain.configure(home, {
        proxy_app: 'kvstore',
        log_level: 'error',
        persistent_peers: peers.map(({ name }) => `${ids.get(name)}@127.0.0.1:${peerPort(name)}`).join(','),
        addr_book_strict: false,
        allow_duplicate_ip: true,
        timeout_commit: `${pauseMs}ms`,
        timeout_propose: '500ms',
        timeout_prevote: '200ms',
        timeout_precommit: '200ms',
      })
      chain.#listen(home, peerPort(home.name)!)
    }
    return chain
  }

  home(name: string): ChainHome {
    return this.homes.find((home) => home.name === name)!
  }

  /** Puts the node under Baton: gives the key of its validator to the founder, and names the node in the configuration. */
  giveTo(
    files: NodeFiles,
    reached: Readonly<Record<string, string | readonly string[]>> = { program: this.#program },
  ): void {
    const { node, folder, configFile, founder } = files
    this.#given.push(files)
    const { folder: home, validator } = this.home(node)
    const first = this.homes.find((other) => other.validator === validator)!
    const key = join(folder, 'validator.key.json')
    const settings: Record<string, string | readonly string[]> = { kind: 'cometbft', home, key, ...reached }
    if (founder) {
      copyFileSync(join(first.folder, 'config/priv_validator_key.json'), key)
      // As `baton cometbft confirm-fenced --signed-up-to 0` does for a key that has signed nothing.
      makeFolder(files.dataFolder, 0o700)
      writeOrder(files.dataFolder, { height: 0, round: LAST_ROUND, step: 'precommit' })
    } else {
      // The other nodes get the key from the founder, and encrypt it.
      const passphrase = join(folder, 'validator.passphrase')
      settings.passphrase = passphrase
      writeFileSync(passphrase, randomBytes(32).toString('hex'), { mode: 0o600 })
    }
    const lines = Object.entries(settings).map(([name, value]) => `${name} = ${JSON.stringify(value)}`)
    appendFileSync(configFile, `\n[engine]\n${lines.join('\n')}\n`)
  }

  /** Starts a node with its own signer, or with the one that `options` name. */
  start(name: string, ...options: readonly string[]): void {
    const { folder } = this.home(name)
    const args = ['start', '--home', folder, ...options]
    const process = spawn(this.#program, args, { stdio: ['ignore', 'ignore', 'inherit'] })
    this.#processes.set(name, process)
  }

  /** Of a node that `start` has started. */
  pidOf(name: string): number {
    return this.#processes.get(name)!.pid!
  }

  runs(name: string): boolean {
    const process = this.#processes.get(name)
    return process?.exitCode === null && process.signalCode === null
  }

  /** Ends a node with its own signer, as systemd does. */
  async end(name: string): Promise<void> {
    if (!this.runs(name)) return
    const process = this.#processes.get(name)!
    const ended = new Promise((resolve) => process.once('exit', resolve))
    process.kill('SIGTERM')
    await ended
  }

  /** Call when the Baton nodes have ended and their folders are still there: killed nodes leave their engines running. */
  stop(): void {
    for (const process of this.#processes.values()) process.kill('SIGKILL')
    for (const { dataFolder } of this.#given) killEngine(dataFolder)
  }

  /** A node that waits for its signer does not answer. */
  async height(name: string, withinMs = ANSWER_MS_MAX): Promise<number> {
    const { sync_info } = (await this.#ask(name, 'status', withinMs)) as { sync_info: { latest_block_height: string } }
    return Number(sync_info.latest_block_height)
  }

  reaches(name: string, height: number): Promise<number> {
    return waitFor(`height ${height} at ${name}`, REACHED_MS_MAX, async () => {
      const at = await this.height(name).catch(() => 0)
      return at >= height ? at : undefined
    })
  }

  /** Waits for a block with the votes of all validators. */
  async allVote(name: string): Promise<void> {
    const validators = new Set(this.homes.map(({ validator }) => validator)).size
    const from = await this.reaches(name, 1)
    await waitFor('a block with the votes of all validators', REACHED_MS_MAX, async () => {
      const height = await this.height(name).catch(() => 0)
      // The votes for the block after `from` may be older than this call.
      if (height <= from + 2) return false
      const [vote] = await this.votes(name, height - 1, height - 1)
      return vote!.signed.length === validators
    })
  }

  /** Who has signed the blocks from `first` to `last`. */
  async votes(name: string, first: number, last: number): Promise<readonly BlockVote[]> {
    const votes: BlockVote[] = []
    const names = new Map([...this.#addresses].map(([validator, address]) => [address, validator]))
    for (let height = first; height <= last; height++) {
      const { signed_header } = (await this.#ask(name, `commit?height=${height}`)) as {
        signed_header: { commit: { signatures: { block_id_flag: number; validator_address: string }[] } }
      }
      const signed = signed_header.commit.signatures.filter(({ block_id_flag }) => block_id_flag === 2)
      votes.push({ height, signed: signed.map(({ validator_address }) => names.get(validator_address)!) })
    }
    return votes
  }

  /** Number of transactions in the blocks from `first` to `last`. */
  async transactions(name: string, first: number, last: number): Promise<number> {
    let count = 0
    for (let height = first; height <= last; height++) {
      const { block } = (await this.#ask(name, `block?height=${height}`)) as {
        block: { data: { txs: readonly string[] } }
      }
      count += block.data.txs.length
    }
    return count
  }

  /** Proofs in the blocks that a validator has signed two contents. */
  async evidence(name: string, last: number): Promise<readonly unknown[]> {
    const found: unknown[] = []
    for (let height = 1; height <= last; height++) {
      const { block } = (await this.#ask(name, `block?height=${height}`)) as {
        block: { evidence: { evidence: unknown[] } }
      }
      found.push(...block.evidence.evidence)
    }
    return found
  }

  async #ask(name: string, path: string, withinMs = ANSWER_MS_MAX): Promise<unknown> {
    const answer = await getText(new URL(this.home(name).rpc).host, `/${path}`, withinMs)
    return (JSON.parse(answer.body) as { result: unknown }).result
  }

  #run(command: string, { folder }: ChainHome): string {
    return execFileSync(this.#program, [command, '--home', folder], { encoding: 'utf8' }).trim()
  }

  /** Sets keys of `config.toml`, for the next start. */
  configure({ folder }: ChainHome, values: Readonly<Record<string, string | number | boolean>>): void {
    const file = join(folder, 'config/config.toml')
    let text = readFileSync(file, 'utf8')
    for (const [key, value] of Object.entries(values)) {
      const line = new RegExp(`^${key} = .*$`, 'm')
      if (!line.test(text)) throw new Error(`${file} has no ${key}`)
      text = text.replace(line, `${key} = ${JSON.stringify(value)}`)
    }
    writeFileSync(file, text)
  }

  /** Several sections have a key `laddr`. */
  #listen({ folder, rpc }: ChainHome, peerPort: number): void {
    const file = join(folder, 'config/config.toml')
    let text = readFileSync(file, 'utf8')
    for (const [section, address] of [
      ['rpc', new URL(rpc).host],
      ['p2p', `127.0.0.1:${peerPort}`],
    ]) {
      const line = new RegExp(`(?<=^\\[${section}\\]$[^]*?^laddr = ).*$`, 'm')
      text = text.replace(line, JSON.stringify(`tcp://${address}`))
    }
    writeFileSync(file, text)
  }
}

/** Kills the CometBFT process that a Baton node has started, if it runs. */
export function killEngine(dataFolder: string): void {
  signalEngine(dataFolder, 'SIGKILL')
}

export function signalEngine(dataFolder: string, signal: NodeJS.Signals): void {
  const { pidFile, mark } = engineProcessOf(dataFolder)
  const pid = pidIn(pidFile)
  if (pid === null) return
  // The file outlives the process, so another program, or the engine of another node, may have its id by now. Only Linux tells.
  if (process.platform === 'linux' && !commandLine(pid).includes(mark)) return
  try {
    process.kill(pid, signal)
  } catch {
    // It has ended by itself.
  }
}
