/** The part `kubernetes` of `.ci/full`. Usage: node test/kubernetes/main.ts [--release FOLDER] [--only PATTERN] */
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { toolEnvironment } from '../checks/tools.ts'
import { buildImages } from './images.ts'

const { release: given, only } = parseArgs({
  options: { release: { type: 'string' }, only: { type: 'string' } },
}).values
const folder = mkdtempSync(join(tmpdir(), 'baton-kubernetes-'))
chmodSync(folder, 0o755)
const release = given === undefined ? join(folder, 'release') : resolve(given)
if (given === undefined) await buildImages(release)

// The scenes see no network of the host, and every process that they start ends with them.
const apart = [
  '--net',
  '--mount',
  '--pid',
  '--fork',
  '--kill-child',
  '--mount-proc',
  'sh',
  '-c',
  'mount -t tmpfs tmpfs /run && "$@"',
  'sh',
]
const options = [
  '--test-force-exit',
  '--test-reporter=spec',
  ...(only === undefined ? [] : [`--test-name-pattern=${only}`]),
]
const scenes = [process.execPath, ...options, join(import.meta.dirname, 'scenes.ts'), folder, release]
const { status } = spawnSync('unshare', [...apart, ...scenes], {
  stdio: 'inherit',
  env: { ...process.env, ...toolEnvironment(), NO_PROXY: '*', no_proxy: '*' },
})
if (status === 0) rmSync(folder, { recursive: true })
else console.error(`The logs of all pods and of Kubernetes are in ${folder}`)
process.exitCode = status ?? 1
