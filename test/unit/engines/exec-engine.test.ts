/** SG5: the order of the commands that start and stop a foreign chain, with real commands. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Instant, Ms } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { Commands } from '../../../node-runtime/src/daemon/engines/exec/command.ts'
import { ExecEngine } from '../../../node-runtime/src/daemon/engines/exec/engine.ts'
import type { ExecConfig } from '../../../node-runtime/src/daemon/engines/exec/kind.ts'
import { commandLine } from '../../../node-runtime/src/platform/program/process-of.ts'

let folder: string
let config: ExecConfig
let engine: ExecEngine
let now: number
beforeEach(() => {
  now = 0
  folder = mkdtempSync(join(tmpdir(), 'baton-exec-'))
  // Each command writes its name, and fails while a file forbids it.
  writeFileSync(
    join(folder, 'act.sh'),
    'cd "$(dirname "$0")" && echo "$1" >>acts && test ! -f "no-$1" && . ./"$1".sh\n',
  )
  for (const act of ['fence', 'promote', 'demote', 'probe']) says(act, 'echo well')
  const command = (act: string) => ['sh', join(folder, 'act.sh'), act]
  config = {
    kind: 'exec',
    fence: command('fence'),
    promote: command('promote'),
    demote: command('demote'),
    probe: command('probe'),
    commandMs: 2_000 as Ms,
  }
  engine = new ExecEngine({
    commands: new Commands(config, 'c1-n1', folder),
    environment: () => ({ BATON_NODE: 'c1-n1' }),
    changed: () => undefined,
    now: () => now as Instant,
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
  await expect.poll(() => engine.heldBack()).toBeNull()
  expect(changes().at(-1)).toBe('promote')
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

/** Each writes its process id to the file `children`, and then sleeps. */
const CHILDREN = {
  plain: 'sh child.sh &',
  deaf: `(trap '' TERM HUP INT; exec sh child.sh) &`,
  'without its parent, in another session': '(setsid sh child.sh &)',
  'without its parent and its environment': '(env -i sh child.sh &)',
  'in another session, without its environment': 'env -i setsid sh child.sh &',
}

/** A script that starts these children, and goes on when all of them run. */
function starting(...lines: readonly string[]): string {
  says('child', 'echo $$ >>children; exec sleep 60')
  writeFileSync(join(folder, 'children'), '')
  return `${lines.join('\n')}\nuntil [ $(wc -l <children) -ge ${lines.length} ]; do sleep 0.02; done`
}

function children(): readonly number[] {
  return readFileSync(join(folder, 'children'), 'utf8').split('\n').filter(Boolean).map(Number)
}

const running = () => children().filter((pid) => commandLine(pid).join('') !== '')
/** A command that writes down which children it meets. */
const LOOKS = 'for pid in $(cat children); do tr -d "\\0" </proc/$pid/cmdline; done >>met 2>/dev/null; touch looked'
const hasLooked = () => existsSync(join(folder, 'looked'))
const met = () => readFileSync(join(folder, 'met'), 'utf8')

test.each([
  ['its mastership ends', () => engine.demote()],
  ['its node stops', () => void engine.stop()],
])('[SG5] all children of a promotion have ended before `demote` runs, when %s', async (_when, happens) => {
  says('promote', `${starting(...Object.values(CHILDREN))}; wait`)
  says('demote', LOOKS)
  engine.promote()
  engine.start()
  await expect.poll(running).toHaveLength(Object.keys(CHILDREN).length)
  happens()
  await expect.poll(hasLooked).toBe(true)
  expect(met()).toBe('')
})

test.each([
  ['promote', 'exit 1', 'demote'],
  ['fence', 'exit 0', 'promote'],
] as const)('[SG5] the children of `%s` end with its `%s`', async (act, exit, next) => {
  says(act, `${starting(...Object.values(CHILDREN).slice(0, -1))}; ${exit}`)
  says(next, LOOKS)
  engine.promote()
  engine.start()
  await expect.poll(() => hasLooked() || engine.heldBack()?.includes('has failed')).toBe(true)
  expect(running()).toEqual([])
  engine.demote()
  await expect.poll(hasLooked).toBe(true)
  expect(met()).toBe('')
})

test('[SG5] what a promotion leaves running stays until `demote` has run, and then `demote` runs again', async () => {
  says('promote', starting(CHILDREN.plain, CHILDREN['without its parent, in another session']))
  says('demote', LOOKS)
  engine.promote()
  engine.start()
  await expect.poll(() => engine.behind()).toBeNull()
  expect(running()).toHaveLength(2)
  await engine.stop()
  expect(changes()).toEqual(['fence', 'promote', 'demote', 'demote'])
  expect([met(), running()]).toEqual(['sleep60sleep60', []])
})

test('[SG5] a follower that `demote` leaves running stays', async () => {
  says('demote', `test -s children || { ${starting(CHILDREN.plain)}; }`)
  engine.start()
  await expect.poll(() => engine.behind()).toBeNull()
  await engine.stop()
  expect(running()).toHaveLength(1)
  process.kill(running()[0]!)
})

async function killNodeDuring(act: string): Promise<void> {
  says(act, `${starting(CHILDREN.deaf, CHILDREN['without its parent, in another session'])}; wait`)
  const module = new URL('../../../node-runtime/src/daemon/engines/exec/command.ts', import.meta.url)
  const made = JSON.stringify([{ ...config, commandMs: 60_000 }, 'c1-n1', folder])
  const code = `import { Commands } from '${module}'
    await new Commands(...${made}).run('${act}', {}, new AbortController().signal)`
  const node = spawn(process.execPath, ['--input-type=module', '-e', code])
  await expect.poll(running).toHaveLength(2)
  node.kill('SIGKILL')
  await once(node, 'exit')
}

test('[SG5] a promotion ends with its killed node', async () => {
  await killNodeDuring('promote')
  await expect.poll(running).toEqual([])
})

test('[SG5] a node that starts ends the command that it ran when it was killed', async () => {
  await killNodeDuring('probe')
  expect(running()).toHaveLength(2)
  says('probe', 'true')
  says('demote', LOOKS)
  engine.start()
  await expect.poll(hasLooked).toBe(true)
  expect(met()).toBe('')
})

test('[SG5] a master that was replaced for a moment leaves the chain, and fences again', async () => {
  engine.promote()
  engine.start()
  await expect.poll(() => engine.behind()).toBeNull()
  engine.demote()
  engine.promote()
  await expect.poll(changes).toEqual(['fence', 'promote', 'demote', 'fence', 'promote'])
})

test('[SG4] a node whose `demote` fails cannot take over', async () => {
  engine.promote()
  engine.start()
  await expect.poll(() => engine.behind()).toBeNull()
  says('demote', 'echo stuck; exit 1')
  engine.demote()
  await expect.poll(() => engine.behind()).toBe('demote has failed: stuck')
})

test('[SG4] a master whose `promote` fails three times gives way, and takes no mastership for a while', async () => {
  const soon = { timeout: 20_000 }
  const count = (act: string) => acts().filter((one) => one === act).length
  says('promote', 'echo no such program; exit 1')
  engine.start()
  await expect.poll(() => engine.behind(), soon).toBeNull()
  engine.promote()
  await expect.poll(() => engine.behind(), soon).toMatch(/^promote has failed: .*no such program/)
  expect(count('promote')).toBeGreaterThanOrEqual(3)
  engine.demote()
  const probes = count('probe')
  await expect.poll(() => count('probe'), soon).toBeGreaterThan(probes + 1)
  expect(engine.behind()).toMatch(/^promote has failed/)
  now = 300_000
  await expect.poll(() => engine.behind(), soon).toBeNull()
}, 60_000)
