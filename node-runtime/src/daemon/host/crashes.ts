/** Raises an alert when this node's process keeps ending without an orderly stop. Its cluster may fail over so well that nothing else shows that. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { jsonIn } from '../../platform/text/json-in.ts'
import type { Node } from '../node.ts'

const FILE = 'crashes.json'
const LOOP = { crashes: 4, withinMs: 600_000 }

/** `crashes`: the times of the starts that followed one. */
const noteSchema = z.object({ runs: z.boolean(), crashes: z.array(z.number()) })

/** @returns to be called at an orderly stop */
export function watchCrashes({ config, clock, alert }: Pick<Node, 'config' | 'clock' | 'alert'>): () => void {
  const file = join(config.dataFolder, FILE)
  const before = orNothing(() => noteSchema.parse(jsonIn(readFileSync(file, 'utf8'))))
  const crashes = [...(before?.crashes ?? []), ...(before?.runs ? [clock.wallNow()] : [])].slice(-LOOP.crashes)
  const note = (runs: boolean) =>
    orNothing(() => writeFileSync(file, JSON.stringify({ runs, crashes }), { mode: 0o600 }))
  note(true)
  alert('crash-loop', () =>
    crashes.filter((at) => Math.abs(clock.wallNow() - at) < LOOP.withinMs).length < LOOP.crashes
      ? null
      : `the process of this node has crashed or was killed at least ${LOOP.crashes} times within ten minutes`,
  )
  return () => note(false)
}

/** The file is only a hint, so neither its absence nor a full disk stops the node. */
function orNothing<Result>(work: () => Result): Result | undefined {
  try {
    return work()
  } catch {
    return undefined
  }
}
