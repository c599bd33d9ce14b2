/** SG14: the key in an HSM, with SoftHSM. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { checkHsm } from '../../../node-runtime/src/daemon/engines/cometbft/check-setup.ts'
import { standInKey, validatorKeyOf } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { HsmKey } from '../../../node-runtime/src/daemon/engines/hsm/hsm-key.ts'
import { formatKeyUri, type HsmObject, parseKeyUri } from '../../../node-runtime/src/daemon/engines/hsm/key-uri.ts'
import { acceptedSign } from '../../../node-runtime/src/daemon/engines/hsm/wrong-pins.ts'
import { keyUri, MODULE, PIN, shimIn, softHsm } from '../../support/engines/softhsm.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const KEY = standInKey()
const VALIDATOR = validatorKeyOf(KEY, 'the key')
const CKR = { FUNCTION_FAILED: 6, DEVICE_ERROR: 0x30, PIN_INCORRECT: 0xa0 }
const TEXT = Buffer.from('a vote')
let folder: string

beforeEach(() => {
  folder = temporaryFolder()
  vi.stubEnv('SOFTHSM2_CONF', softHsm(folder, KEY))
  writeFileSync(join(folder, 'pin'), `${PIN}\r\n`)
  return () => vi.unstubAllEnvs().restoreAllMocks()
})

function ownFiles() {
  set('node.key', 'the key of the node')
  return { dataFolder: join(folder, 'data'), keyFile: join(folder, 'node.key') }
}

async function tested(more: Partial<HsmObject> = {}, validator = VALIDATOR): Promise<HsmKey> {
  const object = { ...(parseKeyUri(keyUri(join(folder, 'pin'))) as HsmObject), ...more }
  const key = new HsmKey(object, validator, ownFiles())
  onTestFinished(() => key.stop())
  await key.test()
  return key
}

/** Writes a file of `hsm-shim.c`, or the PIN. */
const set = (file: string, value: number | string) => writeFileSync(join(folder, file), String(value))
const calls = () => readFileSync(join(folder, 'calls'), 'utf8')
const logins = () => calls().split('login').length - 1

/** Tests the token so many times, with this pause before each test. */
async function testEvery(key: HsmKey, pauseMs: number, times: number): Promise<void> {
  for (let count = 0; count < times; count++) {
    vi.spyOn(performance, 'now').mockReturnValue(performance.now() + pauseMs)
    await key.test()
  }
}

/** Changes the PIN in the token, and ends the session of the key. */
async function changePin(key: HsmKey): Promise<void> {
  execFileSync(
    'pkcs11-tool',
    ['--module', MODULE, '--token-label', 'validator', '--change-pin', '--pin', PIN, '--new-pin', '161803'],
    { stdio: 'pipe' },
  )
  process.kill(childPid(), 'SIGKILL')
  await key.test()
}

/** Lets the token refuse one PIN, as the manual says. It shows that only by this sign. */
async function showRefusal(module: string, sign: 'result' | 'flag'): Promise<void> {
  if (sign === 'result') set('flags', 4)
  else set('refusal', CKR.FUNCTION_FAILED)
  for (const pin of ['314158', PIN, PIN]) {
    set('pin', pin)
    await (await tested({ module })).stop()
    rmSync(join(folder, 'data/wrong-pins'))
  }
  set('calls', '')
}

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

test.each(['DEVICE_ERROR', 'FUNCTION_FAILED'] as const)(
  '[SG14] a long outage with CKR_%s ends at the next test, also for a new PIN and across a restart',
  async (name) => {
    const module = shimIn(folder)
    const pauses = []
    // The token reports an earlier mistake of somebody else.
    for (const flags of [4, 0x10004]) {
      set('flags', flags)
      set('result', CKR[name])
      await tested({ module })
      const key = await tested({ module })
      for (let count = 0; count < 3; count++) pauses.push(await testEvery(key, 3_600_000, 1).then(() => key.pauseMs))
      expect(key.problem).toContain('the HSM token validator fails')
      set('result', 0)
      await key.test()
      expect([key.problem, key.pauseMs]).toEqual([null, 3_000])
    }
    expect(pauses.slice(0, 3)).toEqual([3_000, 6_000, 9_000])
  },
)

test('[SG14] an outage that meets only the first login with a PIN ends at the next test', async () => {
  set('result', CKR.FUNCTION_FAILED)
  const key = await tested({ module: shimIn(folder) })
  set('result', 0)
  await key.test()
  expect([key.problem, logins()]).toEqual([null, 2])
})

test('[SG14] a token that answers a changed PIN with a general error, and reports its count, gets that PIN once', async () => {
  const module = shimIn(folder)
  const key = await tested({ module })
  set('refusal', CKR.FUNCTION_FAILED)
  await changePin(key)
  await testEvery(key, 3_600_000, 3)
  expect([(await tested({ module })).problem, logins()]).toEqual([
    expect.stringContaining('has counted a wrong PIN'),
    2,
  ])
  set('pin', '161803')
  await key.test()
  expect(key.problem).toBeNull()
})

test('[SG14] a token that reports no count gets three unclear logins, whatever restarts, and no file tells of the PIN', async () => {
  const module = shimIn(folder)
  set('flags', 4)
  const key = await tested({ module })
  set('refusal', CKR.FUNCTION_FAILED)
  await changePin(key)
  const counts = []
  for (const pauseMs of [0, 0, 15_001, 15_001, 300_000, 3_600_000])
    counts.push(await testEvery(key, pauseMs, 1).then(logins))
  expect(counts).toEqual([2, 2, 3, 3, 4, 4])
  const again = await tested({ module })
  expect([again.problem, logins()]).toEqual([expect.stringContaining('no clear answer to 3 of at most 3 logins'), 4])
  const data = join(folder, 'data')
  const texts = readdirSync(data).map((name) => readFileSync(join(data, name), 'utf8'))
  expect(texts).toEqual([expect.stringMatching(/^\["[^"]+","[^"]+","accepted [0-9a-f]{2}"\]\n$/), '?\n?\n?\n'])
  set('pin', '161803')
  rmSync(join(data, 'wrong-pins'))
  await again.test()
  expect(again.problem).toBeNull()
  expect(readFileSync(join(data, 'wrong-pin-signs'), 'utf8').match(/accepted/g)).toHaveLength(1)
})

test('[SG14] the note of an accepted PIN depends on the key of the node, and without a key there is none', () => {
  const { keyFile } = ownFiles()
  const first = acceptedSign(PIN, keyFile)
  set('node.key', 'another key')
  expect(acceptedSign(PIN, keyFile)).not.toBe(first)
  expect(acceptedSign(PIN, join(folder, 'missing'))).toBeNull()
})

test('[SG14] an unclear first login after a restart is repeated, but only with a PIN that has worked, also from a new file', async () => {
  const module = shimIn(folder)
  async function problemAfterOutage() {
    set('login', CKR.FUNCTION_FAILED)
    const key = await tested({ module })
    set('login', 0)
    await testEvery(key, 15_001, 1)
    return key.problem
  }
  expect(await problemAfterOutage()).toContain('no clear answer to 1 of at most 3 logins')
  expect((await tested({ module })).problem).toBeNull()
  expect(await problemAfterOutage()).toBeNull()
  rmSync(join(folder, 'pin'))
  set('pin', PIN)
  expect(await problemAfterOutage()).toBeNull()
  set('pin', '314158')
  expect(await problemAfterOutage()).toContain('no clear answer to 1 of at most 3 logins')
})

test('[SG14] a refusal of the length of a PIN does not show how the token answers a wrong one', async () => {
  const module = shimIn(folder)
  set('flags', 4)
  set('login', 0xa2)
  const key = await tested({ module })
  expect([key.problem, key.mayMistakeOutage]).toEqual([expect.stringContaining('Baton tries a PIN once'), true])
})

test.each(['result', 'flag'] as const)(
  '[SG14] with a token that has shown a wrong PIN by its %s, failing logins end at the next test, also across a restart',
  async (sign) => {
    const module = shimIn(folder)
    await showRefusal(module, sign)
    set('login', CKR.FUNCTION_FAILED)
    await tested({ module })
    const key = await tested({ module })
    await testEvery(key, 0, 3)
    expect([key.problem, logins()]).toEqual([expect.stringContaining('C_Login with CKR_FUNCTION_FAILED'), 5])
    set('login', 0)
    await key.test()
    expect(key.problem).toBeNull()

    await changePin(key)
    await testEvery(key, 3_600_000, 2)
    expect(logins()).toBe(7)
  },
)

test.each([
  ['gives no answer', -1, 'shim.so'],
  ['has another library', CKR.FUNCTION_FAILED, 'other.so'],
])(
  '[SG14] a token that has shown a wrong PIN by its result still gets only three logins if it %s',
  async (_, login, name) => {
    const module = shimIn(folder)
    copyFileSync(module, join(folder, 'other.so'))
    await showRefusal(module, 'result')
    set('login', login)
    for (let start = 0; start < 4; start++) await tested({ module: join(folder, name) })
    expect(logins()).toBe(3)
  },
)

test('[SG14] `config check` warns until it has seen the token refuse a PIN, and its advice ends that', async () => {
  const hsm = parseKeyUri(keyUri(join(folder, 'pin'))) as HsmObject
  const warnings = async () => String(await checkHsm({ hsm, publicKey: VALIDATOR.publicKey }, ownFiles()))
  expect(await warnings()).toContain('once with a wrong one')
  set('pin', '314158')
  await expect(warnings()).rejects.toThrow('has not accepted the PIN')
  set('pin', PIN)
  expect(await warnings()).not.toContain('PIN')
})

test('[SG14] a corrected PIN file ends the wait also on a node that has restarted since its unclear login', async () => {
  set('refusal', CKR.FUNCTION_FAILED)
  set('pin', '314158')
  const module = shimIn(folder)
  await tested({ module })
  const restarted = await tested({ module })
  expect(restarted.problem).toContain('has counted a wrong PIN')
  set('pin', PIN)
  await restarted.test()
  expect([restarted.problem, logins()]).toEqual([null, 2])
})

test('[SG14] time alone brings no second login with a PIN that has never worked', async () => {
  for (const [file, value] of Object.entries({ flags: 4, refusal: CKR.FUNCTION_FAILED, pin: '314158' }))
    set(file, value)
  await testEvery(await tested({ module: shimIn(folder) }), 3_600_000, 3)
  expect(logins()).toBe(1)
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

test('[SG14] `config check` warns of a token that signs no long extension', async () => {
  const hsm = parseKeyUri(keyUri(join(folder, 'pin'), shimIn(folder))) as HsmObject
  set('longest', 2_048)
  expect(await checkHsm({ hsm, publicKey: VALIDATOR.publicKey }, ownFiles())).toContainEqual(
    expect.stringContaining('signs at most 2048 bytes'),
  )
})

test('[SG14] neither a short nor a lasting outage is taken for a limit of length', async () => {
  const key = await tested({ module: shimIn(folder) })
  set('once', CKR.DEVICE_ERROR)
  expect([await key.longestText(), key.problem]).toEqual([null, null])
  set('result', CKR.DEVICE_ERROR)
  expect([await key.longestText(), key.problem]).toEqual([null, expect.stringContaining('CKR_DEVICE_ERROR')])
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

test('[SG14] a short PIN leaves no note, which would help to guess it', () => {
  expect(acceptedSign('31415', ownFiles().keyFile)).toBeNull()
})
