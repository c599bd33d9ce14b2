/** A running network with a few records, and `baton console` in front of it. c4 is its own arbiter, and the token of c3 is a viewer's. */

import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { PublicKey } from '@baton/shared/base/ids'
import { parse, stringify } from 'smol-toml'
import { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { type ReadyTransaction, signPut } from '../../node-runtime/src/client/sign.ts'
import { batonScript } from '../../node-runtime/src/platform/program/entry.ts'
import { signOperatorToken } from '../../node-runtime/src/setup/identity/operator-token.ts'
import { DemoNetwork, type DemoNetworkOptions } from '../../node-runtime/src/trial/local-network/network.ts'
import { printedUntil } from '../e2e/demo-process.ts'
import { PLAIN_HOST } from './browser.ts'

const ROLES = { c1: 'operator', c2: 'operator', c3: 'viewer', c4: 'operator' } as const

export const MARKUP = '<img src=x onerror="window.ran=1"><script>window.ran=1</script>'

export class Scene {
  readonly folder = mkdtempSync(join(tmpdir(), 'baton-console-'))
  readonly tokens: Record<string, string> = {}
  network!: DemoNetwork
  /** Of `baton console`, with its key. */
  url = ''
  record = { id: '', height: 0, key: `invoice/${MARKUP}`, sender: '' as PublicKey }
  #console: ChildProcess | undefined

  async start(layout: Partial<DemoNetworkOptions> = {}): Promise<void> {
    // The slowest preset: a browser shares the cores with the nodes.
    const policy = { settleTimeMs: 1, switchesPerHour: 600, barsEnd: 'operator' } as const
    this.network = await DemoNetwork.create({
      folder: this.folder,
      nodesPerCluster: 3,
      majorities: ['c4'],
      preset: 'wan',
      policy,
      onDeath: () => {},
      ...layout,
    })
    for (const { node } of this.network.files.nodes) this.configure(node, { names: [PLAIN_HOST] })
    await this.network.start()
    for (const [cluster, role] of Object.entries(ROLES)) {
      const operator = { cluster, name: 'Ann', role, issuedAt: Date.now(), expiresAt: Date.now() + 90 * 86_400_000 }
      const { token } = await signOperatorToken(this.network.files.genesis, operator, await this.network.owner(cluster))
      this.tokens[cluster] = token
      this.write(cluster, token)
    }
    const signed = await this.sign({ key: this.record.key, value: MARKUP })
    this.record = { ...this.record, id: signed.id, sender: signed.sender, height: await this.submit(signed) }
    // Its block proves the result of the one before.
    await this.submit(await this.sign({ key: 'invoice/2', value: 'second' }))
    const tokens = Object.keys(ROLES).flatMap((cluster) => ['--token', join(this.folder, cluster)])
    const options = ['console', '--authority-url', this.network.authorityUrl, ...tokens]
    this.#console = spawn(process.execPath, [batonScript(), ...options], {
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { ...process.env, BATON_URL: '' },
    })
    this.url = /http\S+/.exec((await printedUntil(this.#console, /Ctrl-C/))[0]!)![0]
  }

  async stop(): Promise<void> {
    this.#console?.kill('SIGKILL')
    await this.network?.stop()
    rmSync(this.folder, { recursive: true, force: true })
  }

  node(name: string) {
    return this.network.nodes.find(({ files }) => files.node === name)!
  }

  nodeUrl(name: string): string {
    return `http://${this.node(name).files.apiAddress.replace('127.0.0.1', PLAIN_HOST)}/`
  }

  /** Returns the path. */
  write(name: string, text: string): string {
    writeFileSync(join(this.folder, name), text, { mode: 0o600 })
    return join(this.folder, name)
  }

  /** Sets `[api]` for the next start of a node. */
  configure(name: string, api: object): void {
    const { configFile } = this.node(name).files
    writeFileSync(configFile, stringify({ ...parse(readFileSync(configFile, 'utf8')), api }))
  }

  async sign(put: { key: string; value: string; ifVersion?: number }) {
    const pair = await generateKeyPair()
    return { ...(await signPut({ network: this.network.files.genesis.network, pair }, put)), sender: pair.publicKey }
  }

  /** Returns the height. */
  async submit({ bytes }: ReadyTransaction): Promise<number> {
    const client = new BatonClient({ urls: [this.node('c1-n1').files.apiAddress], retryForMs: 60_000 })
    return (await client.submit(bytes).finally(() => client.close())).height
  }
}
