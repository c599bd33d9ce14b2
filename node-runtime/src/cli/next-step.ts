/** CLI29: a printed next step names the same network as the command that prints it. */
import { shellWord } from '../platform/text/shell-word.ts'

interface Given {
  readonly genesis?: string | undefined
  readonly url?: readonly string[] | undefined
}

export function genesisOption({ genesis }: Given): string {
  return `--genesis ${shellWord(genesis ?? 'genesis.json')}`
}

export function urlOption({ url = [] }: Given): string {
  return `--url ${url.length === 0 ? 'NODE' : shellWord(url.join(','))}`
}
