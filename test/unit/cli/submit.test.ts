import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { exportPrivateJwk, generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { NetworkId } from '@baton/shared/base/ids'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { actionsOf } from '@baton/shared/core/chain/types'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { ApiServer } from '../../../node-runtime/src/api/server.ts'
import { signPut } from '../../../node-runtime/src/client/sign.ts'
import { progressLine } from '../../../node-runtime/src/ledger-tools/submit/progress-bar.ts'
import { createMemoryService, type MemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'
import { type Outcome, type RunOptions, runBaton } from './run-baton.ts'

/** The tests start processes, which takes half a second each on a busy machine. */
const TIMEOUT_MS = 30_000

const NETWORK = 'trade' as NetworkId
let folder: string
let pair: KeyPair
let service: MemoryService
let api: ApiServer
let url: string

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'baton-submit-'))
  pair = await generateKeyPair()
  writeFileSync(join(folder, 'key.json'), await exportPrivateJwk(pair), { mode: 0o600 })
  service = createMemoryService()
  api = await startApi(service, { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} })
  url = `127.0.0.1:${api.address.port}`
})
afterEach(async () => {
  await api.stop(0)
  rmSync(folder, { recursive: true })
})

const put = (key: string) => JSON.stringify({ put: { key, value: `value of ${key}` } })
const submit = (args: readonly string[], options: RunOptions = {}): Promise<Outcome> =>
  runBaton(['submit', ...args, '--url', url, '--key', 'key.json'], { cwd: folder, ...options })
const results = ({ stdout }: Outcome) =>
  stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as { line: number; id?: string; ok: boolean; error?: string })

/** The records that the node received, in order. */
function received(): string[] {
  return service.submitted.map((bytes) => {
    const signed = decodeSigned(sha256, bytes)
    const [action] = signed.ok ? actionsOf(signed.value.transaction) : []
    if (action?.kind !== 'put') throw new Error('not a put')
    return action.key
  })
}

describe('baton submit', { timeout: TIMEOUT_MS }, () => {
  it('[CLI6] signs every line for the network of the node and prints one result per line', async () => {
    writeFileSync(join(folder, 'in.jsonl'), `${put('a')}\n\n${put('b')}\n`)
    const outcome = await submit(['in.jsonl', '--json'])
    expect(outcome.status).toBe(0)
    // Results come in the order of the answers.
    const answers = results(outcome).map(({ line, ok }) => ({ line, ok }))
    expect(answers.sort((a, b) => a.line - b.line)).toEqual([
      { line: 1, ok: true },
      { line: 3, ok: true },
    ])
    const first = decodeSigned(sha256, service.submitted[0]!)
    expect(first).toMatchObject({ ok: true, value: { transaction: { network: NETWORK, sender: pair.publicKey } } })
    expect(outcome.stderr).toMatch(/^2 lines: 2 executed in /)
  })

  it('[CLI6] reads standard input, and accepts signed transactions', async () => {
    const ready = await signPut({ network: NETWORK, pair }, { key: 'k', value: 'v' })
    const signed = Buffer.from(ready.bytes).toString('base64url')
    const outcome = await runBaton(['submit', '-', '--url', url, '--json'], { input: JSON.stringify({ signed }) })
    expect(outcome.status).toBe(0)
    expect(service.submitted.map((bytes) => [...bytes])).toEqual([[...ready.bytes]])
  })

  it('[CLI6] reports an invalid line, continues with the others, and exits with the status of a client error', async () => {
    writeFileSync(join(folder, 'in.jsonl'), `${put('a')}\nnonsense\n{"put":{"key":"","value":""}}\n${put('b')}\n`)
    service.failures.push(new BatonError('TRANSACTION_NETWORK', 'signed for another network'))
    const outcome = await submit(['in.jsonl', '--json', '--concurrency', '1'])
    expect(outcome.status).toBe(65)
    expect(
      results(outcome)
        .map(({ line, ok, error }) => `${line} ${ok} ${error ?? ''}`)
        .sort(),
    ).toEqual(['1 false TRANSACTION_NETWORK', '2 false BAD_REQUEST', '3 false BAD_REQUEST', '4 true '])
    expect(outcome.stderr).toMatch(/^4 lines: 1 executed, 3 failed in /)
  })

  it('[CLI6, TXT1] reports one bad text among many, also on a second run, and reads a list in a named encoding', async () => {
    const half = '{"put":{"key":"half","value":"Anna \\ud83d"}}'
    writeFileSync(join(folder, 'in.jsonl'), `${put('a')}\n${half}\n${put('b')}\n`)
    const [first, again] = [await submit(['in.jsonl']), await submit(['in.jsonl'])]
    expect([first.status, again.status]).toEqual([65, 65])
    expect(first.stderr).toContain('line 2 failed: BAD_REQUEST: put.value: has half a character')
    expect(first.stderr).toContain('3 lines: 2 executed, 1 failed in ')
    expect(again.stderr).toContain('3 lines: 0 executed, 1 failed, 2 done before in ')
    writeFileSync(join(folder, 'list.json'), Buffer.from(`[${put('Süd')},\n${put('Öst')}]`, 'latin1'))
    const refused = await submit(['list.json'])
    expect(refused.stderr).toContain('item 2 of the list (line 2) failed: BAD_REQUEST: it is not valid UTF-8')
    expect((await submit(['list.json', '--encoding', 'windows-1252'])).status).toBe(0)
    expect(received().sort()).toEqual(['Süd', 'a', 'b', 'Öst'])
  })

  it('[CLI6] keeps the order of lines that write the same record', async () => {
    const keys = Array.from({ length: 40 }, (_, at) => `k${at % 2}`)
    writeFileSync(
      join(folder, 'in.jsonl'),
      keys.map((key, at) => JSON.stringify({ put: { key, value: `${at}` } })).join('\n'),
    )
    expect((await submit(['in.jsonl'])).status).toBe(0)
    for (const key of ['k0', 'k1']) {
      const values = service.submitted.flatMap((bytes) => {
        const signed = decodeSigned(sha256, bytes)
        const action = signed.ok ? actionsOf(signed.value.transaction)[0] : null
        return action?.kind === 'put' && action.key === key ? [Number(action.value)] : []
      })
      expect(values).toEqual([...values].sort((a, b) => a - b))
      expect(values).toHaveLength(20)
    }
  })

  it('[CLI6] requires a key when a line is not signed', async () => {
    writeFileSync(join(folder, 'in.jsonl'), `${put('a')}\n`)
    const outcome = await runBaton(['submit', 'in.jsonl', '--url', url], { cwd: folder })
    expect(outcome.status).toBe(65)
    expect(outcome.stderr).toContain('line 1 is not signed, and no key was given to sign it')
    expect(outcome.stderr).toContain('do:  give --key FILE')
  })
})

describe('a table', { timeout: TIMEOUT_MS }, () => {
  const record = ['--record', 'r/{No}']

  it('[CLI13] is refused without a mapping that fits, before anything is signed, with a command for its columns', async () => {
    writeFileSync(join(folder, 'open items.csv'), 'Currency;Invoice no.\nEUR;1\nEUR;2\n')
    const suggestion = "baton submit 'open items.csv' --record 'open items/{Invoice no.}' --preview"
    for (const options of [[], record]) {
      const outcome = await submit(['open items.csv', ...options])
      expect(outcome.status).toBe(65)
      expect(outcome.stderr).toContain('its columns are "Currency", "Invoice no." (line 1)')
      expect(outcome.stderr).toContain(suggestion)
    }
    const piped = await submit(['-'], { input: 'No;Name\n1;a\n' })
    expect(piped.stderr).toContain("baton submit - --record 'record/{No}' --preview")
    expect(service.submitted).toEqual([])
  })

  it('[CLI6, CLI13] is submitted by line; after a missing quotation mark, the rest waits until it is corrected', async () => {
    const rows = 'No;Name\n1;"two\nlines"\n;x\n1;again\n'
    writeFileSync(join(folder, 'in.csv'), `${rows}2;"open\n3;x\n`)
    const stopped = await submit(['in.csv', ...record, '--json'])
    expect(stopped.status).toBe(65)
    const outcomes = results(stopped).map(({ line, ok }) => `${line} ${ok}`)
    expect(outcomes.sort()).toEqual(['2 true', '4 false', '5 true', '6 false'])
    expect(stopped.stderr).toContain('line 6 is wrong, and what follows it depends on it')
    writeFileSync(join(folder, 'in.csv'), `${rows}2;"open"\n3;x\n`)
    const resumed = await submit(['in.csv', ...record])
    expect(resumed.stderr).toContain('5 lines: 2 executed, 1 failed, 2 done before in ')
    expect(received().sort()).toEqual(['r/1', 'r/1', 'r/2', 'r/3'])
  })

  it('[CLI13] --preview shows actions, doubts and wrong rows without a node, and fails like the submission', async () => {
    writeFileSync(join(folder, 'in.csv'), 'No,Name,Name\n1,a,b\n1.23E+11,,\n1, c,\n,d,\nPage 1 of 1,,\n')
    await api.stop(0)
    const shown = await runBaton(['submit', 'in.csv', ...record, '--preview'], { cwd: folder })
    expect(shown).toMatchObject({ status: 65, stderr: '' })
    expect(shown.stdout.split('\n')).toEqual([
      'in.csv: a table with commas, UTF-8, 4 rows',
      'columns (line 1): "No", "Name", "Name (2)"',
      'actions to be signed:',
      '  line 2: {"put":{"key":"r/1","value":{"No":"1","Name":"a","Name (2)":"b"}}}',
      '  line 4: {"put":{"key":"r/1","value":{"No":"1","Name":" c","Name (2)":""}}}',
      '1 left out:',
      '  line 6: a footer',
      'please check:',
      '  line 1: a column has the name of an earlier one, and is called "Name (2)"',
      '  line 4: "Name" has spaces around its text, which are kept',
      '  line 4: an earlier line writes the same record, and this one a new version of it',
      '2 wrong:',
      '  line 3: "No" is "1.23E+11", which a spreadsheet has shortened: export the column as text from where the data came from (or --accept shortened)',
      '  line 5: "No" is empty, and the key needs it',
      'While a line is in doubt, the whole file is refused.',
      'Nothing was signed or sent.',
      '',
    ])
    const json = await runBaton(['submit', 'in.csv', ...record, '--preview', '--json'], { cwd: folder })
    expect(JSON.parse(json.stdout)).toMatchObject({
      encoding: 'utf-8',
      separator: ',',
      lines: 4,
      first: [{ line: 2, action: { kind: 'put', key: 'r/1' } }, {}],
      leftOutLines: [{ line: 6, what: 'a footer' }],
      wrong: 2,
      errors: [{ line: 3, doubt: 'shortened' }, { line: 5 }],
    })
  })

  it('[CLI14] with a line in doubt is refused before anything is sent, until the user accepts the doubt', async () => {
    writeFileSync(join(folder, 'in.csv'), 'No,Name,Amount\nA-1,a,1.50\n1.23E+11,b,2\nTotal,,3.50\n')
    const refused = await submit(['in.csv', ...record])
    expect(refused.status).toBe(65)
    expect(refused.stderr).toMatch(/nothing was sent:\s+line 3: "No" is "1.23E\+11"/)
    expect(service.submitted).toEqual([])
    const accepted = await submit(['in.csv', ...record, '--accept', 'shortened'])
    expect(accepted.status).toBe(0)
    expect(accepted.stderr.match(/line 4 is left out: a row of totals/g)).toHaveLength(1)
    expect(received().sort()).toEqual(['r/1.23E+11', 'r/A-1'])
  })

  it('[CLI14] from a pipe ends at its first line in doubt', async () => {
    const outcome = await submit(['-', ...record, '--skip', '3'], { input: 'No,Name\n1,a\n2,b\n3\u200B,c\n4,d\n' })
    expect(outcome.status).toBe(65)
    expect(outcome.stderr).toContain('has the invisible character U+200B')
    expect(received()).toEqual(['r/1'])
  })
})

describe('resuming', { timeout: TIMEOUT_MS }, () => {
  it('[CLI7] continues after a kill, and sends an unanswered line again as the same transaction', async () => {
    writeFileSync(join(folder, 'in.jsonl'), ['a', 'b', 'c', 'd'].map(put).join('\n'))
    const accept = service.submit
    let kill = () => {}
    // The third transaction gets into the chain, but its answer is lost.
    service.submit = async (bytes) => {
      const submitted = await accept(bytes)
      if (service.submitted.length === 3) kill()
      return submitted.height === 3 ? new Promise(() => {}) : submitted
    }
    await submit(['in.jsonl', '--json', '--concurrency', '1'], {
      onStart: (signal) => {
        kill = () => signal('SIGKILL')
      },
    })
    service.submit = accept
    expect(received()).toEqual(['a', 'b', 'c'])
    const second = await submit(['in.jsonl', '--json', '--concurrency', '1'])
    expect(second.status).toBe(0)
    expect(results(second).map(({ line }) => line)).toEqual([3, 4])
    expect(second.stderr).toMatch(/^4 lines: 2 executed, 2 done before in /)
    expect(received()).toEqual(['a', 'b', 'c', 'c', 'd'])
    expect(service.submitted[3]).toEqual(service.submitted[2])
  })

  it('[CLI7] does nothing for a finished file, and submits it again with --restart', async () => {
    writeFileSync(join(folder, 'in.jsonl'), `${put('a')}\n`)
    expect((await submit(['in.jsonl'])).status).toBe(0)
    const again = await submit(['in.jsonl'])
    expect(again.status).toBe(0)
    expect(again.stderr).toMatch(/^1 lines: 0 executed, 1 done before in /)
    expect(service.submitted).toHaveLength(1)
    expect((await submit(['in.jsonl', '--restart'])).status).toBe(0)
    expect(service.submitted).toHaveLength(2)
    expect(service.submitted[1]).not.toEqual(service.submitted[0])
  })

  it('[CLI7] submits a file again when another key signs it, and each key continues its own submission', async () => {
    writeFileSync(join(folder, 'in.jsonl'), `${put('a')}\n`)
    writeFileSync(join(folder, 'other.json'), await exportPrivateJwk(await generateKeyPair()), { mode: 0o600 })
    const other = () => runBaton(['submit', 'in.jsonl', '--url', url, '--key', 'other.json'], { cwd: folder })
    for (const signed of [() => submit(['in.jsonl']), other]) {
      expect((await signed()).stderr).toMatch(/^transaction \S+ is in block \d+\n1 lines: 1 executed in /)
      expect((await signed()).stderr).toMatch(/^1 lines: 0 executed, 1 done before in /)
    }
    expect(service.submitted).toHaveLength(2)
    const resumed = await submit(['in.jsonl', '--resume', 'in.jsonl.progress'])
    expect(resumed.status).toBe(0)
    const wrong = ['submit', 'in.jsonl', '--url', url, '--key', 'other.json', '--resume', 'in.jsonl.progress']
    expect((await runBaton(wrong, { cwd: folder })).stderr).toContain(
      'is the progress of a submission with another key',
    )
  })

  it('[CLI7] survives a progress file whose last line is incomplete', async () => {
    writeFileSync(join(folder, 'in.jsonl'), `${put('a')}\n${put('b')}\n`)
    expect((await submit(['in.jsonl', '--concurrency', '1'])).status).toBe(0)
    const file = join(folder, 'in.jsonl.progress')
    const text = readFileSync(file, 'utf8')
    writeFileSync(file, text.slice(0, text.lastIndexOf('{"done"') + 10))
    appendFileSync(join(folder, 'in.jsonl'), `${put('c')}\n`)
    const outcome = await submit(['in.jsonl', '--json', '--concurrency', '1'])
    expect(results(outcome).map(({ line }) => line)).toEqual([2, 3])
    expect(received()).toEqual(['a', 'b', 'b', 'c'])
    expect(service.submitted[2]).toEqual(service.submitted[1])
    expect((await submit(['in.jsonl'])).stderr).toContain('3 done before')
  })

  it('[CLI7] on SIGINT, waits for open answers, stops, and says how many lines are done', async () => {
    writeFileSync(join(folder, 'in.jsonl'), ['a', 'b', 'c', 'd'].map(put).join('\n'))
    const accept = service.submit
    let interrupted = () => {}
    const interruption = new Promise<void>((resolve) => {
      interrupted = resolve
    })
    service.submit = async (bytes) => {
      if (service.submitted.length === 2) await interruption
      return accept(bytes)
    }
    let signalled = false
    const stopped = await submit(['in.jsonl', '--json', '--concurrency', '1'], {
      onOutput: (text, signal) => {
        if (signalled || !text.includes('"line":2')) return
        signalled = true
        signal('SIGINT')
      },
      onError: (text) => text.includes('stopping after') && interrupted(),
    })
    expect(stopped.status).toBe(130)
    expect(stopped.stderr).toContain('3 lines: 3 executed in ')
    expect(results(await submit(['in.jsonl', '--json'])).map(({ line }) => line)).toEqual([4])
  })

  it('[CLI7] takes a finished line that was changed for a new one', async () => {
    writeFileSync(join(folder, 'in.jsonl'), `${put('a')}\n`)
    await submit(['in.jsonl'])
    writeFileSync(join(folder, 'in.jsonl'), `${put('x')}\n`)
    const outcome = await submit(['in.jsonl'])
    expect([outcome.status, received()]).toEqual([0, ['a', 'x']])
  })

  it('[CLI7] stops when no node answers, and keeps its progress', async () => {
    writeFileSync(join(folder, 'in.jsonl'), `${put('a')}\n${put('b')}\n`)
    service.failures.push(
      null,
      ...Array.from({ length: 1_000 }, () => new BatonError('NOT_MASTER', 'no master at the moment')),
    )
    const stopped = await submit(['in.jsonl', '--concurrency', '1', '--retry-for', '1'])
    expect(stopped.status).toBe(75)
    expect(stopped.stderr).toContain('error NOT_MASTER: no master at the moment')
    service.failures.length = 0
    const resumed = await submit(['in.jsonl', '--json'])
    expect(results(resumed).map(({ line }) => line)).toEqual([2])
  })
})

describe('the progress bar', { timeout: TIMEOUT_MS }, () => {
  const tally = { total: 5_000, skipped: 1_000, executed: 1_500, refused: 2, failed: 0 }

  it('[CLI8] shows progress, the rate of this run, and the remaining time', () => {
    expect(progressLine(tally, 2_000)).toBe('[==============>             ] 2,502/5,000  751/s  ETA 0:04  2 refused')
  })

  it('[CLI8] shows count and rate when the total is unknown', () => {
    expect(progressLine({ ...tally, total: null, refused: 0 }, 1_000)).toBe('2,500  1,500/s')
  })
})
