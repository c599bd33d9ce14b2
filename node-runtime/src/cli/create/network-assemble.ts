import { applicationIn } from '../../operator/application/trial-genesis.ts'
import { assemble, foundingFiles, type HandedIn } from '../../operator/network/founding/founding.ts'
import { readMemberFile } from '../../operator/network/member-file.ts'
import { writeNewFiles } from '../../platform/files/write-files.ts'
import { newAuthorityUrlOf } from '../../platform/http/authority-url.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { publicKeyOption } from '../../setup/identity/public-file.ts'
import type { Options } from './commands.ts'
import { networkTermsOf } from './genesis-options.ts'
import { showFounding } from './show-founding.ts'

/** @throws BatonError BAD_REQUEST, CONFIG_UNREADABLE, STATEMENT_INVALID, GENESIS_INVALID, CONFIG_INVALID when a file exists */
export async function networkAssemble(
  files: readonly string[],
  options: Options['network']['assemble'],
): Promise<void> {
  const terms = {
    ...networkTermsOf(options),
    ...(options.application === undefined ? {} : { application: await applicationIn(options.application) }),
    createdAt: new Date().toISOString(),
    authorityUrl: newAuthorityUrlOf(options.authorityUrl),
    authorityKey: publicKeyOption('--authority-public-key', options.authorityPublicKey),
  }
  const handedIn: HandedIn[] = []
  for (const file of files) handedIn.push({ file, member: await readMemberFile(file) })
  const founding = assemble(handedIn, terms)
  writeNewFiles(options.out, foundingFiles(founding))
  const check = `baton network review ${shellWord(options.out)} --member ITS-OWN-FILE`
  showFounding(
    founding,
    `${options.out} written. It has no secret. Send it to every member, who runs: ${check}`,
    options,
  )
}
