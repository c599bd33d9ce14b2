/** `npm run build:console`: builds the console for `wrangler deploy` from a checkout. */
import { builtConsole } from '../../../api/console-files.ts'

await builtConsole()
