/** `baton policy send`: checks and sends a policy that its owner has signed on an offline machine (PO1, PO5). */

import { BatonError } from '@baton/shared/base/errors'
import type { UnixMs } from '@baton/shared/base/ids'
import { verifyNotice } from '@baton/shared/trust/notices'
import { policyOf } from '@baton/shared/trust/policy-changes'
import { askNotices } from '../../setup/identity/known-notices.ts'
import { readStatements } from '../../setup/identity/statements-file.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'
import { clusterIn, deliver, mayChange, requireNext } from './policy/deliver.ts'
import { withSource } from './policy/source.ts'

/** A repeat of the newest policy only waits for it again. @throws BatonError */
export async function policySend(file: string, options: Options['policy']['send']): Promise<void> {
  const genesis = loadGenesis(options.genesis)
  const [statement, ...more] = readStatements('the file', file)
  const notAPolicy = (why: string) =>
    new BatonError('STATEMENT_INVALID', `${file} is not a policy that can be sent: ${why}`, {
      remedy: 'give a file that `baton policy change --out` has written for this network',
    })
  if (statement === undefined || more.length > 0) throw notAPolicy('it must have exactly one line')
  await withSource(genesis, options, async (source) => {
    const known = await askNotices(source, genesis)
    const notice = await verifyNotice(known.trust, statement, Date.now() as UnixMs)
    if (!notice.ok) throw notAPolicy(notice.why)
    if (notice.value.kind !== 'policy') throw notAPolicy('it is another notice, for `baton node send`')
    const change = notice.value.payload
    const { sequence } = policyOf(known.trust, clusterIn(known.trust, change.cluster))
    const isRepeat = change.sequence === sequence && known.statements.includes(statement)
    if (change.sequence <= sequence && !isRepeat) {
      throw new BatonError(
        'STALE_VERSION',
        `${file} is policy ${change.sequence} of ${change.cluster}, which already has policy ${sequence}`,
        {
          remedy:
            'see with `baton policy show` whether the change is still wanted. If so, write the present notices with `baton owner changes`, and sign the change again with --owner-changes',
        },
      )
    }
    requireNext(known, change)
    if (await mayChange(known, change, source, options)) await deliver(genesis, source, { statement, change }, options)
  })
}
