import { resolve } from 'node:path'
import { describeEffect } from '@baton/shared/insight/describe-change'
import {
  changeText,
  hashOf,
  proposalIn,
  readChangeFile,
  signProposal,
} from '../../operator/network/changes/change-file.ts'
import { signaturesLine } from '../../operator/network/changes/describe.ts'
import { requireFingerprintOf } from '../../operator/network/founding/fingerprint.ts'
import { refuseExisting } from '../../platform/files/whole-output.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { ownerSigner } from '../../setup/identity/owner-signer.ts'
import { loadGenesis } from '../genesis-option.ts'
import { genesisOption } from '../next-step.ts'
import type { Options } from './commands.ts'
import { changeJson } from './show-change.ts'

/** Needs no network. @throws BatonError as `memberShow`; IDENTITY_INVALID, PASSPHRASE_WRONG, SIGNER_FAILED, CONFIG_INVALID when the file exists */
export async function memberSign(file: string, options: Options['sign']): Promise<void> {
  const { out } = options
  refuseExisting(out)
  const proposal = await proposalIn(loadGenesis(options.genesis), await readChangeFile(file), Date.now())
  requireFingerprintOf(hashOf(proposal), options.fingerprint, file)
  const { signed, cluster } = await signProposal(proposal, await ownerSigner(options))
  writeNewFile(out, changeText(signed))
  const facts = changeJson(signed)
  if (options.json) return printJson({ file: resolve(out), cluster, ...facts })
  print(`${cluster} has signed change ${signed.change.number}: ${describeEffect(signed.change.what)}.`)
  print(signaturesLine(facts.needed, facts.signers))
  print(
    `${out} written. Pass it to the next owner, or on a machine with a network: baton member submit ${shellWord(out)} ${genesisOption(options)} --url NODE`,
  )
}
