/** `#console-files` of a Worker that runs straight from its sources, as in its tests. wrangler.toml and the bundler put the built console here. */
import type { ConsoleFiles } from '@baton/shared/insight/console-files'

export const files: ConsoleFiles = {}
