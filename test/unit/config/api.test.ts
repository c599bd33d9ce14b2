import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { configText } from '../../../node-runtime/src/operator/network/config-text.ts'
import { makeAuthority } from '../../support/connections/x509.ts'
import { folder, GOOD, problemsIn } from './fixture.ts'

let path: string
beforeAll(async () => {
  path = folder()
  const authority = await makeAuthority('ours')
  const [one, two] = await Promise.all([authority.issue('localhost'), authority.issue('localhost')])
  const write = (name: string, text: string, mode = 0o640) => writeFileSync(join(path, name), text, { mode })
  write('api.crt', one.certificate)
  write('api.key', one.key)
  write('other.key', two.key)
  write('open.key', one.key, 0o644)
  write('short.tokens', '# for tests\napp 12345\n')
  write('odd.tokens', 'a-token-without-a-name\n')
})
afterAll(() => rmSync(path, { recursive: true }))

/** `[api]` is line 30 of the file. */
const problems = (...lines: string[]) => problemsIn(`${GOOD}[api]\n${lines.join('\n')}`, path)
const TLS = ['certificate = "api.crt"', 'key = "api.key"']

describe('[api]', () => {
  test.each([
    ['127.0.0.1:7101', false],
    ['0.0.0.0:7101', true],
  ])(
    '[API11] a new configuration for %s refuses unknown names, and is closed only if other hosts reach it',
    (api, isClosed) => {
      const at = { peer: '10.0.0.1:7100', api }
      const addresses = { listen: at, advertise: { ...at, api: '10.0.0.1:7101' } }
      const place = { network: 'trade', node: 'c1-n1', cluster: 'c1', site: 'x', priority: 1 }
      const text = configText({ ...place, addresses, authorityUrl: 'http://127.0.0.1:1', peers: [], settings: {} })
      expect(text).toContain('names = []')
      for (const line of ['\ntls = true\n', '\ntokens = "api.tokens"\n']) expect(text.includes(line)).toBe(isClosed)
    },
  )

  test('[CF2] is valid with a certificate and its key, which a group may read', () => {
    expect(problems(...TLS, 'names = ["ledger.example.org"]')).toEqual([])
  })

  test.each([
    [['certificate = "api.crt"'], '31: api.certificate = "api.crt" needs api.key, its private key'],
    [
      ['clientAuthority = "api.crt"'],
      '31: api.clientAuthority = "api.crt" needs TLS: set api.tls = true, or api.certificate and api.key',
    ],
    [['tokens = "no"'], '31: api.tokens = "no" cannot be read: no such file (/no)'],
    [
      ['names = ["host:7101"]'],
      '31: api.names[0] = "host:7101" must be a host name without a port, such as "ledger.example.org"',
    ],
    [[TLS[0]!, 'key = "other.key"'], '32: api.key = "other.key" cannot be used: it does not belong to the certificate'],
    [
      [TLS[0]!, 'key = "open.key"'],
      '32: api.key = "open.key" can be read by every user of the host: chmod o= /open.key',
    ],
    [
      [TLS[0]!, 'key = "api.crt"'],
      '32: api.key = "api.crt" cannot be used: it is not a private key in PEM without a passphrase',
    ],
    [
      ['tokens = "short.tokens"'],
      '31: api.tokens = "short.tokens" cannot be used: the token in line 2 has 5 characters, at least 16 are needed',
    ],
    [
      ['tokens = "odd.tokens"'],
      '31: api.tokens = "odd.tokens" cannot be used: line 1 is not "NAME TOKEN" or "NAME sha256:HEX"',
    ],
  ])('[CF2] %j says what is wrong', (lines, problem) => {
    expect(problems(...lines)).toEqual([problem])
  })
})
