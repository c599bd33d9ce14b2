import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ThrowawayWorker } from '../../../node-runtime/src/trial/deployment/throwaway-worker.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

test('[CP14] the variable that overrides --name has the name of the trial, so wrangler takes none from a .env', async () => {
  const folder = temporaryFolder()
  const script = `#!/bin/sh\necho "$WRANGLER_CI_OVERRIDE_NAME" > '${folder}/name'\necho "$@" > '${folder}/words'\n`
  writeFileSync(join(folder, 'npx'), script, { mode: 0o755 })
  vi.stubEnv('PATH', folder)
  onTestFinished(() => void vi.unstubAllEnvs())
  await expect(new ThrowawayWorker('baton-trial-1', folder).deploy()).rejects.toThrow('no address')
  expect(readFileSync(join(folder, 'name'), 'utf8')).toBe('baton-trial-1\n')
  // Without the tag, npx takes an old wrangler under an old Node.
  expect(readFileSync(join(folder, 'words'), 'utf8')).toMatch(/^--yes wrangler@latest deploy /)
})
