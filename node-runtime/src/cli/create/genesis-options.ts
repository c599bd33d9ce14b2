/** Reads the options that become policies in genesis. */

import { BatonError } from '@baton/shared/base/errors'
import { KNOWN_RULES } from '@baton/shared/core/chain/execution/rules-votes'
import { type ClusterPolicy, TIMING_PRESETS, type TimingPreset } from '@baton/shared/formats/genesis/genesis'
import type { ClusterTerms, NetworkTerms } from '../../operator/network/new-genesis.ts'
import { readText } from '../../platform/text/read-text.ts'
import type { Options } from './commands.ts'

type InitOptions = Options['network']['init']
type NetworkTermOptions = Pick<InitOptions, 'preferredSite' | 'controlPlaneSite' | 'audit' | 'settings'>
type ClusterTermOptions = Pick<InitOptions, 'preset' | 'durability' | 'policy'>

/** @throws BatonError BAD_REQUEST */
export function networkTermsOf(options: NetworkTermOptions): NetworkTerms {
  const { preferredSite, controlPlaneSite, audit, settings } = options
  return {
    rules: KNOWN_RULES,
    ...(preferredSite === undefined ? {} : { preferredSite }),
    ...(controlPlaneSite === undefined ? {} : { controlPlaneSite }),
    ...(audit === undefined ? {} : { audit: readPart('--audit', audit) }),
    ...(settings === undefined ? {} : { ledgerSettings: readPart('--settings', settings) }),
  }
}

/** @throws BatonError BAD_REQUEST */
export function clusterTermsOf({ preset, durability, policy }: ClusterTermOptions): ClusterTerms {
  return {
    preset: oneOf('--preset', preset, Object.keys(TIMING_PRESETS) as TimingPreset[]),
    policy: {
      ...(durability !== undefined && {
        durability: oneOf<ClusterPolicy['durability']>('--durability', durability, ['preferred', 'required']),
      }),
      ...(policy === undefined ? {} : readPart('--policy', policy)),
    },
  }
}

export function oneOf<Known extends string>(option: string, value: string, known: readonly Known[]): Known {
  if (known.includes(value as Known)) return value as Known
  throw new BatonError('BAD_REQUEST', `${option} ${value} is not one of ${known.join(', ')}`, {
    remedy: 'see the --help of this command',
  })
}

/** The content is checked with the rest of genesis. Its fields are sorted, so that their order does not change the bytes of genesis. */
export function readPart(option: string, file: string): object {
  try {
    const part: unknown = JSON.parse(readText(file), (_, value: unknown) =>
      isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value,
    )
    if (isObject(part)) return part
    throw new Error('it is not an object')
  } catch (error) {
    throw new BatonError('BAD_REQUEST', `${option} ${file} cannot be read as JSON: ${(error as Error).message}`)
  }
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
