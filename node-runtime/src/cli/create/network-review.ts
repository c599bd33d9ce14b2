import { readFounding, requireMember } from '../../operator/network/founding/founding.ts'
import { readMemberFile } from '../../operator/network/member-file.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { Options } from './commands.ts'
import { showFounding } from './show-founding.ts'

/** @throws BatonError CONFIG_UNREADABLE, STATEMENT_INVALID, GENESIS_INVALID, BAD_REQUEST */
export async function networkReview(folder: string, options: Options['network']['review']): Promise<void> {
  const member = await readMemberFile(options.member)
  const founding = await readFounding(folder)
  requireMember(founding, { file: options.member, member })
  const others = founding.members.map(({ cluster }) => cluster).filter((cluster) => cluster !== member.cluster)
  const next = [
    `${member.cluster} is listed exactly as in ${options.member}. If you agree to all of the above:`,
    `  1. Compare the whole fingerprint with each of ${others.join(', ')}, by a way on which you know who answers.`,
    `  2. On each of your hosts: baton network configure ${shellWord(folder)} --fingerprint FINGERPRINT --data FOLDER`,
  ]
  showFounding(founding, next.join('\n'), options)
}
