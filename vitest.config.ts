import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { LONG } from './test/checks/long.ts'
import { toolEnvironment } from './test/checks/tools.ts'
import { testBindings } from './test/worker/network.ts'

/** What the Worker and what is shared import: one that is missing here is only slower. */
const LIBRARIES = ['zod', 'jose', 'cborg', 'hono', 'hono/factory', 'hono/http-exception', '@hono/zod-openapi']

/** A condition is waited for as long as a busy machine may need. */
const POLL = { poll: { timeout: 15_000 } }

/** Node loads the sources itself. Through Vite, each file would be transformed, and each use of an import would call a getter. */
const NATIVE = { experimental: { viteModuleRunner: false, nodeLoader: false } }

/** For projects with real processes: one file at a time, and no other heavy run on the machine. */
const ALONE = { ...NATIVE, fileParallelism: false, globalSetup: './test/checks/lock.ts' }

// `baton submit` remembers paid files there, and those of tests do not belong into the home folder.
const state = mkdtempSync(join(tmpdir(), 'baton-state-'))
process.env.XDG_STATE_HOME = state
// A developer's context would send the commands of tests to a real network.
process.env.XDG_CONFIG_HOME = state
delete process.env.BATON_CONTEXT
process.once('exit', () => rmSync(state, { recursive: true, force: true }))

/** What a test gets from outside: the tools that the checks have installed, and the seed that replaces the named ones. */
const env = toolEnvironment()
const provide = { seed: process.env.BATON_SEED === undefined ? null : Number(process.env.BATON_SEED) }

/** Loading wrangler takes seconds, which a run of named files of other projects saves. */
async function workerPlugins() {
  const named = process.argv.filter((word) => word.endsWith('.test.ts'))
  if (
    named.length > 0 &&
    named.every((file) => /^test\/(?!worker\/)/.test(file)) &&
    named.includes(process.argv.at(-1)!)
  )
    return []
  const { cloudflareTest } = await import('@cloudflare/vitest-plugin')
  const bindings = await testBindings()
  // Wrangler looks for the required secrets in the environment, and would warn that they are missing.
  Object.assign(process.env, { GENESIS: bindings.GENESIS, AUTHORITY_KEY: bindings.AUTHORITY_KEY })
  return [cloudflareTest({ wrangler: { configPath: './wrangler.toml' }, miniflare: { bindings } })]
}

const plugins = await workerPlugins()

/**
 * In a fresh clone, vitest starts the largest files first. The tests in workerd and the scenarios take long, and would keep one core busy at the end. The
 * files of a project stay together, because they share a process only if they follow each other.
 */
const ORDER = ['/test/worker/', '/test/tidy/', '/test/scenario/', '']

class LongFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const place = ({ moduleId }: TestSpecification) => ORDER.findIndex((folder) => moduleId.includes(folder))
    return (await super.sort(files)).sort((a, b) => place(a) - place(b))
  }
}

/** A project says how its files run. `test/checks/sections.ts` says which check runs them. */
export default defineConfig({
  test: {
    // Vitest would leave one core free.
    maxWorkers: '100%',
    coverage: {
      include: ['{shared,node-runtime}/src/**/*.ts'],
      reporter: ['text-summary', 'html'],
      reportOnFailure: true,
    },
    provide,
    sequence: { sequencer: LongFirst },
    // An alarm may start a Durable Object while a file of the project `worker` ends. Vitest then reports that it cannot load the object's modules any more.
    onUnhandledError: ({ name, message }) =>
      name !== 'EnvironmentTeardownError' || !message.includes('Closing rpc while "resolve" was pending'),
    projects: [
      { test: { name: 'tidy', include: ['test/tidy/**/*.test.ts'], testTimeout: 60_000, isolate: false, ...NATIVE } },
      {
        test: {
          name: 'unit',
          expect: POLL,
          // Files share a process and what it has loaded: a third of the time is loading. So no test replaces a module, and a test restores the globals that it changes.
          isolate: false,
          ...NATIVE,
          // Nothing here is about real time but what says so: a busy machine is no reason to fail, nor are ten times as many repetitions.
          testTimeout: LONG ? 240_000 : 60_000,
          include: [
            'test/unit/**/*.test.ts',
            'test/scenario/**/*.test.ts',
            'test/contract/**/*.test.ts',
            'test/model/**/*.test.ts',
          ],
        },
      },
      {
        test: {
          name: 'e2e',
          expect: POLL,
          include: ['test/e2e/*.test.ts'],
          testTimeout: 120_000,
          hookTimeout: 120_000,
          ...ALONE,
        },
      },
      {
        test: {
          name: 'e2e-long',
          expect: POLL,
          include: ['test/e2e/long/*.test.ts'],
          env,
          testTimeout: 240_000,
          hookTimeout: 120_000,
          ...ALONE,
        },
      },
      {
        test: {
          name: 'console',
          expect: { poll: { timeout: 60_000, interval: 200 } },
          include: ['test/console/*.test.ts'],
          testTimeout: 240_000,
          hookTimeout: 180_000,
          ...ALONE,
        },
      },
      {
        plugins,
        test: {
          name: 'worker',
          expect: POLL,
          include: ['test/worker/**/*.test.ts'],
          testTimeout: LONG ? 240_000 : 60_000,
          // Every file has a workerd of its own, into which each module travels by itself: libraries of a hundred modules go as one.
          // Without the plugin, Vite would write other bundles into the same folder, under a run of this project that reads them.
          deps: { optimizer: { ssr: { enabled: plugins.length > 0, include: LIBRARIES } } },
        },
      },
    ],
  },
})
