import { formatAccount } from '@baton/shared/base/codec/account'
import { readAccount } from '../../client/account.ts'
import { describeApprovers, describeHolding } from '../../ledger-tools/account/describe.ts'
import { holdingsAmong, requireWholeChain, tracesOf } from '../../ledger-tools/account/holdings.ts'
import { type AccountOptions, admissionsAt, guardedAt, withClient } from '../../ledger-tools/account/session.ts'
import { print, printJson, printLines } from '../../platform/program/command-io.ts'

/** @throws BatonError BAD_REQUEST, UNREACHABLE; NOT_HERE or BUSY when the node cannot find all holdings */
export async function accountShow(text: string, options: AccountOptions): Promise<void> {
  const publicKey = readAccount(text)
  const account = formatAccount(publicKey)
  await withClient(options, async (client) => {
    const [guarded, admissions] = await Promise.all([guardedAt(client, publicKey), admissionsAt(client, publicKey)])
    if (!options.json) {
      const admitted = admissions.map(({ member, agent }) => (agent ? `${member} (agent)` : member))
      print(`account      ${account}\npublic key   ${publicKey}`)
      printLines(`admitted by  ${admitted.join(', ') || 'no member'}`, `guardian     ${guarded.guardian ?? 'none'}`)
      print(`state        ${guarded.frozen ? 'frozen' : 'not frozen'}`)
      if (guarded.successor !== null) print(`successor    ${formatAccount(guarded.successor)}`)
    }
    await requireWholeChain(client)
    const holdings = await holdingsAmong(client, publicKey, await tracesOf(client, publicKey))
    if (options.json) return printJson({ account, publicKey, admissions, ...guarded, holdings })
    if (holdings.length === 0) print('holds        nothing')
    for (const holding of holdings) {
      printLines(`holds        ${describeHolding(holding)}; can be moved by ${describeApprovers(holding.approvers)}`)
    }
  })
}
