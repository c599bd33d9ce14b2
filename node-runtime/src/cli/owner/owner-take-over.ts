/** `baton owner take-over` (MB8): the new key replaces the lost one. */

import { BatonError } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import { print, printJson } from '../../platform/program/command-io.ts'
import { formatDuration } from '../../platform/text/duration.ts'
import { genesisOption } from '../next-step.ts'
import { type ClaimOptions, endClaim } from './claim.ts'

/** @throws BatonError as `endClaim`; IDENTITY_INVALID for another key; BAD_REQUEST while the waiting time runs */
export async function ownerTakeOver(options: ClaimOptions): Promise<void> {
  const { cluster, claim, height } = await endClaim('replace-owner', options, (_, { key: claimed, notBefore }, key) => {
    if (key !== claimed) {
      throw new BatonError('IDENTITY_INVALID', `the members have agreed on the key ${claimed}, and this is ${key}`, {
        remedy: 'sign with the new owner key',
      })
    }
    if (Date.now() >= notBefore) return
    throw new BatonError('BAD_REQUEST', `the present owner can object until ${isoDate(notBefore)}`, {
      remedy: 'repeat the command after that time',
    })
  })
  if (options.json) return printJson({ cluster, height, key: claim.key, windowMs: claim.windowMs })
  print(`${claim.key} is the owner key of ${cluster} (block ${height}).`)
  print(`Next, within ${formatDuration(claim.windowMs)}:`)
  print(`  baton owner changes ${genesisOption(options)} --authority-url URL --out owner-changes.jws`)
  print(
    `  for each node: baton node certify ${genesisOption(options)} --owner-changes owner-changes.jws …, then baton key install on its host`,
  )
  print('  create new operator tokens and join tokens, also with --owner-changes')
}
