/** Four validators of the Cosmos SDK with blocks of 1 s. `c1` moves under Baton by the commands of docs/validator/cometbft.md, and those that they print. */
import { execFile } from 'node:child_process'
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { NodeStatus } from '../../../node-runtime/src/api/node-service.ts'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { Watchdog } from '../../../node-runtime/src/platform/program/watchdog.ts'
import { CHAIN_ID, CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { NodeProcess } from '../../../node-runtime/src/trial/local-network/node-process.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { toolPath } from '../../checks/tools.ts'
import { page } from '../../tidy/markdown.ts'
import { baton } from '../e2e/command.ts'

export const OTHERS = ['v2', 'v3', 'v4']
const NODES = ['n1', 'n2', 'n3']
const BOUND_MS = 120_000
const run = promisify(execFile)
const status = async (port: number) =>
  (await (await fetch(`http://127.0.0.1:${port + 1}/v1/status`)).json()) as NodeStatus

export class SdkChain {
  chain!: CometbftChain
  readonly nodes: NodeProcess[] = []
  readonly #folder = mkdtempSync(join(tmpdir(), 'baton-sdk-'))
  readonly #program = join(this.#folder, 'gaiad')
  readonly #watchdog = new Watchdog()
  readonly #ports: number[] = []
  #commands = page('docs/validator/cometbft.md').text

  /** Starts the validators. The home `twin` has the key of `c1`, and is not started. */
  async found(): Promise<void> {
    // `CometbftChain` types CometBFT's own commands.
    const script = `[ "$1" = init ] && set -- "$@" node || set -- comet "$@"\nexec ${toolPath('sdkd')} "$@" 2>/dev/null`
    writeFileSync(this.#program, `#!/bin/sh\n${script}`, { mode: 0o755 })
    const validators = { c1: ['c1', 'twin'], ...Object.fromEntries(OTHERS.map((name) => [name, [name]])) }
    this.chain = await CometbftChain.create(join(this.#folder, 'chain'), validators, 1_000, this.#program)
    await this.install('v1')
    const file = (name: string, path = 'genesis.json') => join(this.chain.home(name).folder, 'config', path)
    const genesis = JSON.parse(readFileSync(file('c1'), 'utf8'))
    // No missed block leaves the count.
    genesis.app_state.slashing.params.signed_blocks_window = '10000'
    let text = JSON.stringify(genesis)
    for (const name of Object.keys(validators)) {
      writeFileSync(file(name), text)
      const gentx = `gentx ${name} 1000000stake --moniker ${name} --ip 127.0.0.1 --chain-id ${CHAIN_ID} --output-document ${this.#folder}/${name}.json`
      for (const words of [`keys add ${name}`, `genesis add-genesis-account ${name} 1000000stake`, `genesis ${gentx}`])
        await this.#daemon(name, `${words} --keyring-backend test`)
      const next = JSON.parse(readFileSync(file(name), 'utf8'))
      next.app_state.genutil.gen_txs.push(JSON.parse(readFileSync(`${this.#folder}/${name}.json`, 'utf8')))
      text = JSON.stringify(next)
    }
    for (const home of this.chain.homes) {
      writeFileSync(file(home.name), text)
      this.chain.configure(home, { pprof_laddr: '', timeout_propose: '3s' })
    }
    copyFileSync(file('c1', 'priv_validator_key.json'), file('twin', 'priv_validator_key.json'))
    for (const name of Object.keys(validators)) this.start(name)
    await this.chain.allVote('v2')
  }

  start(name: string, ...options: string[]): void {
    this.chain.start(name, '--grpc.enable=false', ...options)
  }

  async install(version: 'v1' | 'v2'): Promise<void> {
    await run('install', ['-m', '755', join(toolPath('sdkd'), '../..', version, 'sdkd'), this.#program])
  }

  async ask(words: string) {
    return JSON.parse(await this.#daemon('v2', `${words} --node ${this.chain.home('v2').rpc}`))
  }

  /** The blocks that the slashing module counts from this fault until the validator votes again. */
  async missedBy(fault: () => unknown): Promise<number> {
    const { missed } = await this.ask('verdict c1')
    await fault()
    await this.chain.allVote('v2')
    return (await this.ask('verdict c1')).missed - missed
  }

  /** Types the first command that begins so, with these words in place of its own. */
  types(start: string, words: Readonly<Record<string, string>> = {}, ...more: string[]) {
    const here: typeof words = { '~/.gaia': this.chain.home('c1').folder, gaiad: this.#program, ...words }
    const line = new RegExp(`^ *(?:BATON_CONTEXT=\\S+ )?baton (${start}.*)`, 'm').exec(this.#commands)![1]!
    return baton(...line.split(' ').map((word) => here[word] ?? word), ...more)
  }

  /** Steps 1 to 3 of the guide. */
  async startCluster(): Promise<void> {
    while (this.#ports.length < NODES.length) {
      const ports = await freePorts(5)
      if (ports[4]! - ports[0]! === 4) this.#ports.push(ports[0]!)
    }
    const [cluster, shares] = [join(this.#folder, 'cluster'), join(this.#folder, 'shares')]
    const hosts = this.#ports.map((port) => `127.0.0.1:${port}`).join()
    this.#commands += await must(
      this.types('cometbft init', { cluster, 'val1.example.org,val2.example.org,val3.example.org': hosts }),
    )
    process.env.BATON_CONTEXT = join(cluster, 'access/context.json')
    const key = join(this.chain.home('c1').folder, 'config/priv_validator_key.json')
    await must(baton('cometbft', 'split', key, '--nodes', NODES.join(), '--out', shares))
    this.#watchdog.start()
    for (const node of NODES) {
      const folder = join(cluster, 'nodes', node)
      const files = { node, folder, configFile: join(folder, 'baton.toml'), dataFolder: join(folder, 'data') }
      await must(baton('cometbft', 'add-share', join(shares, `${node}.share.json`), '--config', files.configFile))
      await must(baton('config', 'check', files.configFile))
      const options = { logFile: join(folder, 'node.log'), watchdog: this.#watchdog, onEvent() {}, onDeath() {} }
      this.nodes.push(new NodeProcess(files as NodeFiles, options))
    }
    for (const node of this.nodes) node.start()
    if ((await this.master()) !== this.nodes[0]) await must(this.types('switchover'))
    await this.master()
  }

  adopt(): Promise<string> {
    return must(this.types('cometbft adopt', { 'baton.toml': this.nodes[0]!.files.configFile }, '--yes'))
  }

  async switchFrom(master: NodeProcess): Promise<string> {
    const { node, syncSet } = await status(this.#ports[this.nodes.indexOf(master)]!)
    return must(this.types('switchover', { n1: syncSet.find((other) => other !== node)! }))
  }

  /** Waits until every node could take over. */
  master(): Promise<NodeProcess> {
    return waitFor('three ready nodes', BOUND_MS, async () => {
      const all = await Promise.all(this.#ports.map(status)).catch(() => [])
      const isReady = all.every(
        ({ electable, syncSet, engine }) =>
          electable && syncSet.length === 2 && (engine?.problem?.includes('adopt') ?? true),
      )
      return isReady ? this.nodes[all.findIndex(({ role }) => role === 'master')] : undefined
    })
  }

  async lose(node: NodeProcess): Promise<void> {
    await node.kill()
    killEngine(node.files.dataFolder)
  }

  async stop(keepsLogs = false): Promise<void> {
    for (const node of this.nodes) await this.lose(node)
    this.chain?.stop()
    this.#watchdog.stop()
    if (keepsLogs) console.log(`the logs are in ${this.#folder}`)
    else rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 })
  }

  async #daemon(name: string, words: string): Promise<string> {
    return (await run(this.#program, [...words.split(' '), '--home', this.chain.home(name).folder])).stdout
  }
}

export async function must(command: ReturnType<typeof baton>): Promise<string> {
  const { status, output, errors } = await command
  if (status !== 0) throw new Error(`baton has ended with ${status}: ${errors}${output}`)
  return output
}
