/** `baton owner object` (MB8): the owner key is not lost. */
import { BatonError } from '@baton/shared/base/errors'
import { print, printJson } from '../../platform/program/command-io.ts'
import { type ClaimOptions, endClaim } from './claim.ts'

/** @throws BatonError as `endClaim`; IDENTITY_INVALID for a key that the ledger does not count */
export async function ownerObject(options: ClaimOptions): Promise<void> {
  const { cluster, claim, height } = await endClaim('keep-owner', options, ({ answer }, _, key) => {
    if (answer.keys[key] === options.cluster) return
    throw new BatonError('IDENTITY_INVALID', `the ledger does not count ${key} as an owner key of ${options.cluster}`, {
      remedy: 'sign with the key that `baton member list` shows for the member',
    })
  })
  if (options.json) return printJson({ cluster, height, refused: claim.key })
  print(`${cluster} keeps its owner key: ${claim.key} cannot take over (block ${height}).`)
}
