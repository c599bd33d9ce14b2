/** SG5: the order of the commands that start and stop a foreign chain, with real commands. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Ms } from '@baton/shared/ids'
import type { Log } from '@baton/shared/ports/log'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { ExecEngine } from '../../../node-runtime/src/engines/exec/engine.ts'

let folder: string
let engine: ExecEngine
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-exec-'))
  // Each command writes its name, and fails while a file forbids it.
  writeFileSync(
    join(folder, 'act.sh'),
    'cd "$(dirname "$0")" && echo "$1" >>acts && test ! -f "no-$1" && . ./"$1".sh\n',
  )
  for (const act of ['fence', 'promote', 'demote', 'probe']) says(act, 'echo well')
  const command = (act: string) => ['sh', join(folder, 'act.sh'), act]
  engine = new ExecEngine({
    config: {
      kind: 'exec',
      fence: command('fence'),
      promote: command('promote'),
      demote: command('demote'),
      probe: command('probe'),
      commandMs: 2_000 as Ms,
    },
    environment: () => ({ BATON_NODE: 'c1-n1' }),
    changed: () => undefined,
    log: { info: () => undefined, error: () => undefined } as unknown as Log,
  })
})
afterEach(async () => {
  await engine.stop()
  rmSync(folder, { recursive: true })
})

function says(act: string, script: string): void {
  writeFileSync(join(folder, `${act}.sh`), `${script}\n`)
}

function acts(): readonly string[] {
  if (!existsSync(join(folder, 'acts'))) return []
  return readFileSync(join(folder, 'acts'), 'utf8').trim().split('\n')
}

/** What changes the part that the node takes. */
const changes = () => acts().filter((act) => act !== 'probe')

test('[SG5] a node that starts leaves the chain, and joins it as master after it has fenced the others', async () => {
  engine.start()
  await expect.poll(() => engine.behind()).toBeNull()
  expect(changes()).toEqual(['demote'])
  engine.promote()
  await expect.poll(changes).toEqual(['demote', 'fence', 'promote'])
  engine.demote()
  await expect.poll(changes).toEqual(['demote', 'fence', 'promote', 'demote'])
})

test('[SG5, RG2] a new epoch of the same master does not end a running command', async () => {
  says('promote', 'until test -f go; do sleep 0.02; done')
  engine.promote()
  engine.start()
  await expect.poll(changes).toEqual(['fence', 'promote'])
  engine.promote()
  writeFileSync(join(folder, 'go'), '')
  await expect.poll(() => engine.behind()).toBeNull()
  expect(changes()).toEqual(['fence', 'promote'])
})

test('[SG5] nothing is promoted before the proof, and the proof is asked for again', async () => {
  writeFileSync(join(folder, 'no-fence'), '')
  engine.promote()
  engine.start()
  await expect.poll(() => changes().length).toBeGreaterThan(1)
  expect(new Set(changes())).toEqual(new Set(['fence']))
  expect(engine.heldBack()).toContain('fence has failed')
  rmSync(join(folder, 'no-fence'))
  await expect.poll(() => changes().at(-1)).toBe('promote')
  expect(engine.heldBack()).toBeNull()
})

test('[SG5] a mastership that ends during a promotion ends the command, and the node leaves the chain', async () => {
  says('promote', 'exec sleep 60')
  engine.promote()
  engine.start()
  await expect.poll(() => changes().at(-1)).toBe('promote')
  engine.demote()
  await expect.poll(() => changes().at(-1)).toBe('demote')
})

test('[SG4] a probe that fails or hangs says why the node cannot take over', async () => {
  says('probe', 'echo "$BATON_NODE as $BATON_ROLE: no peer"; exit 3')
  engine.start()
  await expect.poll(() => engine.behind()).toBe('c1-n1 as standby: no peer')
  says('probe', 'exec sleep 60')
  await expect.poll(() => engine.behind()).toBe('no end within 2000 ms')
})
