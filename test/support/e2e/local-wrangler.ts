/**
 * Stands in for `npx wrangler deploy` and `npx wrangler delete`, without Cloudflare. The real wrangler gets the same arguments as a dry run, and
 * `wrangler dev` then serves the folder on loopback. It loads changed files by itself, as a second deploy would. `ACCOUNT` names a folder for the state.
 */
import { spawn, spawnSync } from 'node:child_process'
import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

const WRANGLER = join(import.meta.dirname, '../../../node_modules/wrangler/bin/wrangler.js')
const { ACCOUNT, ACCOUNT_PORT, ACCOUNT_REFUSES, WRANGLER_CI_OVERRIDE_NAME, WRANGLER_OUTPUT_FILE_PATH } = process.env
const words = process.argv.slice(process.argv.indexOf('wrangler@latest') + 1)
const optionOf = (name: string) => words[words.indexOf(name) + 1]!
const name = WRANGLER_CI_OVERRIDE_NAME ?? optionOf('--name')
const running = join(ACCOUNT!, `${name}.pid`)

appendFileSync(join(ACCOUNT!, 'calls'), `${words[0]} ${name}\n`)
if (ACCOUNT_REFUSES !== undefined) {
  console.error(ACCOUNT_REFUSES)
  process.exit(1)
}
const { status } = spawnSync(process.execPath, [WRANGLER, ...words, '--dry-run'], { stdio: 'inherit' })
if (status !== 0) process.exit(1)

if (words[0] === 'delete') {
  process.kill(-Number(readFileSync(running, 'utf8')), 'SIGKILL')
  rmSync(running)
} else {
  if (!existsSync(running)) {
    const cwd = dirname(optionOf('--config'))
    const { AUTHORITY_KEY } = JSON.parse(readFileSync(optionOf('--secrets-file'), 'utf8'))
    writeFileSync(join(cwd, '.dev.vars'), `AUTHORITY_KEY='${AUTHORITY_KEY}'`)
    const options = ['dev', '--local', '--ip', '127.0.0.1', '--port', ACCOUNT_PORT!]
    const dev = spawn(process.execPath, [WRANGLER, ...options], { cwd, stdio: 'ignore', detached: true })
    writeFileSync(running, String(dev.pid))
    dev.unref()
  }
  // The dry run has written such a line too, without an address.
  const line = { type: 'deploy', version: 1, targets: [`http://127.0.0.1:${ACCOUNT_PORT}`] }
  appendFileSync(WRANGLER_OUTPUT_FILE_PATH!, `${JSON.stringify(line)}\n`)
}
