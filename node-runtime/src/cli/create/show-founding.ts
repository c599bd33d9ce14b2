import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { describeFounding } from '../../operator/network/founding/describe.ts'
import { fingerprintOf } from '../../operator/network/founding/fingerprint.ts'
import type { Founding } from '../../operator/network/founding/founding.ts'
import { reuseWarnings } from '../../operator/network/founding/founding.ts'
import { controlPlaneTrust, siteLosses, warningsOf } from '../../operator/network/founding/risks.ts'
import { type OutputOptions, print, printJson } from '../../platform/program/command-io.ts'

/** @param next what the reader does now */
export function showFounding(founding: Founding, next: string, { json }: OutputOptions): void {
  const { genesis, authorityUrl, controlPlaneSite, members } = founding
  const fingerprint = fingerprintOf(founding)
  const warnings = [...reuseWarnings(founding), ...warningsOf(members, authorityUrl, controlPlaneSite)]
  if (json) {
    const hash = genesisHash(sha256, genesis)
    printJson({
      fingerprint,
      genesisHash: hash,
      ...founding,
      siteLosses: siteLosses(members, controlPlaneSite),
      controlPlaneTrust: controlPlaneTrust(genesis),
      warnings,
    })
    return
  }
  // A warning is part of what the members agree to, so it belongs to the result.
  const parts = [describeFounding(founding), warnings.map((warning) => `WARNING: ${warning}`).join('\n')]
  print([...parts.filter((part) => part !== ''), `fingerprint: ${fingerprint}`, next].join('\n\n'))
}
