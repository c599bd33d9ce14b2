/** Faults that stay and end no process, and what a cluster must do about each. The same tests run with and without a foreign engine. */
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { LIMITS } from '@baton/shared/base/limits'
import { afterEach, describe, expect, test } from 'vitest'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { NOTHING_WRONG, SteadyLoad } from './load.ts'
import type { E2eNetwork, E2eOptions } from './network.ts'
import { Wiring } from './wiring.ts'

const LONG = { timeout: 240_000 }
const REPLACED_MS_MAX = 90_000
/** The manual says about 10 s. */
const ALERT_MS_MAX = 30_000
/** The time that a master gets to add a node again, once that node's wait has ended (EL8). */
const RETURN_MS_MAX = 5_000
const PER_SECOND = 10

export interface Placed {
  readonly network: E2eNetwork
  /** Resolves when the engine of c1, if it has one, votes. */
  readonly votes: () => Promise<void>
}

/**
 * The last time that a master of c1 has removed the node from its sync set. Null: none has.
 *
 * A slow standby may also leave at a single stall, before anybody has found it slow. It then returns after a wait that doubles with each removal (EL8). So
 * an absence that begins with a stall shows a replacement only from the end of that wait.
 */
function lastRemoval(
  network: E2eNetwork,
  node: string,
): { readonly waitMs: number; readonly lastsFrom: number } | null {
  const removals = network.nodes.flatMap(({ files }) => {
    const own: { waitMs: number; lastsFrom: number; at: number }[] = []
    let [isIn, hasStalled] = [false, false]
    for (const { event, at, peer, syncSet } of network.events(files.node)) {
      if (event === 'standby-suspected' && peer === node) hasStalled = true
      if (event !== 'sync-set') continue
      const wasIn = isIn
      isIn = (syncSet as readonly string[]).includes(node)
      if (wasIn && !isIn) {
        const waitMs = Math.min(LIMITS.readdMinMs * 2 ** own.length, LIMITS.readdMaxMs)
        own.push({ at, waitMs, lastsFrom: hasStalled ? at + waitMs : at })
      }
      if (!isIn) hasStalled = false
    }
    return own
  })
  return removals.sort((a, b) => a.at - b.at).at(-1) ?? null
}

/** @param start starts a network whose cluster c1 has three nodes */
export function testPlacement(start: (options: E2eOptions) => Promise<Placed>): void {
  let placed: Placed
  afterEach(() => placed?.network.stop())

  /** Runs a load until the node has raised its alert, and has stayed out of a whole sync set for longer than its wait. */
  async function untilReplaced(node: string) {
    const { network, votes } = placed
    const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
    const alert = await waitFor(`${node} to raise slow-node`, ALERT_MS_MAX, () =>
      network.events(node).find(({ event, code }) => event === 'alert-raised' && code === 'slow-node'),
    )
    let inAt = performance.now()
    await waitFor(`${node} to lose its place`, REPLACED_MS_MAX, async () => {
      const [cluster] = await network.clusters()
      if (cluster === undefined || cluster.syncSet.some((one) => one === node)) inAt = performance.now()
      const waitMs = lastRemoval(network, node)?.waitMs ?? 0
      return cluster?.syncSet.length === 2 && performance.now() - inAt >= waitMs + RETURN_MS_MAX
    })
    const removal = lastRemoval(network, node)
    await load.more(PER_SECOND)
    expect(await load.judge()).toMatchObject(NOTHING_WRONG)
    await votes()
    return { alert, removal }
  }

  describe.each([
    ['the control plane', []],
    ['its own arbiter', ['c1']],
  ])('a cluster with %s', (_, majorities) => {
    const options = { clusters: [3], majorities, preset: 'metro' } as const

    test('[SP4] replaces a standby whose disk is slow, and keeps its master', LONG, async () => {
      placed = await start({
        ...options,
        prepare({ nodes }) {
          const { configFile } = nodes.find(({ node }) => node === 'c1-n2')!
          writeFileSync(configFile, readFileSync(configFile, 'utf8').replace('[debug]', '[debug]\ninjectFsyncMs = 150'))
        },
      })
      const { network } = placed
      // It is the only node at another site than the master.
      await waitFor('c1-n2 to be a standby', REPLACED_MS_MAX, () =>
        network.events('c1-n1').some(({ event, syncSet }) => event === 'sync-set' && String(syncSet).includes('c1-n2')),
      )
      const { alert, removal } = await untilReplaced('c1-n2')
      expect(alert.why).toMatch(/is slow: a commit to its disk takes \d{3} ms, against \d+ ms on c1-/)
      // The manual has the alert after about 10 s, and the replacement after about 15 s.
      expect(alert.at, network.electionOf('c1')).toBeLessThan(removal!.lastsFrom)
      expect(await network.epochs()).toEqual({ c1: 1 })
    })

    test('[SP4] replaces a master that gets a sixth of the time', LONG, async () => {
      placed = await start(options)
      const { network } = placed
      const { name } = await network.master('c1')
      let isStarved = true
      const starving = (async () => {
        while (isStarved) {
          network.node(name).freeze()
          await sleep(250)
          network.node(name).thaw()
          await sleep(50)
        }
      })()
      try {
        // Its alert may follow its replacement, because the standby counts the errors of a master by itself (PL1).
        const { alert } = await untilReplaced(name)
        expect(alert.why, network.electionOf('c1')).toMatch(/is slow: it waits \d+ ms for a processor/)
      } finally {
        isStarved = false
        await starving
      }
      const events = network.nodes.flatMap(({ files }) => network.events(files.node))
      const errors = events.filter(({ event, master }) => event === 'master-error' && master === name)
      expect(errors, network.electionOf('c1')).not.toEqual([])
    })

    test('[SP2] replaces a master that reaches its own cluster and no other member', LONG, async () => {
      const wiring = new Wiring()
      placed = await start({
        ...options,
        clusters: [3, 1],
        prepare: (files) => wiring.betweenNodes(files),
        release: () => wiring.close(),
      })
      const { network, votes } = placed
      const { name, epoch } = await network.master('c1')
      await network.agreed()
      wiring.cut(name, 'c2-n1')
      expect((await network.master('c1', epoch + 1)).name).not.toBe(name)
      const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
      await load.more(PER_SECOND)
      expect(await load.judge()).toMatchObject(NOTHING_WRONG)
      await votes()
      expect(await network.epochs()).toEqual({ c1: epoch + 1, c2: 1 })
    })
  })
}
