import { execSync } from 'node:child_process'
import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { loadConfig } from '../../../node-runtime/src/daemon/load-config.ts'
import { folder, GENESIS, GOOD, parseConfig, problemsIn } from './fixture.ts'

let path: string
beforeAll(() => {
  path = folder()
})
afterAll(() => rmSync(path, { recursive: true }))

describe('a valid file', () => {
  it('[CF1] is resolved: absolute paths, defaults from the genesis policy, and the node itself is not among its peers', () => {
    writeFileSync(join(path, 'baton.toml'), GOOD)
    const loaded = loadConfig(join(path, 'baton.toml'))
    if (!loaded.ok) throw loaded.error
    expect(loaded.value).toMatchObject({
      file: join(path, 'baton.toml'),
      node: 'c1-n1',
      dataFolder: join(path, 'data'),
      keyFile: join(path, 'node.key.json'),
      listen: { peer: { host: '127.0.0.1', port: 7101 } },
      advertise: { peer: '127.0.0.1:7101', api: '127.0.0.1:7201' },
      authorityUrl: 'http://127.0.0.1:8787',
      timing: { preset: 'genesis', heartbeatMs: 50, suspectAfterMs: 500, masterTtlMs: 1_000 },
      durability: 'preferred',
      syncReplicas: 1,
      noFailover: false,
      application: 'ledger',
      indexTransactions: 'on-demand',
      fetchHistory: true,
      voteJournal: false,
      injectFsyncMs: 0,
      log: { level: 'info' },
    })
    expect(loaded.value.peers.map(({ node }) => node)).toEqual(['c1-n2', 'c2-n1'])
    expect(loaded.value.genesis).toEqual(GENESIS)
  })

  it.each([
    ['', 1],
    ['from = 999999999999', 999_999_999_999],
    ['from = "none"', Number.MAX_SAFE_INTEGER],
  ])('[AR7] says from which block on the archive must be whole: %j', (line, from) => {
    const parsed = parseConfig(`${GOOD}\n[archive]\nfolder = "archive"\n${line}\n`, join(path, 'baton.toml'))
    expect(parsed).toMatchObject({ ok: true, value: { archive: { from } } })
  })

  it('[CF1, CF3] may name an application module, relative to the file', () => {
    writeFileSync(join(path, 'mine.ts'), '')
    const parsed = parseConfig(`application = "./mine.ts"\n${GOOD}`, join(path, 'baton.toml'))
    if (!parsed.ok) throw parsed.error
    expect(parsed.value).toMatchObject({ application: 'ledger', applicationFile: join(path, 'mine.ts') })
    const named = parseConfig(`application = "ledger"\n${GOOD}`, join(path, 'baton.toml'))
    expect(named.ok && named.value.applicationFile).toBeNull()
  })

  it('[CF1, EL9] names the home site of the master: that of the founder, another one, or none', () => {
    const homeIn = (line: string) => {
      const parsed = parseConfig(`${GOOD}[election]\n${line}\n`, join(path, 'baton.toml'))
      if (!parsed.ok) throw parsed.error
      return parsed.value.home
    }
    expect(homeIn('')).toEqual({ founder: GENESIS.clusters[0]!.founder })
    expect(homeIn('home = true')).toEqual({ founder: GENESIS.clusters[0]!.founder })
    expect(homeIn('home = "y"')).toEqual({ site: 'y' })
    expect(homeIn('home = false')).toBeNull()
  })

  it('[CF1] lets single values override a preset', () => {
    const text = `${GOOD}[timing]\npreset = "lan"\nheartbeatMs = 20\nsuspectAfterMs = 200\n[consensus]\nproposeMs = 77\n`
    const parsed = parseConfig(text, join(path, 'baton.toml'))
    if (!parsed.ok) throw parsed.error
    expect(parsed.value.timing).toEqual({ preset: 'lan', heartbeatMs: 20, suspectAfterMs: 200, masterTtlMs: 1_000 })
    expect(parsed.value.consensus).toMatchObject({ proposeMs: 77, prevoteMs: 100 })
  })
})

it('[CLI4] the command that checks the corrected file can be pasted, whatever the folder is called', () => {
  const odd = join(path, "Bank Süd's #1")
  mkdirSync(odd)
  writeFileSync(join(odd, 'baton.toml'), 'nod = 1\n')
  const loaded = loadConfig(join(odd, 'baton.toml'))
  const command = loaded.ok ? '' : loaded.error.remedy!.replace(/^.*baton config check/, 'cat')
  expect(execSync(command, { encoding: 'utf8' })).toBe('nod = 1\n')
})

it('[CF2] quotes and spaces of a word processor are named', () => {
  const problems = (text: string) => problemsIn(text, path)
  expect(problems(GOOD.replace('"c1-n1"', '“c1-n1”'))).toEqual([
    '1: not TOML: a typographic quote (“, U+201C) at character 8: type it again',
  ])
  expect(problems(GOOD.replace('site =', 'site\u00A0='))).toEqual([
    '3: not TOML: a special or invisible space (U+00A0) at character 5: type it again',
  ])
  expect(problems(GOOD.replaceAll('\n', '\r'))).toEqual([])
})

describe('the encoding of the file', () => {
  const load = (bytes: Uint8Array) => {
    writeFileSync(join(path, 'baton.toml'), bytes)
    return loadConfig(join(path, 'baton.toml'))
  }
  const data = GOOD.replace('"data"', '"Süd"')

  it('[CF1, TXT1] may be UTF-8 or UTF-16, with a byte order mark and any line ends', () => {
    for (const bytes of [
      Buffer.from(`\uFEFF${data}`),
      Buffer.from(`\uFEFF${data.replaceAll('\n', '\r\n')}`, 'utf16le'),
    ]) {
      const loaded = load(bytes)
      expect(loaded.ok && loaded.value.dataFolder).toBe(join(path, 'Süd'))
    }
  })

  it('[CF1, TXT1] is reported with its line when a value is not UTF-8; a comment may have any encoding', () => {
    const wrong = load(Buffer.from(data, 'latin1'))
    expect(wrong.ok ? '' : wrong.error.message).toContain('line 4: the line is not valid UTF-8: save the file as UTF-8')
    expect(load(Buffer.from(`# Süd\n${GOOD}`, 'latin1')).ok).toBe(true)
  })
})

/** The edit to the valid file, and every problem that must be reported. */
const TABLE: readonly [what: string, edit: (text: string) => string, problems: readonly string[]][] = [
  [
    'contradictory timings name both values',
    (text) => `${text}[timing]\nheartbeatMs = 50\nsuspectAfterMs = 120\n`,
    ['32: suspectAfterMs = 120 must be more than 3 × heartbeatMs = 50 (150)'],
  ],
  [
    'a heartbeat too slow for the genesis policy',
    (text) => `${text}[timing]\nheartbeatMs = 200\n`,
    ['31: suspectAfterMs = 500 (genesis) must be more than 3 × heartbeatMs = 200 (600)'],
  ],
  [
    'a suspicion later than the time to live',
    (text) => `${text}[timing]\nsuspectAfterMs = 600\n`,
    [
      '31: masterTtlMs = 1000 (genesis) must be at least 2 × suspectAfterMs = 600 (1200): the authority must not forget a master before its peers suspect it',
    ],
  ],
  [
    'a preset that contradicts the genesis policy',
    (text) => `${text}[timing]\npreset = "wan"\n`,
    [
      '31: masterTtlMs = 5000 (preset "wan") must equal the genesis policy of cluster c1, masterTtlMs = 1000: the authority uses that value',
    ],
  ],
  [
    'a preset that suspects a master sooner than genesis does',
    (text) => `${text}[timing]\npreset = "fast"\n`,
    [
      '31: suspectAfterMs = 40 (preset "fast") must not be below the genesis policy of cluster c1, suspectAfterMs = 500: the owner changes the preset with `baton policy change`',
    ],
  ],
  [
    'a misspelled key suggests the known one',
    (text) => `${text}[timing]\nheartbeat_ms = 50\n`,
    ['31: unknown key timing.heartbeat_ms: did you mean timing.heartbeatMs?'],
  ],
  [
    'a key in the wrong table names the right one',
    (text) => text.replace('[listen]', 'priority = 3\n[listen]'),
    ['9: unknown key priority: priority belongs under [election]'],
  ],
  [
    'an unknown key without a similar one lists the known ones',
    (text) => text.replace('[authority]', '[authority]\ntimezone = "UTC"'),
    ['14: unknown key authority.timezone: known here are url'],
  ],
  [
    'a missing key says what is required',
    (text) => text.replace('site = "x"\n', ''),
    ['null: site is missing: it must be a name in quotes'],
  ],
  [
    'a missing table',
    (text) => text.replace('[authority]\nurl = "http://127.0.0.1:8787/"\n', ''),
    ['null: authority is missing: must be a table'],
  ],
  ['a wrong type shows the value', (text) => text.replace('"c1-n1"', '7'), ['1: node = 7 must be a name in quotes']],
  [
    'a bad address',
    (text) => text.replace('127.0.0.1:7201', '127.0.0.1'),
    ['11: listen.api = "127.0.0.1" must be "host:port" with a port from 1 to 65535'],
  ],
  [
    'an address that is a URL, or an IPv6 address without brackets',
    (text) => text.replace('127.0.0.1:7201', 'http://n1:7201').replace('127.0.0.1:7102', '2001:db8::1:7102'),
    [
      '11: listen.api = "http://n1:7201" must be "host:port" with a port from 1 to 65535: leave out http://',
      '24: peers[1].address = "2001:db8::1:7102" must be "host:port" with a port from 1 to 65535: an IPv6 address needs brackets, as in "[2001:db8::1]:7100"',
    ],
  ],
  [
    'one port for two listeners',
    (text) => text.replace('127.0.0.1:7201', '127.0.0.1:7101'),
    ['11: listen.api = "127.0.0.1:7101" must not use the port of listen.peer = "127.0.0.1:7101"'],
  ],
  [
    'every interface without an advertised address',
    (text) => text.replace('api = "127.0.0.1:7201"', 'api = "0.0.0.0:7201"'),
    [
      '11: listen.api = "0.0.0.0:7201" listens on every interface: set advertise.api to the address that other hosts use',
    ],
  ],
  [
    'durability that contradicts the number of standbys',
    (text) => `${text}[replication]\ndurability = "required"\nsyncReplicas = 0\n`,
    [
      '31: durability = "required" must equal the genesis policy of cluster c1, durability = "preferred"',
      '32: syncReplicas = 0 contradicts durability = "required": it needs at least 1 standby',
    ],
  ],
  [
    'more standbys than nodes',
    (text) => `${text}[replication]\nsyncReplicas = 2\n`,
    ['31: syncReplicas = 2 must be at most the number of other nodes of cluster c1 in [[peers]] (1)'],
  ],
  [
    'two peers at one address',
    (text) => text.replace('127.0.0.1:7103', '127.0.0.1:7102'),
    ['29: peers[2] and peers[1] have the same address "127.0.0.1:7102"'],
  ],
  [
    'one node twice',
    (text) => text.replace('node = "c2-n1"', 'node = "c1-n2"'),
    ['27: peers[2] and peers[1] are both node c1-n2'],
  ],
  [
    'a peer of a cluster that is not in genesis, and a cluster without a peer',
    (text) => text.replace('cluster = "c2"', 'cluster = "c9"'),
    [
      '16: [[peers]] names no node of c2, but genesis has the clusters c1, c2',
      '28: peers[2].cluster = "c9" is not in genesis, whose clusters are c1, c2',
    ],
  ],
  [
    'a missing application module',
    (text) => `application = "./absent.js"\n${text}`,
    ['1: application = "./absent.js" cannot be read: no such file (/absent.js)'],
  ],
  [
    'an application that is neither a name nor a module',
    (text) => `application = "My App"\n${text}`,
    ['1: application = "My App" must be the name in genesis, or the path of a module such as "./mine.js"'],
  ],
  [
    'a different application than in genesis',
    (text) => `application = "tokens"\n${text}`,
    [
      '1: application = "tokens" must equal application = "ledger" in genesis: every cluster must run the same application',
    ],
  ],
  [
    'a certificate of another node',
    (text) => text.replaceAll('node = "c1-n1"', 'node = "c1-n3"'),
    ['7: node = "c1-n3", but the certificate "node.certificate.jws" is for node "c1-n1"'],
  ],
  [
    'missing files',
    (text) => text.replace('"node.key.json"', '"no.key"').replace('"genesis.json"', '"no.json"'),
    ['5: genesis /no.json cannot be read: no such file', '6: key = "no.key" cannot be read: no such file (/no.key)'],
  ],
  [
    'text that is not TOML',
    (text) => text.replace('"x"', '"x'),
    ['3: not TOML: control characters are not allowed in strings (column 10)'],
  ],
  [
    'all problems at once, in the order of the file',
    (text) =>
      `${text.replace('site = "x"', 'site = "X 1"')}[timing]\nheartbeatMs = 50\nsuspectAfterMs = 120\nttl = 3\n`,
    [
      '3: site = "X 1" must be 1 to 63 lower-case letters, digits and inner hyphens',
      '32: suspectAfterMs = 120 must be more than 3 × heartbeatMs = 50 (150)',
      '33: unknown key timing.ttl: known here are preset, heartbeatMs, suspectAfterMs, masterTtlMs',
    ],
  ],
]

describe('an invalid file', () => {
  it.each(TABLE)('[CF2] %s', (_, edit, problems) => {
    expect(problemsIn(edit(GOOD), path)).toEqual(problems)
  })

  it('[CF2] whose list of peers has an item that is no table names that item', () => {
    const text = `peers = [1]\n${GOOD.split('[[peers]]')[0]}`
    expect(problemsIn(text, path)).toContain('1: peers[0] = 1 must be a table')
  })

  it('[CF2] whose private key other users can read says how to fix that', () => {
    chmodSync(join(path, 'node.key.json'), 0o644)
    try {
      expect(problemsIn(GOOD, path)).toEqual([
        '6: key = "node.key.json" has mode 0644, but a private key must be readable by its owner only: chmod 600 /node.key.json',
      ])
    } finally {
      chmodSync(join(path, 'node.key.json'), 0o600)
    }
  })

  it('[CF2] that does not exist is CONFIG_UNREADABLE with a remedy', () => {
    const loaded = loadConfig(join(path, 'nothing.toml'))
    expect(loaded).toMatchObject({ ok: false, error: { code: 'CONFIG_UNREADABLE' } })
    expect(!loaded.ok && loaded.error.remedy).toContain('baton network init')
  })
})
