import { userAgent } from '@baton/shared/base/user-agent'
import manifest from '../../../package.json' with { type: 'json' }

export const VERSION: string = manifest.version
export const USER_AGENT = userAgent(VERSION)
