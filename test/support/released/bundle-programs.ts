/** Bundles the programs of this checkout in the form that `test/released` keeps. `run.js` and `client.js` are without the packages that they use. */
import { join } from 'node:path'
import { build, type Plugin, transform } from 'esbuild'
import { withTakeoverCode } from '../../../node-runtime/scripts/takeover-code.ts'
import { bundledWorker } from '../../../node-runtime/src/operator/control-plane/bundled-worker.ts'

const ROOT = join(import.meta.dirname, '../../..')
/** All threads and child processes of the node run this one file. A process is known by the name of its link, and a thread by the data with which it is started. */
const RUN = `import { isMainThread, workerData } from 'node:worker_threads'
import { run } from './node-runtime/src/cli/run/run.ts'
if (process.argv[1]?.endsWith('confine-process.mjs')) await import('./node-runtime/src/daemon/engines/cometbft/confine-process.ts')
else if (process.argv[1]?.endsWith('hsm-process.mjs')) await import('./node-runtime/src/daemon/engines/hsm/hsm-process.ts')
else if (isMainThread) await run({ config: process.argv.at(-1) })
else if (workerData?.answers) await import('./node-runtime/src/daemon/store/flush-thread.ts')
else if (workerData) await import('./node-runtime/src/daemon/chain/snapshots/copy-thread.ts')
else await import('./node-runtime/src/daemon/chain/api-thread/main.ts')`

/** The library. Run as a program, it is the command `baton`. */
const CLIENT = `export * from './node-runtime/src/client/index.ts'
if (import.meta.main) await import('./node-runtime/src/cli/main.ts')`

const apiThreadInside: Plugin = {
  name: 'api-thread-inside',
  setup({ onLoad }) {
    onLoad({ filter: /daemon\/chain\/api-thread\/file\.ts$/ }, () => ({
      contents: 'export const API_THREAD_FILE = import.meta.filename',
    }))
  },
}

/** Each command is imported when it is called. Those that clients do not use are left out. */
const onlyCommandsOfClients: Plugin = {
  name: 'only-commands-of-clients',
  setup({ onResolve }) {
    onResolve({ filter: /\.ts$/ }, ({ kind, path, importer }) => {
      const isCommand = kind === 'dynamic-import' && /\/cli\/(.*commands|program|run\/main)\.ts$/.test(importer)
      return isCommand && !/\/(submit|query)\.ts$/.test(path) ? { external: true } : undefined
    })
  },
}

async function bundled(contents: string, plugin: Plugin): Promise<Uint8Array> {
  const { outputFiles } = await build({
    absWorkingDir: ROOT,
    stdin: { contents, resolveDir: ROOT },
    bundle: true,
    write: false,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    plugins: [plugin],
    packages: 'external',
    alias: { '@baton/shared': join(ROOT, 'shared/src') },
  })
  // As in the package. Without that list, a standby compiles its takeover while clients wait.
  const { code } = await transform(withTakeoverCode(outputFiles[0]!.text), { minifyWhitespace: true })
  return Buffer.from(code)
}

export const BUNDLERS = {
  'run.js': () => bundled(RUN, apiThreadInside),
  'client.js': () => bundled(CLIENT, onlyCommandsOfClients),
  'worker.js': async () => Buffer.from(await bundledWorker()),
} as const satisfies Record<string, () => Promise<Uint8Array>>
