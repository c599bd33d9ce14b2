import { userAgent } from '@baton/shared/base/user-agent'
// The one file of the runtime that the Worker imports: both are released together, in one package.
import manifest from '../../node-runtime/package.json' with { type: 'json' }

export const VERSION: string = manifest.version
export const USER_AGENT = userAgent(VERSION)

/** CP12: what an object runs. For a while after a deploy, that may differ from the Worker in front of it. */
export interface Running {
  readonly version: string
  readonly authorityKey: string
}

export function running({ publicKey }: { readonly publicKey: string }): Running {
  return { version: VERSION, authorityKey: publicKey }
}
