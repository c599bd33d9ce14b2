import { readFile } from 'node:fs/promises'
import { fromUtf8 } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { LISTS } from '@baton/shared/core/ledger/built-in/lists'
import { verifyProofFile } from '../../../client/anchor.ts'
import { PROOF_FILE_START } from '../../../client/proof-file.ts'
import { print, printJson } from '../../../platform/program/command-io.ts'
import { gapsIn, whenOf } from '../proving.ts'
import { type Given, laterChangesLine, trustedBy, type Verifiable } from './verifiable.ts'

export const PROOF: Verifiable = {
  name: 'a proof, as `baton query --save`, `baton block --save` or the console has saved it',
  fits: ({ start }) => PROOF_FILE_START.test(start),
  async verify(given, options) {
    const text = await proofText(given)
    const trust = await trustedBy(options)
    const { subject, shows } = await verifyProofFile(text, trust)
    const { network } = trust.genesis
    const notChecked = [
      ...gapsIn({ subject, shows }),
      ...('query' in subject || 'history' in subject ? ['what later blocks have changed'] : []),
      ...('query' in subject && trust.application
        ? ['whether the module of --application was in force at that height']
        : []),
      ...('query' in subject && LISTS.some((list) => subject.query.split(/[;/]/)[0] === list)
        ? ['whether the list is complete: the author could have left an entry out']
        : []),
      ...laterChangesLine(options),
    ]
    if (options.json) return printJson({ kind: 'proof', network, subject, shows, notChecked })
    const [kind, which] = Object.entries(subject)[0]!
    print(`valid: ${kind} ${JSON.stringify(which)} in network ${network}, ${whenOf(shows)}`)
    for (const line of notChecked) print(`not checked: ${line}`)
    print(JSON.stringify(shows, null, 2))
  },
}

/** @throws BatonError PROOF_INVALID */
export async function proofText({ path, bytes }: Given): Promise<string> {
  if (bytes > LIMITS.proofFileBytes)
    throw damaged(`${path} has ${bytes} bytes, and a proof at most ${LIMITS.proofFileBytes}`)
  const text = fromUtf8(await readFile(path))
  if (text === null) throw damaged(`${path} was changed or damaged after it was saved: it is not UTF-8`)
  return text
}

function damaged(message: string): BatonError {
  return new BatonError('PROOF_INVALID', message, { remedy: 'do not rely on this file; ask for a new one' })
}
