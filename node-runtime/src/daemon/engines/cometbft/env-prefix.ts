import { basename } from 'node:path'

/**
 * Splits `env NAME=value … PROGRAM …` into its variables and its command, because the image of Baton has no `env`. Any other command, also `env` with an
 * option, stays as it is.
 */
export function withoutEnv(program: string, args: readonly string[]) {
  const at = basename(program) === 'env' ? args.findIndex((word) => !/^[^-=][^=]*=/.test(word)) : -1
  if (at < 0 || args[at]!.startsWith('-')) return { variables: {}, program, args }
  const variables = Object.fromEntries(args.slice(0, at).map((word) => word.split(/=(.*)/s, 2) as [string, string]))
  return { variables, program: args[at]!, args: args.slice(at + 1) }
}
