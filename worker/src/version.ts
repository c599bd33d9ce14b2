import { userAgent } from '@baton/shared/base/user-agent'
// The one file of the runtime that the Worker imports: both are released together, in one package.
import manifest from '../../node-runtime/package.json' with { type: 'json' }

export const VERSION: string = manifest.version
export const USER_AGENT = userAgent(VERSION)
