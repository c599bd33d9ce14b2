/** The decided value as an authority would show it, for the node and for operators. */
import type { Accepted } from '@baton/shared/core/mastership/arbiter/types'
import { viewOf } from '@baton/shared/core/mastership/registry/view'
import type { RegistryView } from '@baton/shared/formats/registry-view'

/** Null before the founder's grant is proven. */
export function viewOfDecided({ value: { registry, proof } }: Accepted): RegistryView | null {
  if (registry.status !== 'founded' || proof === null) return null
  return viewOf(registry, { grant: proof, certificate: registry.lastGrant.certificate })
}
