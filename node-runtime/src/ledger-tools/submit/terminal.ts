/** What `submit` says and asks beside the outcomes of lines. */

import { BatonError } from '@baton/shared/base/errors'
import { confirm } from '../../platform/program/confirm.ts'
import { inertLines, oneLine } from '../../platform/text/inert.ts'
import { CLEAR } from './report.ts'

export interface Terminal {
  tell(text: string): void
  /** Returns when a person or `--yes` accepts it. @throws BatonError BAD_REQUEST */
  confirm(what: string, remedy: string, word?: string): Promise<void>
}

export function terminalOf({ yes, json }: { readonly yes?: boolean; readonly json?: boolean }): Terminal {
  const tell = (text: string) =>
    void process.stderr.write(json ? `${JSON.stringify({ note: text })}\n` : `${CLEAR}${inertLines(text)}\n`)
  return {
    tell,
    async confirm(what, remedy, word = 'pay') {
      if (yes === true) return tell(`confirmed by --yes: ${what}`)
      if (!process.stdin.isTTY) throw new BatonError('BAD_REQUEST', what, { remedy })
      tell(`warning: ${oneLine(what)}\n  do:  ${remedy}`)
      await confirm(word, false)
    },
  }
}
