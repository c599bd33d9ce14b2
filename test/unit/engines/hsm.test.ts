/** SG14: the key in an HSM, with SoftHSM. */
import { execFileSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { standInKey, validatorKeyOf } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { HsmKey } from '../../../node-runtime/src/daemon/engines/hsm/hsm-key.ts'
import { formatKeyUri, type HsmObject, parseKeyUri } from '../../../node-runtime/src/daemon/engines/hsm/key-uri.ts'
import { keyUri, MODULE, PIN, softHsm } from '../../support/engines/softhsm.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const KEY = standInKey()
const VALIDATOR = validatorKeyOf(KEY, 'the key')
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

test('[SG14] a PIN is not tried again after a login that the token has not answered, and only once if it has worked before', async () => {
  // A library that passes every call to SoftHSM. While the file `fails` exists, it notes each login, and returns CKR_FUNCTION_FAILED.
  const [source, module, fails] = ['proxy.c', 'proxy.so', 'fails'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ]
  writeFileSync(
    source,
    `#include <dlfcn.h>
    #include <fcntl.h>
    #include <string.h>
    #include <unistd.h>
    static void *list[69];
    static long (*real)(long, long, void *, long);
    static long login(long a, long b, void *c, long d) {
      if (access("${fails}.device", F_OK) == 0) return 0x30;
      int file = open("${fails}", O_WRONLY | O_APPEND);
      return file < 0 ? real(a, b, c, d) : 5 + write(file, "x", 1);
    }
    long C_GetFunctionList(void **result) {
      void *own;
      ((long (*)(void **))dlsym(dlopen("${MODULE}", RTLD_NOW | RTLD_DEEPBIND), "C_GetFunctionList"))(&own);
      memcpy(list, own, sizeof list);
      real = list[19];
      list[19] = login;
      *result = list;
      return 0;
    }`,
  )
  execFileSync('cc', ['-shared', '-fPIC', '-o', module, source])
  const proven = await tested({ module })
  // CKR_DEVICE_ERROR says nothing against a PIN that has worked.
  writeFileSync(`${fails}.device`, '')
  process.kill(childPid(), 'SIGKILL')
  for (let count = 0; count < 4; count++) await proven.test()
  rmSync(`${fails}.device`)
  await proven.test()
  expect(proven.problem).toBeNull()
  writeFileSync(fails, '')
  process.kill(childPid(), 'SIGKILL')
  for (let count = 0; count < 2; count++) await proven.test()
  expect([proven.problem, readFileSync(fails, 'utf8')]).toEqual([expect.stringContaining('CKR_FUNCTION_FAILED'), 'x'])
  for (let count = 0; count < 3; count++) await proven.test()
  expect([proven.problem, readFileSync(fails, 'utf8')]).toEqual([expect.stringContaining('tries a PIN once'), 'xx'])
  rmSync(/delete (\S+) to try/.exec(proven.problem!)![1]!)
  writeFileSync(fails, '')
  for (const key of [await tested({ module }), await tested({ module })]) await key.test()
  expect(readFileSync(fails, 'utf8')).toBe('x')
})

test('[SG14] a URI keeps any label, and is refused without quoting a PIN', () => {
  const object = { module: '/a b/lib.so', token: 'a;b?c&d=é%', object: 'k/1', pinFile: 'pin' }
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
