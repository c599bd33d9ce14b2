/** SG14: the key in an HSM, with SoftHSM. */
import { execFileSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { standInKey, validatorKeyOf } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { HsmKey } from '../../../node-runtime/src/daemon/engines/hsm/hsm-key.ts'
import { formatKeyUri, type HsmObject, parseKeyUri } from '../../../node-runtime/src/daemon/engines/hsm/key-uri.ts'
import { keyUri, MODULE, PIN, shimIn, softHsm } from '../../support/engines/softhsm.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const KEY = standInKey()
const VALIDATOR = validatorKeyOf(KEY, 'the key')
const CKR = { FUNCTION_FAILED: 6, DEVICE_ERROR: 0x30, PIN_INCORRECT: 0xa0, SESSION_COUNT: 0xb1 }
const TEXT = Buffer.from('a vote')
let folder: string

beforeEach(() => {
  folder = temporaryFolder()
  vi.stubEnv('SOFTHSM2_CONF', softHsm(folder, KEY))
  writeFileSync(join(folder, 'pin'), `${PIN}\r\n`)
  return () => vi.unstubAllEnvs()
})

async function tested(more: Partial<HsmObject> = {}, validator = VALIDATOR): Promise<HsmKey> {
  const object = { ...(parseKeyUri(keyUri(join(folder, 'pin'))) as HsmObject), ...more }
  const key = new HsmKey(object, validator, join(folder, 'data'))
  onTestFinished(() => key.stop())
  await key.test()
  return key
}

/** Writes a file of `hsm-shim.c`, or the PIN. */
const set = (file: string, value: number | string) => writeFileSync(join(folder, file), String(value))
const calls = () => readFileSync(join(folder, 'calls'), 'utf8')
const logins = () => calls().split('login').length - 1

/** The process that the last key has started. */
function childPid(): number {
  const children = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8').trim().split(' ')
  return Number(children.findLast((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('hsm-process')))
}

test('[SG14] a token makes the signatures of the whole key, also for a large vote extension', async () => {
  const [key, texts] = [await tested(), [TEXT, Buffer.alloc(2 ** 20, 1)]]
  expect([key.problem, await key.sign(texts)]).toEqual([null, texts.map(VALIDATOR.sign)])
})

test.each([
  [{ token: 'other' }, 'the HSM token other is missing'],
  [{ serial: 'other' }, 'the HSM token validator is missing'],
  [{ id: '%02' }, 'the HSM token validator has no private key consensus'],
  [{ object: 'other' }, 'the HSM token validator has no private key other'],
  [{ module: '/nowhere.so' }, 'the HSM token validator cannot be reached by /nowhere.so'],
  [{ pinFile: '/nowhere' }, 'the HSM token validator needs a PIN, and /nowhere cannot be read'],
])('[SG14] with %j, the problem names the token, and nothing is signed', async (more, problem) => {
  const key = await tested(more)
  expect([key.problem, await key.sign([TEXT])]).toEqual([expect.stringContaining(problem), key.problem])
})

test("[SG14] a key that is not the validator's is found before it signs a vote", async () => {
  expect((await tested({}, validatorKeyOf(standInKey(), 'another'))).problem).toContain('has another key as consensus')
})

test('[SG14] a wrong PIN reaches the token once, also across a restart, and a corrected file works at once', async () => {
  const tool = (...words: string[]) => execFileSync('pkcs11-tool', ['--module', MODULE, ...words], { stdio: 'pipe' })
  const hasCounted = () => `${tool('--list-token-slots')}`.includes('user PIN count low')
  writeFileSync(join(folder, 'pin'), '314158')
  const first = await tested()
  expect([first.problem, hasCounted()]).toEqual([expect.stringContaining('has not accepted the PIN'), true])
  tool('--token-label', 'validator', '--login', '--pin', PIN, '--list-objects')
  await first.test()
  expect([(await tested()).problem, hasCounted()]).toEqual([first.problem, false])
  rmSync(join(folder, 'data/wrong-pins'))
  await first.test()
  expect(hasCounted()).toBe(true)
  writeFileSync(join(folder, 'pin'), PIN)
  await first.test()
  expect(first.problem).toBeNull()
})

test.each([
  ['SIGSTOP', 'does not answer within 2 s'],
  ['SIGKILL', 'has ended the process'],
])(
  '[SG14] after %s to the process of the library, a request fails, and the next test recovers',
  async (signal, problem) => {
    const key = await tested()
    process.kill(childPid(), signal)
    expect(await key.sign([TEXT, TEXT])).toContain(problem)
    await key.test()
    expect(await key.sign([TEXT])).toEqual([VALIDATOR.sign(TEXT)])
  },
)

test('[SG14] a token is slow after three slow signatures in a row, and still signs', async () => {
  const key = await tested()
  const problems = []
  for (let count = 0; count < 3; count++) {
    process.kill(childPid(), 'SIGSTOP')
    const signed = key.sign([TEXT])
    await sleep(300)
    process.kill(childPid(), 'SIGCONT')
    expect(await signed).toEqual([VALIDATOR.sign(TEXT)])
    problems.push(key.slowness)
  }
  expect([problems[0], problems[2]]).toEqual([null, 'the HSM token validator takes more than 250 ms for a signature'])
})

test('[SG14] no outage bans a PIN that has worked, also across a restart, and the pauses grow up to 9 s', async () => {
  const module = shimIn(folder)
  await tested({ module })
  set('result', CKR.FUNCTION_FAILED)
  const key = await tested({ module })
  for (const pauseMs of [3_000, 6_000, 9_000]) {
    await key.test()
    expect([key.problem, key.pauseMs]).toEqual([
      'the HSM token validator fails in C_Login with CKR_FUNCTION_FAILED',
      pauseMs,
    ])
  }
  set('result', 0)
  await key.test()
  expect([key.problem, key.pauseMs]).toEqual([null, 3_000])
})

test('[SG14] a new PIN outlasts errors of the device and of its sessions, and is not tried again after an unclear answer', async () => {
  const module = shimIn(folder)
  for (const name of ['DEVICE_ERROR', 'SESSION_COUNT', 'FUNCTION_FAILED'] as const) {
    set('result', CKR[name])
    expect((await tested({ module })).problem).toContain(`fails in C_Login with CKR_${name}`)
  }
  set('result', 0)
  expect([(await tested({ module })).problem, logins()]).toEqual([expect.stringContaining('tries a PIN once'), 3])
})

test('[SG14] a PIN that has worked is tried once when the token refuses it, and never as the last try', async () => {
  const module = shimIn(folder)
  const key = await tested({ module })
  set('result', CKR.PIN_INCORRECT)
  for (let count = 0; count < 4; count++) await key.test()
  expect([(await tested({ module })).problem, logins()]).toEqual([expect.stringContaining('tries a PIN once'), 2])
  rmSync(join(folder, 'data/wrong-pins'))
  set('flags', 0x20004)
  await key.test()
  expect([key.problem, logins()]).toEqual([expect.stringContaining('does not risk locking'), 2])
})

test('[SG14] a token that signs only short texts counts as working, and its limit is found in one session', async () => {
  const key = await tested({ module: shimIn(folder) })
  expect(await key.longestText()).toBeNull()
  set('longest', 2_048)
  expect(await key.sign([TEXT, Buffer.alloc(2_049)])).toMatch(/no vote extension of 2049 bytes.*CKR_DATA_LEN_RANGE/)
  expect([key.problem, await key.longestText(), logins()]).toEqual([null, 2_048, 1])
})

test.each(['consensus', 'missing'])(
  '[SG14] the session for the key "%s" is closed at the end of a stop',
  async (object) => {
    // A busy machine must not look like a library that hangs.
    const limit = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(new AbortController().signal)
    onTestFinished(() => limit.mockRestore())
    await (await tested({ module: shimIn(folder), object })).stop()
    expect(calls()).toBe('login logout finalize ')
  },
)

test('[SG14] an empty PIN is never tried, and suits a token that needs no login; serial, model and id find the key', async () => {
  set('pin', '')
  set('calls', '')
  const key = await tested({ module: shimIn(folder), serial: '4711', model: 'SoftHSM v2', id: '%01' })
  expect(key.problem).toContain('is empty')
  set('flags', 0)
  await key.test()
  expect([await key.sign([TEXT]), logins()]).toEqual([[VALIDATOR.sign(TEXT)], 0])
})

test('[SG14] a URI keeps any label, and is refused without quoting a PIN', () => {
  const object = {
    module: '/a b/lib.so',
    token: 'a;b?c&d=é%',
    object: 'k/1',
    pinFile: 'pin',
    serial: '1;2',
    model: 'a b',
    id: '%ff%00a',
  }
  expect(parseKeyUri(formatKeyUri(object))).toEqual(object)
  expect(parseKeyUri(keyUri('file:///run/pin'))).toMatchObject({ pinFile: '/run/pin' })
  const wrong = [`${keyUri('pin')}&pin-value=${PIN}`, 'pkcs11:token=a', keyUri('%'), `${keyUri('pin')}&${PIN}`]
  for (const uri of wrong) expect(parseKeyUri(uri)).toEqual(expect.not.stringContaining(PIN))
  expect(wrong.map((uri) => typeof parseKeyUri(uri))).toEqual(wrong.map(() => 'string'))
})

test('[SG14] the library of a token stays loaded after a garbage collection', async () => {
  const collector = join(folder, 'collector.cjs')
  writeFileSync(collector, 'const send = process.send.bind(process); process.send = (answer) => (gc(), send(answer))')
  vi.stubEnv('NODE_OPTIONS', `--expose-gc --require ${collector}`)
  const [key, texts] = [await tested(), [TEXT, TEXT, TEXT]]
  expect(await key.sign(texts)).toEqual(texts.map(VALIDATOR.sign))
})
