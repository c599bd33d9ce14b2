/** Somebody who submits files of payments from a folder. The command runs in this process, against the real ledger. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { exportPrivateJwk } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { RulesVersion } from '@baton/shared/core/chain/execution/rules-votes'
import { vi } from 'vitest'
import { type SubmitOptions, submitFile } from '../../../../node-runtime/src/cli/chain/submit.ts'
import { BatonClient } from '../../../../node-runtime/src/client/baton-client.ts'
import { explainError } from '../../../../node-runtime/src/platform/program/explain-error.ts'
import { OUTSIDER } from '../../../support/samples/fixed-network.ts'
import { startLedgerNode } from '../../api/ledger-node.ts'
import { publicKey } from '../../ledger/ledger-network.ts'

/** `key: undefined` leaves out the key of the clerk. `confirms`: the only question that the clerk says yes to. */
type OtherOptions = Partial<Omit<SubmitOptions, 'key'>> & {
  readonly key?: string | undefined
  readonly confirms?: string
}

export const PAYER = OUTSIDER.publicKey
export const payee = (number: number) => publicKey(60 + number)
export const account = (number: number) => formatAccount(payee(number))
export const CHANGED = { confirms: 'have changed or are gone' }
export const pay = (to: number, amount: number, more: object = {}) =>
  JSON.stringify({ pay: { to: account(to), amount, ...more } })

export interface Ended {
  readonly status: number
  /** Notes, and the error with its remedy. */
  readonly said: string
}

export type Clerk = Awaited<ReturnType<typeof hireClerk>>

/** Payments need no reference, except with `references`. */
export async function hireClerk(rules: RulesVersion, funds: number) {
  const folder = mkdtempSync(join(tmpdir(), 'baton-clerk-'))
  const at = (name: string) => join(folder, name)
  writeFileSync(at('key.json'), await exportPrivateJwk(OUTSIDER), { mode: 0o600 })
  const node = await startLedgerNode(rules)
  node.fund(PAYER, funds)
  vi.stubEnv('XDG_STATE_HOME', at('state'))
  const printed: string[] = []
  const stderr = vi.spyOn(process.stderr, 'write').mockImplementation((text) => printed.push(String(text)) > 0)

  async function submit(name: string, more: OtherOptions = {}, stop = new AbortController()): Promise<Ended> {
    const { key, ...others } = { key: at('key.json'), concurrency: 4, perTransaction: 1_000, retryFor: 0, ...more }
    const options = { genesis: at('genesis.json'), references: false, ...others, ...(key !== undefined && { key }) }
    const client = new BatonClient({
      urls: more.url ?? [node.url],
      retryForMs: options.retryFor * 1_000,
      attemptMs: 60_000,
    })
    const said: string[] = []
    const confirm = async (what: string, remedy: string) => {
      if (!options.yes && !(more.confirms && what.includes(more.confirms)))
        throw new BatonError('BAD_REQUEST', what, { remedy })
    }
    const terminal = { tell: (text: string) => void said.push(text), confirm }
    try {
      const status = await submitFile(at(name), options, { client, terminal, onSending: () => stop.signal })
      return { status, said: said.join('\n') }
    } catch (error) {
      if (!(error instanceof BatonError)) throw error
      return { status: explainError(error).exitStatus, said: [...said, error.message, error.remedy].join('\n') }
    } finally {
      await client.close()
    }
  }
  return {
    folder,
    at,
    node,
    submit,
    printed,
    write(name: string, lines: readonly string[], end = '\n'): void {
      mkdirSync(dirname(at(name)), { recursive: true })
      writeFileSync(at(name), lines.map((line) => line + end).join(''))
    },
    received: (...payees: readonly number[]) => payees.map((number) => node.balance(payee(number))),
    /** The next transaction gets no answer. */
    loseAnswer(isExecuted: boolean): void {
      node.service.submit = async (bytes) => {
        node.service.submit = node.execute
        if (isExecuted) await node.execute(bytes)
        throw new BatonError('NOT_HELD', 'it was not confirmed')
      }
    },
    async leave(): Promise<void> {
      stderr.mockRestore()
      vi.unstubAllEnvs()
      await node.stop()
      rmSync(folder, { recursive: true })
    },
  }
}
