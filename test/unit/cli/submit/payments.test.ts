/** Files of payments that are corrected, copied and interrupted. */

import { execFileSync } from 'node:child_process'
import { closeSync, cpSync, openSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { formatAccount } from '@baton/shared/base/codec/account'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { exportPrivateJwk, generateKeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, PublicKey } from '@baton/shared/base/ids'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import type { RulesVersion } from '@baton/shared/core/chain/execution/rules-votes'
import { actionsOf } from '@baton/shared/core/chain/types'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { useLimits } from '../../../support/limits.ts'
import { rejection } from '../../../support/samples/rejection.ts'
import { sheetData, workbookOf } from '../../../support/tables/workbook.ts'
import { bundle, OWNER } from '../../ledger/ledger-network.ts'
import { runBaton } from '../run-baton.ts'
import { account, CHANGED, type Clerk, hireClerk, PAYER, pay, payee } from './clerk.ts'

async function hired(rules: RulesVersion = 2, funds = 100): Promise<Clerk> {
  const clerk = await hireClerk(rules, funds)
  onTestFinished(clerk.leave)
  return clerk
}
/** The file `a` was submitted, and its transaction got no answer. */
async function unanswered(lines: readonly string[], isExecuted: boolean): Promise<Clerk> {
  const clerk = await hired()
  clerk.write('a', lines)
  clerk.loseAnswer(isExecuted)
  await clerk.submit('a')
  return clerk
}
const memberOf = ({ node }: Clerk) => node.read<{ member: ClusterId }[]>(`key/${OWNER}`)![0]!.member
const sizes = ({ node }: Clerk) =>
  node.service.submitted.map((bytes) => {
    const signed = decodeSigned(sha256, bytes)
    return signed.ok ? actionsOf(signed.value.transaction).length : 0
  })

test('[CLI7, CLI15] each sheet of a workbook is a list of its own', async () => {
  const { write, at, submit, received } = await hired()
  write('mapping.json', ['{"pay":{"to":"{To}","amount":"{Amount}"}}'])
  const month = (amount: number) =>
    sheetData(['To', 'Amount'], [account(1), 5], [account(2), amount], [account(3), amount])
  writeFileSync(at('pay.xlsx'), workbookOf({ sheets: { March: month(1), '../April': month(2) } }))
  for (const sheet of ['March', '../April', 'march']) {
    expect(await submit('pay.xlsx', { mapping: at('mapping.json'), sheet })).toMatchObject({ status: 0 })
  }
  expect(received(1, 2, 3)).toEqual([10, 3, 3])
})

test('[CLI13] --preview shows accounts in their written form, and other texts as they are', async () => {
  const { write, folder } = await hired()
  const line = (account: string) => {
    const give = { key: PAYER, writers: { parties: [account, 'member:c1'], threshold: 1 } }
    const actions = [{ pay: { to: account, amount: 1, reference: PAYER } }, { give }, { freeze: { key: account } }]
    return JSON.stringify({ all: [{ put: { key: PAYER, value: PAYER } }, { propose: { actions, until: 9 } }] })
  }
  write('a', [line(PAYER)])
  expect((await runBaton(['submit', 'a', '--preview'], { cwd: folder })).stdout).toContain(line(formatAccount(PAYER)))
})

test('[CLI13, CLI14] --preview refuses totals with a line that repeats a reference, as submit does', async () => {
  const { write, folder, submit } = await hired(3)
  write('a', [pay(1, 1, { reference: 'r' }), pay(1, 1, { reference: 'r' })])
  const why = expect.stringContaining('it repeats an earlier payment with its reference')
  expect(await submit('a', { references: true, count: 2 })).toEqual({ status: 65, said: why })
  const { status, stdout, stderr } = await runBaton(['submit', 'a', '--preview', '--count', '2'], { cwd: folder })
  expect([status, stdout + stderr]).toEqual([65, why])
})

test('[CLI14] a pipe that must be checked as a whole is refused above the limit, and nothing is sent', async () => {
  useLimits({ pipeBytes: 1_000 })
  const { at, submit, node } = await hired()
  execFileSync('mkfifo', [at('pipe')])
  const written = writeFile(at('pipe'), `${pay(1, 1)}\n`.repeat(5))
  expect(await submit('pipe', { yes: true })).toEqual({
    status: 65,
    said: expect.stringContaining('too long for a pipe at line 4'),
  })
  await written
  expect(node.service.submitted).toEqual([])
})

describe('a file that is corrected', () => {
  test('[CLI7, CLI20] pays each row of a table once, and ends with 0 only when all are paid', async () => {
    const { write, at, folder, node, received } = await hired(2, 10_000)
    const mapping = {
      columns: { Amount: { number: '1.234,56', minorUnits: 2 } },
      pay: { to: '{To}', amount: '{Amount}' },
    }
    write('mapping.json', [JSON.stringify(mapping)])
    const statusOf = async (...rows: readonly string[]) => {
      write('pay.csv', ['To;Amount', ...rows])
      const args = ['submit', 'pay.csv', '--mapping', 'mapping.json', '--key', at('key.json'), '--url', node.url]
      return (await runBaton([...args, '--no-references'], { cwd: folder })).status
    }
    const [good, tooMuch] = [`${account(1)};2,00`, `${account(2)};999,00`]
    expect(await statusOf('DE00;5,00', good, tooMuch)).toBe(65)
    expect(await statusOf(good, tooMuch)).toBe(65)
    expect(await statusOf(`${account(2)};9,00`, good, good)).toBe(0)
    expect(received(1, 2)).toEqual([400, 900])
  })

  test('[CLI7] does not pay a row that was deleted and comes back', async () => {
    const { write, submit, received } = await hired()
    write('a', [pay(1, 1), pay(2, 2)])
    await submit('a')
    write('a', [pay(2, 2)])
    expect((await submit('a', CHANGED)).status).toBe(0)
    write('a', [pay(2, 2), `{ "pay": { "amount": 1, "to": "${account(1)}" } }`], '\r\n')
    expect((await submit('a')).status).toBe(0)
    expect(received(1, 2)).toEqual([1, 2])
  })

  test('[CLI7] does not repeat a transfer whose number has moved', async () => {
    const { write, submit, received } = await hired(1)
    const transfers = (...payees: readonly number[]) =>
      payees.map((to, sequence) => JSON.stringify({ transfer: { to: account(to), amount: 1, sequence } }))
    write('a', transfers(1))
    await submit('a')
    write('a', transfers(2, 1))
    expect((await submit('a')).status).toBe(65)
    expect(received(1, 2)).toEqual([1, 0])
  })

  test('[CLI20] stops when the file changes during the run', async () => {
    const { write, submit, node, received } = await hired()
    write('a', [pay(1, 12)])
    const { query } = node.service
    node.service.query = (path) => {
      write('a', [pay(1, 1)])
      return query(path)
    }
    expect(await submit('a')).toEqual({ status: 65, said: expect.stringContaining('has changed while') })
    expect(received(1)).toEqual([0])
  })

  test('[CLI14] sends nothing of a file that is replaced while it is checked', async () => {
    const { write, submit, node, at } = await hired()
    write('map', ['{"pay":{"to":"{To}","amount":"{Sum}","asset":"c1/eur"}}'])
    write('a.csv', ['To;Sum', `${account(1)};12`])
    const { query } = node.service
    node.service.query = (path) => {
      if (path === 'asset/c1/eur') write('a.csv', ['To;Sum', `${account(1)};1`, `${account(2)};2,50`])
      return query(path)
    }
    const said = expect.stringContaining('has changed while')
    expect(await submit('a.csv', { mapping: at('map') })).toEqual({ status: 65, said })
    expect(node.service.submitted).toEqual([])
  })

  test('[CLI20] is not done because it was paid in another network', async () => {
    const first = await hired()
    first.write('a', [pay(1, 1)])
    await first.submit('a')
    const { status } = first.node.service
    first.node.service.status = () => ({ ...status(), genesis: 'cd'.repeat(32) as never })
    // The node refuses what is signed for the other network.
    expect((await first.submit('a')).status).toBe(65)
  })
})

describe('payments that share a transaction', () => {
  test('[CLI6] get the outcomes that they would have one after the other', async () => {
    const clerk = await hired(2, 10)
    clerk.write(
      'a',
      [4, 7, 5, 2, 1, 1].map((amount, to) => pay(to, amount)),
    )
    expect((await clerk.submit('a')).status).toBe(65)
    expect(clerk.received(0, 1, 2, 3, 4, 5)).toEqual([4, 0, 5, 0, 1, 0])
    clerk.node.fund(PAYER, 10)
    expect((await clerk.submit('a')).status).toBe(0)
    expect(clerk.received(0, 1, 2, 3, 4, 5)).toEqual([4, 7, 5, 2, 1, 1])
    expect([sizes(clerk)[0], sizes(clerk).at(-1)]).toEqual([6, 3])
  })

  test('[CLI6] get the money that a line between them brings', async () => {
    const clerk = await hired(3)
    const [member, asset] = [memberOf(clerk), `${memberOf(clerk)}/eur`]
    clerk.node.ledger.run(
      bundle(OWNER, [
        { kind: 'admit', member, key: PAYER, agent: true },
        { kind: 'asset', asset, limit: 9 },
      ]),
    )
    const issue = JSON.stringify({ issue: { asset, to: PAYER, amount: 9 } })
    clerk.write('a', [pay(1, 5, { asset }), issue, pay(2, 5, { asset })])
    expect((await clerk.submit('a')).status).toBe(65)
    expect([1, 2].map((to) => clerk.node.read(`balance/${payee(to)}/${asset}`))).toEqual([0, 5])
  })

  test('[CLI6] fit into it with the longest fields', async () => {
    const clerk = await hired(3, 2 ** 52)
    const long = (at: number) => ({ from: PAYER, reference: String(at).padEnd(140, '款') })
    clerk.write(
      'a',
      Array.from({ length: 200 }, (_, at) => pay(1, 2 ** 40, long(at))),
    )
    expect((await clerk.submit('a')).status).toBe(0)
    expect(sizes(clerk)).toHaveLength(2)
  })

  test('[CLI6] are each sent once more when the account is empty', async () => {
    const clerk = await hired(2, 1)
    clerk.write(
      'a',
      Array.from({ length: 30 }, () => pay(1, 1)),
    )
    expect((await clerk.submit('a')).status).toBe(65)
    expect(sizes(clerk)).toEqual([30, ...Array.from({ length: 30 }, () => 1)])
  })
})

describe('a transaction without an answer', () => {
  test.each([true, false])('[CLI7] is sent again as it was, whatever is added (executed: %s)', async (isExecuted) => {
    const { write, submit, received, loseAnswer } = await hired()
    write('a', [pay(1, 1), pay(2, 2)])
    loseAnswer(isExecuted)
    expect(await submit('a', { restart: true })).toEqual({
      status: 75,
      said: expect.stringContaining('without --restart'),
    })
    write('a', [pay(3, 3), pay(2, 2), pay(1, 1), pay(1, 1)])
    expect((await submit('a')).status).toBe(0)
    expect(received(1, 2, 3)).toEqual([2, 2, 3])
  })

  test('[CLI7] pays a row that was removed since only after a confirmation', async () => {
    const { write, submit, received } = await unanswered([pay(1, 1), pay(2, 2)], false)
    write('a', [pay(3, 3)])
    expect(await submit('a', CHANGED)).toEqual({ status: 0, said: expect.stringContaining('it is not sent again') })
    write('a', [pay(2, 2)])
    expect(await submit('a', CHANGED)).toEqual({
      status: 65,
      said: expect.stringContaining('1 of its 2 lines are no longer'),
    })
    expect(received(1, 2, 3)).toEqual([0, 0, 3])
    expect((await submit('a', { yes: true })).status).toBe(0)
    expect(received(1, 2, 3)).toEqual([1, 2, 3])
  })

  test.each([false, true])(
    '[CLI7] is not sent again for a row that another one has (executed: %s)',
    async (isExecuted) => {
      const { write, submit, received, node } = await hired()
      write('a', [pay(1, 1), pay(1, 1)])
      let attempts = 0
      node.service.submit = async (bytes) => {
        if (++attempts === 2 && isExecuted) await node.execute(bytes)
        throw new BatonError(attempts === 1 ? 'UNAUTHENTICATED' : 'NOT_HELD', 'it was not confirmed')
      }
      await submit('a', { perTransaction: 1 })
      node.service.submit = node.execute
      write('a', [pay(1, 1)])
      expect((await submit('a', CHANGED)).status).toBe(0)
      expect(received(1)).toEqual([1])
    },
  )

  test('[CLI20] ends the run also while its pipe is silent', async () => {
    const { at, submit, loseAnswer } = await hired(3)
    execFileSync('mkfifo', [at('pipe')])
    const pipe = openSync(at('pipe'), 'r+')
    onTestFinished(() => closeSync(pipe))
    writeFileSync(pipe, `${pay(1, 1, { reference: 'r' })}\n`)
    loseAnswer(false)
    expect((await submit('pipe', { references: true })).status).toBe(75)
  })

  test('[CLI7] is not replaced after a rejection that may pass', async () => {
    const { submit, received, node } = await unanswered([pay(1, 1)], true)
    node.service.submit = async () => {
      node.service.submit = node.execute
      throw rejection('QUOTA_EXCEEDED: said a master that is behind')
    }
    expect(await submit('a')).toEqual({ status: 65, said: expect.stringContaining('may still execute') })
    expect((await submit('a')).status).toBe(0)
    expect(received(1)).toEqual([1])
  })

  test('[CLI7] is not replaced when only its second attempt is rejected', async () => {
    const { write, submit, received, node } = await hired()
    write('a', [pay(1, 1)])
    const attempts: Uint8Array[] = []
    node.service.submit = async (bytes) => {
      if (attempts.push(bytes) === 1) throw new BatonError('NOT_HELD', 'it was not confirmed')
      throw rejection('QUOTA_EXCEEDED: until midnight')
    }
    expect(await submit('a', { retryFor: 30 })).toEqual({
      status: 65,
      said: expect.stringContaining('may still execute'),
    })
    node.service.submit = node.execute
    expect((await submit('a')).status).toBe(0)
    await node.execute(attempts[0]!)
    expect(received(1)).toEqual([1])
  })

  test('[CLI7, API32] is not reported as failed when a node turns away only its second attempt', async () => {
    const { write, submit, node } = await hired()
    write('a', [pay(1, 1)])
    const errors = [
      new BatonError('NOT_HELD', 'it was not confirmed'),
      new BatonError('TRANSACTION_NETWORK', 'another'),
    ]
    node.service.submit = () => Promise.reject(errors.shift())
    expect((await submit('a', { retryFor: 30 })).said).toContain('may still execute')
  })

  test('[CLI7, API32] is not reported as refused by the word of a node that lags behind its reference', async () => {
    const { write, submit, received, node } = await hired(3)
    const line = pay(1, 1, { reference: 'r' })
    write('a', [line])
    write('b', [line])
    await submit('a')
    const { query } = node.service
    const { height } = node.ledger.chain.tip
    node.service.submit = async () => {
      node.service.query = function* (path) {
        if (!path.startsWith('reference/')) return yield* query(path)
        node.service.query = query
        return { ...(yield* query(path)), height: (height - 1) as typeof height, value: null }
      }
      throw rejection('QUOTA_EXCEEDED: until midnight', { height })
    }
    expect((await submit('b', { yes: true })).status).toBe(0)
    expect(node.service.query).toBe(query)
    expect(received(1)).toEqual([1])
  })

  test('[CLI7] is not taken for expired by the word of a node without its blocks', async () => {
    const { submit, received, node } = await unanswered([pay(1, 1)], true)
    node.service.submit = async () => {
      node.service.submit = node.execute
      throw rejection('EXPIRED: its last height was 10001, the next block has 200000')
    }
    expect(await submit('a')).toEqual({ status: 65, said: expect.stringContaining('a node that has all blocks') })
    expect(received(1)).toEqual([1])
  })

  test('[CLI7] is not forgotten because its entry is damaged', async () => {
    const { submit, received, at } = await unanswered([pay(1, 1)], true)
    writeFileSync(at('a.progress'), readFileSync(at('a.progress'), 'utf8').replace('"sent"', '"se\0t"'))
    expect(await submit('a')).toEqual({ status: 74, said: expect.stringContaining('line 2 of') })
    expect(received(1)).toEqual([1])
  })
})

describe('a repeat', () => {
  const ROWS = [pay(1, 1), pay(2, 2), pay(3, 500)]

  test('[CLI21] in a corrected copy needs a confirmation, and the advice pays only the rest', async () => {
    const { write, submit, received, at } = await hired()
    write('a', ROWS)
    await submit('a')
    write('other/b', [`\uFEFF${pay(3, 5)}`, pay(2, 2), pay(1, 1)], '\r\n')
    const asked = await submit('other/b')
    expect(asked).toEqual({ status: 65, said: expect.stringContaining(`2 payments that ${at('a')} has sent`) })
    expect((await submit('other/b', { restart: true })).status).toBe(65)
    expect((await submit('other/b', { resume: /--resume (\S+):/.exec(asked.said)![1]! })).status).toBe(0)
    expect(received(1, 2, 3)).toEqual([1, 2, 5])
  })

  test('[CLI7, CLI21] is noticed although it names the signer as `from`, and equal rows are counted', async () => {
    const { write, submit, received } = await hired()
    write('a', [pay(1, 1), pay(1, 1)])
    await submit('a')
    for (const name of ['a', 'b']) write(name, Array(2).fill(pay(1, 1, { from: PAYER })))
    expect((await submit('a')).status).toBe(0)
    expect((await submit('b')).said).toContain('would repeat 2 payments')
    expect(received(1)).toEqual([2])
  })

  test.each([{ reference: '2026/{No}' }, { amount: '{No}' }])(
    '[CLI21] by a mapping that now has %j needs a confirmation',
    async (change) => {
      const { write, submit, received, at } = await hired(3)
      const submitWith = (fields: object, yes = false) => {
        write('map', [
          JSON.stringify({ ignore: ['Sum'], pay: { to: '{To}', amount: '{Sum}', reference: '{No}', ...fields } }),
        ])
        return submit('a.csv', { mapping: at('map'), yes })
      }
      write('a.csv', ['No,To,Sum', `7,${account(1)},1`])
      // A mapping that has paid nothing, or gives the same payments, is simply replaced.
      expect((await submitWith({ asset: 'c1/none' })).status).toBe(65)
      expect((await submitWith({})).status).toBe(0)
      write('a.csv', ['No,To,Sum', `7,${account(1)},1`, `8,${account(2)},1`])
      expect((await submitWith({ amount: 1 })).status).toBe(0)
      expect(await submitWith(change)).toEqual({ status: 65, said: expect.stringContaining('may repeat 2 payments') })
      expect(received(1, 2)).toEqual([1, 1])
      await submitWith(change, true)
      expect((await submitWith(change)).said).not.toContain('may repeat')
    },
  )

  test('[CLI21] is confirmed once, also if the run is interrupted', async () => {
    const { write, submit, received, loseAnswer } = await hired()
    for (const name of ['a', 'b']) write(name, ROWS.slice(0, 2))
    await submit('a')
    loseAnswer(false)
    await submit('b', { yes: true })
    expect((await submit('b')).status).toBe(0)
    write('b', [...ROWS.slice(0, 2), ROWS[0]!])
    expect((await submit('b')).said).toContain('would repeat 1 payment')
    expect(received(1, 2)).toEqual([2, 4])
  })

  test('[CLI21] is not suspected of refused rows, nor of a file that shares few', async () => {
    const { write, submit, node } = await hired()
    write('a', ROWS)
    await submit('a')
    node.fund(PAYER, 500)
    write('b', [ROWS[2]!])
    write('c', [ROWS[0]!, pay(4, 1), pay(5, 1)])
    expect([(await submit('b')).status, (await submit('c')).status]).toEqual([0, 0])
    expect((await submit('a')).said).toContain('would repeat 1 payment')
  })

  test('[CLI21] is noticed when the progress file is lost or old, and a moved folder goes on', async () => {
    const { write, submit, received, at } = await hired()
    write('one/a', [pay(1, 1)])
    await submit('one/a')
    cpSync(at('one'), at('backup'), { recursive: true })
    renameSync(at('one'), at('two'))
    for (const name of ['two/a', 'backup/a']) write(name, [pay(1, 1), pay(2, 2)])
    expect((await submit('two/a')).status).toBe(0)
    expect((await submit('backup/a')).said).toContain(`continue with --resume ${at('two/a.progress')}`)
    rmSync(at('two/a.progress'))
    expect((await submit('two/a')).said).toContain('would repeat 2 payments')
    expect(received(1, 2)).toEqual([1, 2])
  })

  test('[CLI21] by --restart needs a confirmation, also for a file that was complete', async () => {
    const { write, submit, received } = await hired()
    write('a', ROWS)
    await submit('a')
    write('a', ROWS.slice(0, 2))
    expect(await submit('a', { restart: true })).toEqual({
      status: 65,
      said: expect.stringContaining('leave out --restart'),
    })
    expect((await submit('a')).status).toBe(0)
    expect(received(1, 2)).toEqual([1, 2])
    expect((await submit('a', { restart: true })).status).toBe(65)
    expect((await submit('a', { restart: true, yes: true })).status).toBe(0)
    expect(received(1, 2, 3)).toEqual([2, 4, 0])
  })

  test('[CLI21, LE22] by the successor of a lost key is noticed, and its references hold', async () => {
    const clerk = await hired(3)
    const { write, submit, received, node, at } = clerk
    const next = await generateKeyPair()
    writeFileSync(at('next.json'), await exportPrivateJwk(next), { mode: 0o600 })
    const member = memberOf(clerk)
    const admit = (key: PublicKey) => ({ kind: 'admit', member, key, agent: false }) as const
    node.ledger.run(bundle(OWNER, [admit(PAYER), admit(next.publicKey)]))
    node.fund(next.publicKey, 100)
    write('a', [pay(1, 1)])
    write('b', [pay(2, 2, { reference: 'r' })])
    for (const name of ['a', 'b']) await submit(name)
    node.ledger.run(bundle(OWNER, [{ kind: 'freeze', key: PAYER, successor: next.publicKey }]))
    expect((await submit('a', { key: at('next.json') })).said).toContain('with the key before this one')
    expect((await submit('b', { key: at('next.json') })).status).toBe(0)
    expect(received(1, 2)).toEqual([1, 2])
    const { stdout } = await runBaton(['query', 'reference', `${next.publicKey}/r`, '--url', node.url])
    expect(JSON.parse(stdout)).toMatchObject({ action: { kind: 'pay', amount: 2 } })
  })

  test('[CLI7, CLI21] by a second process is refused while the first runs, and the lock ends with a killed process', async () => {
    const { write, submit, received, node, folder } = await hired()
    for (const name of ['a', 'b']) write(name, [pay(1, 1)])
    const sent = new Promise<Uint8Array>((resolve) => {
      node.service.submit = (bytes) => new Promise(() => resolve(bytes))
    })
    let kill = (_: NodeJS.Signals) => {}
    const onStart = (signal: typeof kill) => {
      kill = signal
    }
    const first = runBaton(['submit', 'a', '--no-references', '--key', 'key.json', '--url', node.url], {
      cwd: folder,
      onStart,
    })
    await node.execute(await sent)
    node.service.submit = node.execute
    expect((await submit('a')).said).toMatch(/^process \d+ on .* is submitting with/)
    expect((await submit('b')).said).toContain('would repeat 1 payment')
    kill('SIGKILL')
    await first
    expect((await submit('a')).status).toBe(0)
    expect(received(1)).toEqual([1])
  })
})

describe('payments with references', () => {
  const rows = (...amounts: readonly number[]) => amounts.map((amount, to) => pay(to, amount, { reference: `r${to}` }))

  test('[CLI20, LE22] execute once from any file and host, and other content is refused', async () => {
    const clerk = await hired(3)
    const { write, submit, received, printed, at } = clerk
    write('a', rows(1, 2, 3))
    await submit('a')
    rmSync(at('state'), { recursive: true })
    write('b', [...rows(1, 2, 3, 4), rows(1, 2, 3, 4)[3]!])
    expect(await submit('b')).toEqual({ status: 0, said: expect.stringContaining('Line 5 repeats the payment') })
    expect(printed.at(-1)).toContain('5 lines: 1 executed, 4 done before')
    write('c', rows(1, 9))
    expect((await submit('c')).status).toBe(65)
    expect(printed.at(-2)).toContain('line 2 refused: REFERENCE_USED')
    expect(received(0, 1, 2, 3)).toEqual([1, 2, 3, 4])
  })

  test('[CLI21] need no confirmation for equal amounts, but do when a file gets or loses its references', async () => {
    const { write, submit, received } = await hired(3)
    for (const name of ['may', 'june']) {
      write(name, [pay(1, 1, { reference: name })])
      expect((await submit(name)).status).toBe(0)
    }
    write('may', [pay(1, 1)])
    expect((await submit('may', CHANGED)).said).toContain('would repeat 1 payment')
    write('a', [pay(2, 1)])
    await submit('a', { restart: true, yes: true })
    write('a', [pay(2, 1, { reference: 'r' })])
    expect((await submit('a')).said).toContain('other references or none')
    expect(received(1, 2)).toEqual([2, 1])
  })

  test.each([
    ['00201', '201'],
    ['RE-A1', 're a1'],
    ['RE-A1', 'RE\u2013\u04101'],
    ['RE-01/2', 'ＲＥ１.02'],
  ])('[CLI21] need a confirmation when %s has become %s, in any file', async (before, now) => {
    const { write, submit, received } = await hired(3)
    const [first, second] = [pay(1, 1, { reference: before }), pay(1, 1, { reference: now })]
    write('a', [first, ...rows(0, 0, 1, 1).slice(2), second])
    expect((await submit('a')).said).toContain('lines 1 and 4 have the same payment')
    write('a', [first])
    await submit('a')
    for (const name of ['a', 'b']) {
      write(name, [pay(4, 1), second])
      expect((await submit(name, CHANGED)).said).toContain('only spelled differently, first in line 2')
    }
    expect(received(1)).toEqual([1])
    expect((await submit('b', { yes: true })).status).toBe(0)
    write('c', [second])
    expect((await submit('c')).status).toBe(0)
    expect(received(1)).toEqual([2])
  })

  test('[CLI21] that were paid without references are not paid again where the state folder cannot be written', async () => {
    const { write, at, submit, received } = await hired(3)
    write('a', [pay(1, 1)])
    await submit('a')
    vi.stubEnv('XDG_STATE_HOME', at('key.json'))
    write('a', [pay(1, 1, { reference: 'r' })])
    write('b', [pay(2, 1, { reference: 's' })])
    expect(await submit('a', { references: true })).toEqual({
      status: 65,
      said: expect.stringContaining('would not be recognized'),
    })
    expect((await submit('b', { references: true })).status).toBe(0)
    expect(received(1, 2)).toEqual([1, 1])
  })

  test('[CLI21] need none for other numbers, other amounts, or the spelling of a refused payment', async () => {
    const { write, submit, received, node } = await hired(3, 4)
    write(
      'a',
      ['1-23', '12-3', '10', '1', '07'].map((reference) => pay(1, 1, { reference })),
    )
    expect((await submit('a')).status).toBe(65)
    node.fund(PAYER, 3)
    write('b', [pay(1, 1, { reference: '7' }), pay(1, 2, { reference: '010' })])
    expect((await submit('b')).status).toBe(0)
    expect(received(1)).toEqual([7])
  })

  test('[CLI20] fail alone under version 2', async () => {
    const { write, submit, received } = await hired(2)
    write('a', [pay(1, 1), pay(2, 1, { reference: 'r' })])
    expect((await submit('a')).status).toBe(65)
    expect(received(1, 2)).toEqual([1, 0])
  })
})
