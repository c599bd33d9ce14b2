/** Checks `[engine]`: which settings belong to which kind. */
import { isLoopback, parseAddress } from '../../platform/sockets/address.ts'
import type { PartialConfig } from './partial.ts'
import type { Problem } from './problems.ts'

const KEYS = {
  cometbft: {
    required: ['home', 'key'],
    optional: ['passphrase', 'program', 'signer', 'rpc', 'chain', 'trustNetwork'],
  },
  exec: { required: ['fence', 'promote', 'demote', 'probe'], optional: ['commandMs'] },
} as const

export function checkEngine({ engine }: PartialConfig): Problem[] {
  if (engine?.kind === undefined) return []
  const { kind, ...given } = engine
  const { required, optional } = KEYS[kind]
  const known: readonly string[] = [...required, ...optional]
  const missing = required.filter((key) => given[key as keyof typeof given] === undefined)
  const strange = Object.keys(given).filter((key) => !known.includes(key))
  return [
    ...missing.map((key) => ({ path: ['engine', 'kind'], message: `engine.kind = "${kind}" needs engine.${key}` })),
    ...strange.map((key) => ({ path: ['engine', key], message: `engine.${key} is not for engine.kind = "${kind}"` })),
    ...(kind === 'cometbft' ? checkSigner(engine) : []),
    ...([engine.program].flat()[0] === ''
      ? [{ path: ['engine', 'program'], message: 'engine.program must begin with a program' }]
      : []),
  ]
}

function checkSigner(engine: NonNullable<PartialConfig['engine']>): Problem[] {
  const problem = (key: string, message: string) => ({ path: ['engine', key], message: `engine.${key} ${message}` })
  if (engine.signer === undefined) {
    const needless = (['rpc', 'chain', 'trustNetwork'] as const).filter((key) => engine[key] !== undefined)
    return needless.map((key) => problem(key, 'needs engine.signer'))
  }
  const missing = (['rpc', 'chain'] as const).filter((key) => engine[key] === undefined)
  const problems = missing.map((key) => problem('signer', `needs engine.${key}`))
  if (engine.program !== undefined)
    problems.push(problem('program', 'is not started with engine.signer: leave one out'))
  const host = parseAddress(engine.signer)?.host
  if (host !== undefined && !isLoopback(host) && engine.trustNetwork !== true) {
    const why =
      'is on another host, and whoever answers there gets votes signed: protect the way, then set engine.trustNetwork = true'
    problems.push(problem('signer', why))
  }
  return problems
}
