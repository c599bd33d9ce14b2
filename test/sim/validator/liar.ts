/** SH: one seed of the holders. Masters change, hosts restart on old disks, and a liar tries to get two contents signed or to stop the others. */

import type { NodeId, Token } from '@baton/shared/base/ids'
import { signersOf } from '@baton/shared/core/mastership/signer/shares/giver'
import { comparePlaces } from '@baton/shared/core/mastership/signer/sign-rules'
import type { ShareMessage, Vouched } from '@baton/shared/formats/share-messages'
import { Random } from '../../support/world/random.ts'
import { askOf, type HolderHost, Holders, type Master, partOf, read, SPLIT, voucherOf } from './holders.ts'

const SIZES = [
  [3, 2],
  [3, 2],
  [3, 2],
  [4, 3],
  [5, 3],
  [5, 4],
] as const
const FAULTS_MS = 12_000
const SIGNS_WITHIN_MS = 15_000

/** Returns what was violated. */
export function playHolders(seed: number): readonly string[] {
  const random = new Random(seed * 16 + 14)
  const [count, threshold] = random.pick(SIZES)
  const world = new Holders(random, count, threshold, random.chance(0.85))
  const game = { height: 1, epoch: 0, master: null as Master | null, isCalm: false, signatures: 0 }
  const often = (everyMs: number, act: () => void): void =>
    world.after(random.between(0, 2 * everyMs), () => [act(), often(everyMs, act)])
  const someText = () =>
    `${random.pick(['prevote', 'precommit'])} ${Math.max(1, game.height - random.pick([0, 0, 0, 1, 3]))}/${random.integer(2)} ${random.pick(['a', 'b', 'nil'])}`

  /** Each node learns of a new master in its own time, the old master too. */
  const elect = (node: NodeId) => {
    const master = { node, token: { generation: 0, epoch: ++game.epoch } as Token }
    game.master = master
    liar?.greets(master)
    const place = `prevote ${++game.height}/0`
    const race = (host: HolderHost, block: string) =>
      host.master?.node === host.node && !game.isCalm && asks(host, `${place} ${block}`)
    for (const host of world.honest) {
      world.after(random.between(0, 300), () => race(host, 'a'))
      world.after(random.pick([0, 10, 300]), () => {
        if ((host.master?.token.epoch ?? 0) < master.token.epoch) host.master = master
        race(host, 'b')
      })
    }
  }
  const asks = ({ holder }: HolderHost, text: string, done = () => {}) =>
    holder?.collector.sign(askOf(text), (collected) => {
      if (typeof collected !== 'string') {
        world.signed(text)
        game.signatures += 1
      }
      done()
    })
  const liar = world.liar === null ? null : new Liar(world, world.liar, random)
  elect(random.pick(world.nodes))
  often(
    random.pick([400, 3_000]),
    () => game.isCalm || elect(random.chance(0.4) ? (world.liar ?? ('n1' as NodeId)) : random.pick(world.nodes)),
  )
  often(700, () => game.height++)
  often(100, () => Object.assign(world, { height: game.height }))
  often(random.pick([30, 300]), () => {
    if (game.isCalm) return
    for (const host of world.honest) if (host.master?.node === host.node && random.chance(0.5)) asks(host, someText())
    liar?.acts(game.master!, someText)
  })

  // The assumption of SH3: a host fails only while all others run, and have its last entry. Only one disk is ever put back.
  const forgetful = random.pick(world.honest)
  const copies = [forgetful.disk]
  often(random.pick([1_000, 5_000]), () => {
    const host = random.pick(world.honest)
    const last = host.disk.last?.entry
    const isSafe = ({ holder, disk }: HolderHost) =>
      holder !== null && (last === undefined || (disk.last !== null && comparePlaces(disk.last.entry, last) >= 0))
    copies.push(forgetful.disk)
    if (game.isCalm || !world.honest.every(isSafe)) return
    host.holder = null
    if (host === forgetful && random.chance(0.5)) host.disk = random.pick(copies)
    world.after(random.between(0, 1_500), () => world.start(host))
  })
  const isBroken = () => world.breaches.length > 0
  world.schedule.run(FAULTS_MS, isBroken)

  game.isCalm = true
  world.schedule.run(2_000, isBroken)
  const master = random.pick(world.honest)
  elect(master.node)
  const goal = game.signatures + 5
  const goOn = () => asks(master, `prevote ${++game.height}/0 a`, () => world.after(20, goOn))
  goOn()
  const signs = world.schedule.run(SIGNS_WITHIN_MS, () => isBroken() || game.signatures >= goal)
  const accused = [...world.blamed].filter((node) => node !== world.liar)
  return [
    ...world.breaches,
    ...(signs ? [] : ['SH4 the honest holders sign: their master gets no signatures']),
    ...accused.map((node) => `SH4 only a liar is named for a false part: ${node} is`),
  ]
}

class Liar {
  readonly #world: Holders
  readonly #self: NodeId
  readonly #random: Random
  readonly #offers = new Map<NodeId, readonly string[]>()
  /** What it can pass on under the names of others. */
  readonly #seen: Vouched[] = []
  #ids = 0

  constructor(world: Holders, self: NodeId, random: Random) {
    this.#world = world
    this.#self = self
    this.#random = random
    world.onLiar = (from, message) => this.#hear(from, message)
  }

  /** It asks different holders for different contents, as master or not, also with commitments that it has used. */
  acts({ token }: Master, someText: () => string): void {
    const random = this.#random
    const place = someText().replace(/ \w+$/, '')
    for (const block of ['a', 'b']) {
      const others = [...this.#offers].filter(() => random.chance(0.7))
      const chosen = random.chance(0.5) ? others.reverse() : others
      const session = chosen.slice(0, this.#world.threshold - 1)
      const commitments = Object.fromEntries([...session, [this.#self, ['own']]])
      const ask = askOf(`${place} ${block}`)
      const vouched = this.#own({ ...read(ask).request, token })
      const message = {
        k: 'ask',
        id: ++this.#ids,
        split: SPLIT,
        token,
        ask,
        voucher: vouched.voucher,
        commitments,
      } as const
      for (const [node] of session) this.#world.after(random.pick([0, 0, 200]), () => this.#send(node, message))
    }
    const far = this.#own({ ...read(askOf(`precommit ${this.#world.height! + 90}/0 a`)).request, token })
    const vouched = random.pick([far, ...this.#seen.slice(-5)])
    this.#send(random.pick(this.#world.honest).node, { k: 'echo', id: 0, vouched })
  }

  /** It offers to a new master before anybody has told it the token. */
  greets({ node, token }: Master): void {
    const splits = [{ split: SPLIT, commitments: [`own-${++this.#ids}`, ''] }]
    if (node !== this.#self) this.#send(node, { k: 'offer', token, splits, last: null })
  }

  #hear(from: NodeId, message: ShareMessage): void {
    const random = this.#random
    const later = (answer: ShareMessage) => this.#world.after(random.pick([0, 0, 400]), () => this.#send(from, answer))
    const offer = (token: Token | null) => {
      const splits = [{ split: SPLIT, commitments: [`own-${++this.#ids}`, ''] }]
      later({ k: 'offer', token, splits, last: random.pick([null, ...this.#seen.slice(-3)]) })
    }
    if (message.k === 'offer') {
      const commitments = message.splits[0]!.commitments
      if (commitments !== null) this.#offers.set(from, commitments)
      offer(message.token)
    }
    if (message.k === 'echo' && random.chance(0.7)) {
      const far = this.#own({ ...message.vouched.entry, height: message.vouched.entry.height + 90 })
      later({ k: 'echoed', id: message.id, last: random.pick([null, far]) })
    }
    if (message.k !== 'ask') return
    const { id, ask, token, commitments, voucher } = message
    const { request, texts } = read(ask)
    const entry = { ...request, token }
    this.#seen.push({ entry, by: from, voucher })
    const part = random.chance(0.8) ? partOf(this.#self, signersOf(commitments, 0), texts[0]!) : 'false'
    if (random.chance(0.9)) later({ k: 'parts', id, parts: [part], voucher: this.#own(entry).voucher })
    offer(token)
  }

  #own(entry: Vouched['entry']): Vouched {
    return { entry, by: this.#self, voucher: voucherOf(this.#self, entry) }
  }

  #send(to: NodeId, message: ShareMessage): void {
    this.#world.send(this.#self, to, message)
  }
}
