/**
 * Bundles the programs of the checkout in which it runs: the command `run`, without the packages that it uses, and the Worker. Argument: the folder to
 * write into. CONTRIBUTING.md says when to run it.
 */
import { mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { build, type Plugin } from 'esbuild'
import { bundledWorker } from '../../../node-runtime/src/control-plane/bundled-worker.ts'
import { writePacked } from './packed.ts'

const ROOT = join(import.meta.dirname, '../../..')
const RUN = `import { isMainThread } from 'node:worker_threads'
import { run } from './node-runtime/src/cli/run/run.ts'
import './node-runtime/src/daemon/api-thread/main.ts'
if (isMainThread) await run({ config: process.argv.at(-1) })`

/** Both threads of the node run the one file. */
const apiThreadInside: Plugin = {
  name: 'api-thread-inside',
  setup({ onLoad }) {
    onLoad({ filter: /daemon\/api-thread\/file\.ts$/ }, () => ({
      contents: 'export const API_THREAD_FILE = import.meta.filename',
    }))
  },
}

const { outputFiles } = await build({
  absWorkingDir: ROOT,
  stdin: { contents: RUN, resolveDir: ROOT },
  bundle: true,
  write: false,
  platform: 'node',
  format: 'esm',
  target: 'node24',
  minifyWhitespace: true,
  plugins: [apiThreadInside],
  packages: 'external',
  alias: { '@baton/shared': join(ROOT, 'shared/src') },
})
const out = resolve(process.argv[2] ?? '')
mkdirSync(out, { recursive: true })
writePacked(join(out, 'run.js'), outputFiles[0]!.contents)
writePacked(join(out, 'worker.js'), Buffer.from(await bundledWorker()))
