/** DR2, DR4: moves the masters away, and holds them there. Both throw `GaveUp`, or the reason of the signal. */
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '@baton/shared/base/errors'
import type { NodeId } from '@baton/shared/base/ids'
import type { Overview } from '@baton/shared/insight/overview'
import type { Access } from './access.ts'
import type { Cause, Part } from './format.ts'
import { runHostCommand } from './host-commands.ts'
import type { Journal } from './journal.ts'
import { masterOf } from './plan.ts'
import { faultsOf } from './redundancy.ts'
import { span } from './span.ts'
import { Arrival, factsOf, lookUntil, missingNow } from './watch.ts'

const SERVED_LOOK_MS = 50
const HOLD_LOOK_MS = 2_000
/** A shorter fault, such as a deploy of the control plane, does not end a drill. */
const FAULT_MS = 10_000

export class GaveUp extends Error {
  override readonly cause: Cause

  constructor(cause: Cause) {
    super(cause.kind)
    this.cause = cause
  }
}

interface Drill {
  readonly access: Access
  readonly journal: Journal
  /** Aborted when the drill gives up. */
  readonly signal: AbortSignal
}

/** The master of each cluster that has moved. */
type Masters = ReadonlyMap<Part, NodeId>

export async function goAway(drill: Drill): Promise<Masters> {
  const moving = drill.journal.plan.parts.filter(({ heir }) => heir !== null)
  const masters = await (drill.journal.plan.crash === null ? switchOver : crash)(drill, moving)
  await served(drill)
  await planReturn(drill, moving)
  return masters
}

/** A new master may still wait for the chain. The bound of the outage ends this wait. */
async function served({ journal, signal }: Drill): Promise<void> {
  const counts = () => journal.plan.parts.map((_, part) => journal.probesOf(part).probes.length)
  const before = counts()
  // The first answer may be that of a probe from before the switch.
  while (counts().some((count, part) => count < before[part]! + 2)) await sleep(SERVED_LOOK_MS, undefined, { signal })
}

/** DR5: for the case that this host is lost. Not before the clients are served: a change of the registry makes a new master repeat its reshape. */
async function planReturn({ access, journal: { plan } }: Drill, moved: readonly Part[]): Promise<void> {
  const at = (await access.look()).at + plan.holdMs + plan.bounds.returnMs
  // The drill itself does not need it, and the arbiter node that it asks may be among the stopped ones.
  await Promise.allSettled(moved.map((part) => access.switchover(plan, part, part.home.node, { at })))
}

async function crash(drill: Drill, moving: readonly Part[]): Promise<Masters> {
  const { journal, signal } = drill
  journal.note({ kind: 'stopping', nodes: journal.plan.crash!.nodes })
  // The process that takes over must know that hosts may be off.
  mayGoOn(drill)
  const { ok, said } = await runHostCommand('stop', journal, { forMs: journal.plan.bounds.returnMs, signal })
  signal.throwIfAborted()
  if (!ok) throw new GaveUp({ kind: 'stop-failed', detail: said })
  journal.note({ kind: 'stopped' })
  const began = performance.now()
  return new Map(await Promise.all(moving.map(async (part) => [part, await arrive(drill, part, began)] as const)))
}

/** One after the other: the chain never lacks more than one vote. */
async function switchOver(drill: Drill, moving: readonly Part[]): Promise<Masters> {
  const masters = new Map<Part, NodeId>()
  for (const part of moving) {
    mayGoOn(drill)
    const began = performance.now()
    await drill.access.switchover(drill.journal.plan, part, part.heir!.node).catch((error: unknown) => {
      throw new GaveUp({ kind: 'switch-failed', cluster: part.cluster, detail: messageOf(error) })
    })
    masters.set(part, await arrive(drill, part, began))
  }
  return masters
}

async function arrive({ access, journal, signal }: Drill, part: Part, began: number): Promise<NodeId> {
  const { plan } = journal
  const { cluster } = part
  const arrival = new Arrival(part, part.home.node, (node) => access.statusOf(node, journal.beginning.addresses))
  // A crash of several masters takes the votes of the others too.
  const missing = async (seen: Overview) => [
    ...(await arrival.missing(seen)),
    ...(plan.crash === null ? faultsOf(seen, plan) : []),
  ]
  const lines = await lookUntil(access, missing, { forMs: plan.bounds.switchMs, signal })
  const ms = Math.round(performance.now() - began)
  if (lines.length > 0 || ms > plan.bounds.switchMs) {
    throw new GaveUp({ kind: 'switch-failed', cluster, detail: lines.join(' ') || `It has taken ${span(ms)}.` })
  }
  const { node } = arrival.master!
  journal.note({ kind: 'moved', cluster, nodes: [node], ms })
  return node
}

export async function hold(drill: Drill, masters: Masters): Promise<void> {
  const { access, journal, signal } = drill
  const { plan } = journal
  const running = new Set<NodeId>()
  const faults = (overview: Overview) => {
    const up = overview.clusters.flatMap(({ nodes }) => nodes.filter((node) => node.up))
    running.clear()
    for (const { node } of up) if (plan.crash?.nodes.includes(node)) running.add(node)
    const replaced = [...masters].filter(([part, node]) => masterOf(factsOf(overview, part))?.node !== node)
    return [...replaced.map(([, node]) => `${node} is no longer master.`), ...faultsOf(overview, plan)]
  }
  journal.note({ kind: 'holding', ms: plan.holdMs })
  const until = performance.now() + plan.holdMs
  for (let wellAt = performance.now(); ;) {
    await sleep(Math.min(HOLD_LOOK_MS, Math.max(until - performance.now(), HOLD_LOOK_MS / 4)), undefined, { signal })
    const lines = await missingNow(access, faults)
    mayGoOn(drill)
    if (lines.length === 0) wellAt = performance.now()
    if (wellAt >= until) break
    if (performance.now() - wellAt > FAULT_MS) throw new GaveUp({ kind: 'fault', detail: lines.join(' ') })
  }
  journal.note({ kind: 'held', nodes: [...running] })
}

function mayGoOn({ journal, signal }: Drill): void {
  signal.throwIfAborted()
  if (journal.failure !== null) throw new GaveUp({ kind: 'error', detail: journal.failure })
}
