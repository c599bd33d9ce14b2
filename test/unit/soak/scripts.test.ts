import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CONFIRM_SIGNER } from '@baton/shared/core/mastership/registry/operators/explain-wait'
import { ACTS } from '@baton/shared/formats/remedy'
import { expect, test } from 'vitest'
import { DISASTERS } from '../../soak/disasters.ts'
import { commandName } from '../../soak/operator.ts'
import { markOf } from '../../soak/pairs.ts'
import { parseScript, scriptText } from '../../soak/script.ts'
import { checkScript, drawCopiesScript, drawScript, KINDS } from '../../soak/steps.ts'

const ROOT = join(import.meta.dirname, '../../..')
const read = (path: string) => readFileSync(join(ROOT, path), 'utf8')
const filesIn = (folder: string) => readdirSync(join(ROOT, folder)).map((name) => read(join(folder, name)))
const SCRIPTS = filesIn('test/soak/scripts').map(parseScript)
const seeds = (count: number, isValidator: boolean) =>
  Array.from({ length: count }, (_, at) => drawScript(at + 1, 12, isValidator))
const COPIES = Array.from({ length: 20 }, (_, at) => drawCopiesScript(at + 1))

/** The tester loses no host for good, and has no wrong clock, forgotten upgrade or lone daemon. These tests make such a fault, and end it with that step. */
const OTHER_TESTS: Readonly<Record<string, readonly [file: string, step: string]>> = {
  'baton cometbft confirm-fenced': ['cometbft-restart', "'confirm-fenced'"],
  'baton fence': ['remedies', 'baton fence'],
  'fix-host': ['remedies', "'fix-host'"],
  'fix-engine': ['remedies', "'fix-engine'"],
  upgrade: ['remedies', "'upgrade'"],
}

/** Steps that nothing follows on real processes, and why. */
const NOT_FOLLOWED: Readonly<Record<string, string>> = {
  decide: 'it names a page for a person to read',
  'baton failover': 'its cause needs a master that does not check its disk at a start, as this version does (RG2)',
  'baton explain': 'it changes nothing',
  'baton cometbft start': 'the tester stops no engine by command',
}

test('[DG4] every act and every command of a remedy is followed in a script of the tester, or in a named test', () => {
  const named = ['remedies', 'alert-remedies', 'lost-log-remedies', 'steps', 'problems']
    .map((name) => read(`shared/src/insight/${name}.ts`))
    .join('')
  const commands = [...named.matchAll(/(?<=['`])baton [^'`$]+/g)].map(([text]) => commandName(text.trim()))
  const operations = [...named.matchAll(/(?<=operate\([\w.]+, (?:\w+ \? (?:'[^']+' : )?)?')[a-z -]+/g)].map(
    ([text]) => `baton ${text}`,
  )
  const steps = new Set([...ACTS, ...commands, ...operations, commandName(CONFIRM_SIGNER)])
  const followed = [...SCRIPTS.flatMap(({ follows }) => follows), ...Object.keys({ ...OTHER_TESTS, ...NOT_FOLLOWED })]
  expect([...steps].sort()).toEqual([...new Set(followed)].sort())
  for (const [file, step] of Object.values(OTHER_TESTS)) expect(read(`test/e2e/long/${file}.test.ts`)).toContain(step)
})

test('a seed always gives the same script, which is valid and can be read back from its text', () => {
  expect(seeds(3, false)).toEqual(seeds(3, false))
  for (const script of [...SCRIPTS, ...COPIES, ...seeds(50, false), ...seeds(20, true)]) {
    checkScript(script)
    expect(parseScript(scriptText(script))).toEqual(script)
  }
})

test('forty seeds draw every pair of steps in one network, unless no network can have both', () => {
  const runs = [...seeds(36, false), ...seeds(4, true)].map(({ lines }) =>
    lines.map((line) => line.map(({ name }) => name)),
  )
  const names = Object.keys(KINDS)
  const unmet = names.flatMap((a, at) =>
    names.slice(0, at).flatMap((b) => (markOf(a, b, runs) === '?' ? `${a}, ${b}` : [])),
  )
  expect(unmet).toEqual([])
})

test.each([
  ['with --copies', COPIES],
  ['without it', seeds(20, false)],
])('twenty seeds %s draw every disaster, a rotation and the durability "required"', (_mode, scripts) => {
  const names = scripts.flatMap(({ lines }) => lines.flat().map(({ name }) => name))
  expect(names).toEqual(expect.arrayContaining([...Object.keys(DISASTERS), 'rotate']))
  expect(scripts.map(({ layout }) => layout.durability)).toContain('required')
})

test.each([
  ['roll c1', 'a script begins like'],
  ['network c1=2\nreboot c1', 'there is no step "reboot"'],
  ['network c1=2\nroll c2', 'does not fit'],
  ['network c1=2\nengine c1/master hangs', 'does not fit'],
  ['validator c1=3\nhsm c1 fails', 'does not fit'],
  ['network c1=2\ntypo c1 port', 'has the variants'],
])('the script %j is refused with its cause', (text, cause) => {
  expect(() => checkScript(parseScript(text))).toThrow(cause)
})
