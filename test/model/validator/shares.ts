/** SH1 to SH3: two real holders and a liar, message by message. Any of them may be master, and no log keeps an honest master from asking twice. */

import type { NodeId, Token } from '@baton/shared/base/ids'
import { type Master, NOTHING } from '../../sim/validator/holders.ts'
import { explore, type Found, type Step } from '../search/breadth-first.ts'
import { type Disk, HONEST, type Input, LIAR, type Output, startHolder, TEXTS, type View } from './holder.ts'
import { fromJson, type Json, numbering, remembered, type Snapshot, snapshots, toJson } from './snapshot.ts'

/** How often each may happen in a history. */
interface Budget {
  /** Of an engine, or of the liar as master. */
  readonly asks: number
  readonly switches: number
  /** A holder restarts, or goes down. */
  readonly stops: number
  readonly putBacks: number
  /** The liar passes on a voucher, or a holder sends the offers of each second. */
  readonly rumors: number
}

export interface SharesBounds extends Budget {
  /** An assumption that does not hold. */
  readonly without?: 'the link' | 'hearing the last signature' | 'a running holder beside a stale disk'
  /** The search begins after these steps, with b as the first master. */
  readonly after?: readonly string[]
}

interface Host {
  readonly process: Snapshot<Input, Output, View> | null
  /** Every state of its disk, the last one first. */
  readonly disks: readonly Json<Disk>[]
  /** From the other honest holder. */
  readonly inbox: readonly Json<Input>[]
  readonly life: number
}

interface World {
  readonly hosts: readonly Host[]
  readonly master: Master
  readonly left: Budget
  readonly leaked: readonly Json<Input>[]
  readonly signed: readonly string[]
}

const [UP, DOWN] = [true, false].map((isUp) => toJson<Input>({ kind: 'link', isUp })) as [Json<Input>, Json<Input>]
const [TELL, SYNC] = [toJson<Input>({ kind: 'tell' }), toJson<Input>({ kind: 'sync' })]
const placeOf = (text: string) => text.slice(0, text.lastIndexOf(' '))
const masterOf = (node: NodeId, epoch: number): Master => ({ node, token: { generation: 0, epoch } as Token })
const nameOf = remembered((input) => {
  const { from, message } = fromJson(input as Json<Extract<Input, { kind: 'message' }>>)
  return `${message.k} from ${from}`
})

export function searchShares(bounds: SharesBounds, reached: Set<string>): Found {
  const { without, after, ...budget } = bounds
  const boot = snapshots(startHolder)
  const number = numbering()

  function feed(world: World, at: number, input: Json<Input>): World {
    const [host, other] = [world.hosts[at]!, world.hosts[1 - at]!]
    if (host.process === null) return world
    const [process, { sent, leaked, signed, breaches }] = host.process.after(input)
    const twice = signed.find((text) => world.signed.some((one) => one !== text && placeOf(one) === placeOf(text)))
    if (twice !== undefined) throw new Error(`SH2: ${placeOf(twice)} is signed twice`)
    if (breaches.length > 0) throw new Error(breaches[0])
    if (signed.length > 0 && process.view.master.node !== LIAR) witness(world, other, input)
    const { disk } = process.view
    const disks = disk === host.disks[0] ? host.disks : [disk, ...(world.left.putBacks > 0 ? host.disks : [])]
    const hosts = pair(at, { ...host, process, disks }, { ...other, inbox: other.inbox.concat(sent) })
    return {
      ...world,
      hosts,
      leaked: world.left.rumors > 0 ? union(world.leaked, leaked) : [],
      signed: union(world.signed, signed),
    }
  }

  function witness({ master, left }: World, other: Host, input: Json<Input>): void {
    if (other.process === null) reached.add('a master signs while the other honest host is down')
    // Without a message, the holder has repeated a signature that it had.
    if (fromJson(input).kind !== 'message' || nameOf(input).endsWith(LIAR)) return
    reached.add('the honest holders sign')
    if (master.token.epoch > 1) reached.add('the honest holders sign after a switch')
    if (left.putBacks < budget.putBacks) reached.add('the honest holders sign after a disk was put back')
  }

  function deliver(world: World, at: number): World {
    const [first, ...inbox] = world.hosts[at]!.inbox
    return feed(withHost(world, at, { inbox }), at, first!)
  }

  /** Messages end with the process, and so with the link. */
  function kill(world: World, at: number): World {
    return withHost(withHost(world, at, { process: null, inbox: [] }), 1 - at, { inbox: [] })
  }

  function start(world: World, at: number, from: Json<Disk>): World {
    const [self, life, disk] = [HONEST[at]!, world.hosts[at]!.life + 1, fromJson(from)]
    const process = boot(toJson({ ...disk, self, life }))
    const started = feed(withHost(world, at, { process, life }), at, SYNC)
    return started.hosts[1 - at]!.process === null ? started : feed(feed(started, at, UP), 1 - at, UP)
  }

  /** The other holder has heard of the last signature of this one, and has stored it. */
  function heard(world: World, at: number): World {
    let told = feed(world, at, TELL)
    while (told.hosts[1 - at]!.inbox.length > 0) told = deliver(told, 1 - at)
    return feed(told, 1 - at, SYNC)
  }

  function* stepsOfHost(world: World, at: number): Generator<Step<World>> {
    const { process, disks, inbox } = world.hosts[at]!
    const [self, isAlone] = [HONEST[at]!, world.hosts[1 - at]!.process === null]
    const may = (kind: keyof Budget, name: string, make: (paid: World) => World): Step<World>[] =>
      world.left[kind] === 0
        ? []
        : [{ name, make: () => make({ ...world, left: { ...world.left, [kind]: world.left[kind] - 1 } }) }]
    const gets = (kind: keyof Budget, name: string, input: Json<Input>) => {
      if (world.left[kind] === 0) return []
      const [next, { sent, signed, breaches }] = process!.after(input)
      const isIdle = next === process && sent.length + signed.length + breaches.length === 0
      return isIdle ? [] : may(kind, name, (paid) => feed(paid, at, input))
    }
    const putBacks = (down: (paid: World) => World) =>
      disks
        .slice(1)
        .flatMap((disk, age) =>
          may('putBacks', `${self} starts without its last ${age + 1} writes`, (paid) => start(down(paid), at, disk)),
        )
    if (process === null) {
      yield { name: `${self} starts`, make: () => start(world, at, disks[0]!) }
      yield* putBacks((paid) => paid).filter(() => !isAlone)
      return
    }
    if (isAlone && without === 'a running holder beside a stale disk') yield* putBacks((paid) => kill(paid, at))
    const { master, asks, parts } = process.view
    const learns = (from: World) => feed(from, at, toJson({ kind: 'master', master: from.master }))
    const { epoch } = world.master.token
    if (inbox.length > 0) yield { name: `${self} takes ${nameOf(inbox[0]!)}`, make: () => deliver(world, at) }
    if (parts !== null) yield { name: `${self} takes the part of the liar`, make: () => feed(world, at, parts) }
    if (master.token.epoch < epoch) yield { name: `${self} learns of the master`, make: () => learns(world) }
    for (const node of [self, LIAR])
      yield* may('switches', `${self} learns that ${node} is master`, (paid) =>
        learns({ ...paid, master: masterOf(node, epoch + 1) }),
      )
    // The two contents are alike, so the first request is never for the second.
    const isNew = (text: string) => text !== TEXTS[1] || world.left.asks < budget.asks
    for (const text of master.node === self ? TEXTS.filter(isNew) : [])
      yield* gets('asks', `the engine of ${self} asks for ${text}`, toJson({ kind: 'engine', text }))
    for (const [text, ask] of asks) if (isNew(text)) yield* gets('asks', `the liar asks ${self} for ${text}`, ask)
    for (const echo of world.leaked) yield* gets('rumors', `the liar shows ${self} a voucher`, echo)
    yield* gets('rumors', `${self} sends its offers`, TELL)
    yield* may('stops', `${self} restarts`, (paid) => start(kill(paid, at), at, disks[0]!))
    const goesDown = (from: World) => feed(kill(from, at), 1 - at, DOWN)
    if (!isAlone) yield* may('stops', `${self} is heard, and goes down`, (paid) => goesDown(heard(paid, at)))
    if (world.signed.length === 0 || without === 'hearing the last signature')
      yield* may('stops', `${self} goes down`, goesDown)
    if (without === 'the link' && at === 0)
      yield* may('stops', 'the link is cut', (paid) =>
        feed(feed(withHost(kill(paid, 0), 0, { process }), 0, DOWN), 1, DOWN),
      )
  }

  function begin(node: NodeId): World {
    const master = masterOf(node, 1)
    const disk = toJson<Disk>({ recorded: NOTHING, master })
    const host = { process: null, disks: [disk], inbox: [], life: 0 }
    const world = start(start({ hosts: [host, host], master, left: budget, leaked: [], signed: [] }, 0, disk), 1, disk)
    return deliver(deliver(world, 0), 1)
  }

  const stepsOf = (world: World) => [...stepsOfHost(world, 0), ...stepsOfHost(world, 1)]
  const take = (world: World, name: string) =>
    stepsOf(world)
      .find((step) => step.name === name)!
      .make()
  const masters = after === undefined ? [HONEST[0], LIAR] : [HONEST[0]]
  const hostText = ({ process, disks, inbox, life }: Host, left: Budget) =>
    `${process?.id} ${life} ${(left.putBacks > 0 ? disks : disks.slice(0, 1)).map(number)} ${inbox.map(number)}`
  return explore<World>({
    starts: masters.map((node) => ({
      name: [`${node} is master`, ...(after ?? [])].join('; '),
      state: (after ?? []).reduce(take, begin(node)),
    })),
    depth: Number.POSITIVE_INFINITY,
    fingerprint: ({ hosts, master, left, leaked, signed }) =>
      [
        ...hosts.map((host) => hostText(host, left)),
        master.node,
        Object.values(left),
        left.rumors > 0 && leaked.map(number),
        signed,
      ].join('|'),
    stepsOf,
    broken: () => [],
  })
}

function withHost(world: World, at: number, change: Partial<Host>): World {
  return { ...world, hosts: pair(at, { ...world.hosts[at]!, ...change }, world.hosts[1 - at]!) }
}

function pair(at: number, host: Host, other: Host): readonly Host[] {
  return at === 0 ? [host, other] : [other, host]
}

function union(all: readonly string[], more: readonly string[]): readonly string[] {
  return more.length === 0 ? all : [...new Set([...all, ...more])].sort()
}
