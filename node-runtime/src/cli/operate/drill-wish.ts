/** Reads the options of `baton drill`. */

import { randomBytes } from 'node:crypto'
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { Settings } from '../../operator/drill/journal.ts'
import type { Wish } from '../../operator/drill/plan.ts'
import type { KeyOptions } from '../../setup/identity/key-options.ts'
import { parseDuration } from '../duration.ts'
import type { Options } from './commands.ts'

export type DrillOptions = Options['drill']

/** @throws BatonError BAD_REQUEST */
export function wishOf(clusters: readonly string[], options: DrillOptions): Omit<Wish, 'operators'> {
  const { site = null, stop = '', start = '', despite = [] } = options
  const reason = options.reason?.trim().toWellFormed() || null
  if (clusters.length === 0 && site === null) throw wrong('name a cluster, or a site with --site')
  const isCrash = (options.stop ?? options.start) !== undefined
  if (isCrash && (stop.trim() === '' || start.trim() === ''))
    throw wrong('a crash needs both commands: --stop and --start')
  if ((reason?.length ?? 0) > LIMITS.operatorTextCharacters) {
    throw wrong(`--reason has more than ${LIMITS.operatorTextCharacters} characters`)
  }
  if (!namesKey(options) && options.dryRun !== true) {
    throw new BatonError('BAD_REQUEST', 'a drill needs a key that signs its probes and its report', {
      remedy: 'give --key FILE, a key created with `baton key create`, or --signer-command with --public-key',
    })
  }
  return {
    id: randomBytes(8).toString('hex'),
    clusters,
    site,
    despite,
    reason,
    commands: isCrash ? { stop, start } : null,
    holdMs: spanOf('--hold', options.hold, '1d'),
    bounds: {
      outageMs: spanOf('--max-outage', options.maxOutage, '10m'),
      switchMs: spanOf('--max-switch', options.maxSwitch, '10m'),
      returnMs: spanOf('--max-return', options.maxReturn, '1h'),
    },
  }
}

export function namesKey({ key, signerCommand, publicKey }: KeyOptions): boolean {
  return (key ?? signerCommand ?? publicKey) !== undefined
}

/** @param reached the addresses, also if they are from the environment @throws BatonError BAD_REQUEST */
export function settingsOf(options: DrillOptions, reached: Pick<Settings, 'authorityUrl' | 'url'>): Settings {
  const { key, genesis, application } = options
  const tokens =
    options.token ?? (process.env.BATON_OPERATOR_TOKEN_FILE ? [process.env.BATON_OPERATOR_TOKEN_FILE] : undefined)
  return {
    directory: process.cwd(),
    ...reached,
    // Without a file, the tokens are those of the context, which the other process inherits.
    ...(tokens !== undefined && { token: tokens.map((file) => lasting('--token', file)) }),
    ...(key === undefined ? {} : { key: lasting('--key', key) }),
    genesis: lasting('--genesis', genesis),
    ...(application === undefined ? {} : { application: resolve(application) }),
  }
}

function lasting(option: string, file: string): string {
  const path = resolve(file)
  if (statSync(path, { throwIfNoEntry: false })?.isFile() && !/^\/(dev\/(fd|stdin)|proc)\b/.test(path)) return path
  throw wrong(`${option} must be a file: if the drill is killed, another process reads it again`)
}

function spanOf(option: string, text: string, most: string): number {
  const ms = parseDuration(option, text)
  if (ms > parseDuration(option, most)) throw wrong(`${option} ${text} is more than ${most}`)
  return ms
}

function wrong(message: string): BatonError {
  return new BatonError('BAD_REQUEST', message, { remedy: 'see `baton drill --help`' })
}
