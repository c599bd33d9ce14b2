/** Programs that write, pay, subscribe and prove with the packed library all the time, and the audit of what they were told. */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { BatonClient, Hash, KeyPair, PublicKey } from '../../node-runtime/src/client/index.ts'
import { Random } from '../support/world/random.ts'
import { auditCopies, findCopies, hasBlock } from './copies.ts'
import { say, within } from './process.ts'
import type { Library } from './product.ts'
import { Violation } from './violation.ts'
import type { World } from './world.ts'

const PAUSE_MS = 450
const SERVED_MS_MAX = 3_000
const RETRY_MS = 8_000
/** In a network that is well, every open order and the subscriber must be through by then. */
const SETTLE_MS_MAX = 40_000
/** Older orders that each audit reads again. */
const SAMPLE = 10

/** It writes one record, and may pay one unit with it. */
interface Order {
  readonly key: string
  readonly pays: boolean
  readonly id: Hash
  readonly height: number
  /** Its block may have been given up, so it may be gone. */
  isDoubtful?: boolean
}

export class Clients {
  readonly asset = 'c1/eur'
  /** The run of `baton submit` that is not finished. */
  payroll: { readonly file: string; readonly to: PublicKey } | null = null
  readonly #world: World
  readonly #library: Library
  readonly #payer: KeyPair
  readonly #payee: PublicKey
  readonly #random = new Random(1)
  #client: BatonClient
  #urls = ''
  #orders: Order[] = []
  #audited = 0
  #expected: { readonly account: PublicKey; readonly amount: number; readonly why: string }[] = []
  #open = 0
  /** The last height that had to stay, for each loss of disks. */
  readonly #losses: number[] = []
  #isPaused = false
  #canPay = false
  #subscription = new AbortController()
  #subscribed = { height: 0, hash: null as string | null }
  #violation: Violation | null = null

  private constructor(world: World, library: Library, payer: KeyPair, payee: PublicKey) {
    this.#world = world
    this.#library = library
    this.#payer = payer
    this.#payee = payee
    this.#client = this.#connect()
  }

  /** The clients run until the process ends. */
  static async start(world: World): Promise<Clients> {
    const library = await world.product.library()
    await world.must('key', 'create', '--out', 'payer.json')
    const [payer, payee] = await Promise.all([library.loadKey(world.path('payer.json')), library.generateKeyPair()])
    const clients = new Clients(world, library, payer, payee.publicKey)
    // The first election may take longer than one call.
    const opens = () =>
      clients.openAccounts().then(
        () => true,
        () => false,
      )
    if (world.layout.from === undefined && !(await within(SETTLE_MS_MAX, opens))) await clients.openAccounts()
    void clients.#order('record', false)
    void clients.#order('payment', true)
    void clients.#subscribe()
    return clients
  }

  /** Payments with references need version 3 of the ledger rules. */
  async openAccounts(): Promise<void> {
    const owner = await this.#library.loadKey(this.#world.path('owners/c1.key.pem'))
    const { asset } = this
    this.#client = this.#connect()
    const { receipt } = await this.#client.execute(
      owner,
      [
        { kind: 'asset', asset, limit: 1e9 },
        { kind: 'issue', asset, to: this.#payer.publicKey, amount: 1e9 },
      ],
      { reference: 'accounts' },
    )
    if (!receipt.ok) throw new Error(`the accounts cannot be opened: ${JSON.stringify(receipt)}`)
    this.#canPay = true
  }

  /** Of the last acknowledged order. */
  get height(): number {
    return this.#orders.at(-1)?.height ?? 0
  }

  async newAccount(): Promise<PublicKey> {
    return (await this.#library.generateKeyPair()).publicKey
  }

  async balanceOf(account: PublicKey, minHeight = 0): Promise<number> {
    const { value } = await this.#client.provenQuery(`balance/${account}/${this.asset}`, { minHeight })
    return Number((value as { amount?: number } | null)?.amount ?? value ?? 0)
  }

  /** The next audit checks it. */
  expectBalance(account: PublicKey, amount: number, why: string): void {
    this.#expected.push({ account, amount, why })
  }

  /** What an action of the module returns; null if it fails. */
  async call(action: string, pair = this.#payer): Promise<unknown> {
    const executed = await this.#client.execute(pair, this.#library.ownAction(action, {})).catch(() => null)
    return executed?.receipt.ok === true ? (executed.receipt.data as { data?: unknown } | undefined)?.data : null
  }

  async callAsStranger(action: string): Promise<void> {
    await this.call(action, await this.#library.generateKeyPair())
  }

  /** No surviving copy leads above this height. */
  giveUpAbove(height: number): void {
    const later = this.#orders.filter((order) => order.height > height)
    for (const order of later) order.isDoubtful = true
    say(`  the blocks up to ${height} must stay; ${later.length} later orders may be lost`)
    this.#audited = 0
    this.#losses.push(height)
    this.#subscription.abort()
    this.#subscribed = { height, hash: null }
  }

  /** Whether each client gets a further order through. */
  isServed(): Promise<boolean> {
    const count = this.#orders.length
    const has = (pays: boolean) => this.#orders.slice(count).some((order) => order.pays === pays)
    return within(SERVED_MS_MAX, () => has(false) && has(this.#canPay))
  }

  /** For a network that is well. @throws Violation */
  async audit(): Promise<void> {
    if (this.#urls !== this.#hostUrls().join()) this.#client = this.#connect()
    this.#isPaused = true
    if (!(await within(SETTLE_MS_MAX, () => this.#open === 0)))
      throw new Violation('false-ok', 'the network is said to be well, and a write is not acknowledged')
    const minHeight = Math.max(...this.#orders.filter(({ isDoubtful }) => !isDoubtful).map(({ height }) => height))
    const old = Array.from({ length: this.#audited && SAMPLE }, () => this.#random.pick(this.#orders))
    for (const order of [...old, ...this.#orders.slice(this.#audited)]) await this.#read(order, minHeight)
    this.#audited = this.#orders.length
    const paid = this.#orders.filter(({ pays }) => pays).length
    if (paid > 0) this.expectBalance(this.#payee, paid, `${paid} payments were acknowledged`)
    for (const { account, amount, why } of this.#expected.splice(0)) {
      const balance = await this.balanceOf(account, minHeight)
      if (balance !== amount) throw new Violation('data', `${why}, and the payee has ${balance} in place of ${amount}`)
    }
    auditCopies(this.#world, minHeight)
    this.#isPaused = false
    for (const order of [this.#random.pick(this.#orders), this.#orders.at(-1)!]) await this.#prove(order)
    const hasCaughtUp = await within(SETTLE_MS_MAX, () => this.#violation || this.#subscribed.height >= minHeight)
    if (this.#violation) throw this.#violation
    if (!hasCaughtUp) throw new Violation('data', `the subscriber stays at block ${this.#subscribed.height}`)
  }

  async #read(order: Order, minHeight: number): Promise<void> {
    const { key, height, isDoubtful } = order
    const { value } = await this.#client.provenQuery(`record/${key}`, { minHeight }).catch((cause) => {
      throw new Violation('data', `block ${minHeight} must survive, and ${key} cannot be proven there: ${cause}`)
    })
    const record = value as { readonly version: number } | null
    order.isDoubtful = false
    if (record === null && isDoubtful) this.#orders = this.#orders.filter((other) => other !== order)
    else if (record?.version !== 1)
      throw new Violation('data', `${key} was acknowledged in block ${height}, and is now ${JSON.stringify(record)}`)
  }

  /** From a node, or else from an archive. */
  async #prove({ id, key, height }: Order): Promise<void> {
    const error = await this.#client.provenTransaction(id).then(
      () => null,
      (cause: Error & { code?: string }) => cause,
    )
    if (error === null) return
    for (const storage of error.code === 'NOT_HERE' ? this.#world.shares.values() : []) {
      const words = ['query', 'transaction', '--archive', storage, '--genesis', this.#world.genesis, '--', id]
      if ((await this.#world.baton(words)).status === 0) return
    }
    const { mayLackBlocks, lostBlocks } = this.#world
    const offline = findCopies(this.#world).filter(({ kind }) => kind === 'backup' || kind === 'aside')
    if (error.code !== 'NOT_HERE' || !(mayLackBlocks || lostBlocks.has(height) || hasBlock(offline, height)))
      throw new Violation('data', `no node and no archive proves ${key} of block ${height}: ${error.message}`)
  }

  /** Repeats each order until its outcome is known: a payment with its reference, and a record with the same bytes. */
  async #order(kind: string, pays: boolean): Promise<never> {
    for (let number = 0; ; await sleep(PAUSE_MS)) {
      if (this.#isPaused || (pays && !this.#canPay)) continue
      const key = `${kind}/${number++}`
      const put = { kind: 'put', key, value: 'x' } as const
      const pay = { kind: 'pay', to: this.#payee, amount: 1, asset: this.asset } as const
      let bytes: Uint8Array | undefined
      const send = async () => {
        if (pays) return this.#client.execute(this.#payer, [put, pay], { reference: key })
        bytes ??= (await this.#client.sign(this.#payer, put)).bytes
        return this.#client.submit(bytes)
      }
      this.#open++
      for (let said = ''; ; await sleep(PAUSE_MS)) {
        const losses = this.#losses.length
        const sent = await send().catch((error: Error & { code?: string }) => error)
        if (!(sent instanceof Error)) {
          // The answer may have been under way when the disks were lost.
          const isDoubtful = this.#losses.slice(losses).some((height) => sent.height > height)
          if (sent.receipt.ok) this.#orders.push({ key, pays, id: sent.id, height: sent.height, isDoubtful })
          else this.#violation ??= new Violation('data', `${key} is refused: ${JSON.stringify(sent.receipt)}`)
          break
        }
        if (sent.code !== said) say(`  the client of ${key}: ${sent.code}: ${sent.message.slice(0, 200)}`)
        said = sent.code ?? ''
      }
      this.#open--
    }
  }

  /** Every block must come once, in order, and name the block before it. */
  async #subscribe(): Promise<never> {
    for (; ; await sleep(PAUSE_MS)) {
      if (!this.#canPay) continue
      this.#subscription = new AbortController()
      const { signal } = this.#subscription
      try {
        for await (const block of this.#client.subscribe({ from: this.#subscribed.height + 1 }, { signal })) {
          const { height, hash } = this.#subscribed
          if (signal.aborted) break
          if (block.height !== height + 1 || (hash !== null && block.header.previous !== hash))
            this.#violation ??= new Violation('data', `the subscriber gets block ${block.height} after block ${height}`)
          this.#subscribed = { height: block.height, hash: block.hash }
        }
      } catch (error) {
        // A node may have dropped the block meanwhile, as its retention allows.
        if ((error as { code?: string }).code === 'NOT_HERE' && this.#world.hasHadRetention)
          this.#subscribed = { height: await this.#world.height(), hash: null }
      }
    }
  }

  #hostUrls(): string[] {
    return this.#world.founders.flatMap((cluster) => this.#world.hostsOf(cluster)).map(({ api }) => api)
  }

  /** The earlier client stays open for the calls that it has. */
  #connect(): BatonClient {
    const genesis = this.#library.readGenesis(readFileSync(this.#world.genesis, 'utf8'))
    this.#urls = this.#hostUrls().join()
    return new this.#library.BatonClient({ urls: this.#hostUrls(), genesis, retryForMs: RETRY_MS })
  }
}
