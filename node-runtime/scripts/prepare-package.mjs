// Builds the package with the Node 26 of this project, which may have to be installed first. Plain JavaScript, for any Node from version 18 on.
//
// `npm pack -w node-runtime` runs this with `--pack`. npm also runs it as `prepare`: after each installation in a checkout, which needs only the link to Node,
// and when a git URL is installed. For that, npm clones the repository, installs it there, and runs `prepare` again before it packs the clone.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { linkNode } from './install-if-needed.mjs'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
/** npm sets the first one before it packs a folder, and the second one for the installation in the clone. */
const { npm_package_resolved: packs, _PACOTE_NO_PREPARE_: installs, npm_config_global: global } = process.env

linkNode(ROOT)
if (process.argv[2] === '--pack') {
  run(process.execPath, 'node-runtime/scripts/install-if-needed.mjs')
  bundle()
} else if (installs && global === 'true') {
  // npm 11 passes `-g` on to the installation in the clone, which makes a link to the clone. Then it deletes the clone.
  console.error(
    'npm cannot install this repository globally from its URL. Clone it and run there:\n' +
      '  npm pack -w node-runtime && npm install -g ./baton-node-*.tgz',
  )
  process.exit(1)
} else if (packs && !installs) bundle()

function bundle() {
  run(join(ROOT, 'node_modules/.bin/node'), 'node-runtime/scripts/bundle.ts')
}

function run(node, script) {
  const { status } = spawnSync(node, [join(ROOT, script)], { cwd: ROOT, stdio: 'inherit' })
  if (status !== 0) process.exit(status ?? 1)
}
