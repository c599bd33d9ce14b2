/**
 * Bundles the command `run` of the checkout in which it runs, without the packages that it uses. Argument: the file to write.
 * `test/released/README.md` says when to run it.
 */
import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { brotliCompressSync } from 'node:zlib'
import { build, type Plugin } from 'esbuild'

const ROOT = join(import.meta.dirname, '../../..')
const RUN = `import { isMainThread } from 'node:worker_threads'
import { run } from './node-runtime/src/cli/commands/run.ts'
import './node-runtime/src/daemon/desk/main.ts'
if (isMainThread) await run({ config: process.argv.at(-1) })`

/** Both threads of the node run the one file. */
const deskInside: Plugin = {
  name: 'desk-inside',
  setup({ onLoad }) {
    onLoad({ filter: /daemon\/api-thread\/file\.ts$/ }, () => ({
      contents: 'export const DESK_FILE = import.meta.filename',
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
  plugins: [deskInside],
  packages: 'external',
  alias: { '@baton/shared': join(ROOT, 'shared/src') },
})
writeFileSync(resolve(process.argv[2] ?? ''), brotliCompressSync(outputFiles[0]!.contents))
