/**
 * Stands in for Cosmovisor, which needs a daemon of the Cosmos SDK. It reads the same variables and folders, and writes where Cosmovisor does: the link
 * `current`, and a copy of the plan beside the new program.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, readFileSync, rmSync, symlinkSync } from 'node:fs'

const { DAEMON_HOME: home, DAEMON_NAME: name } = process.env
const [root, plan] = [`${home}/cosmovisor`, `${home}/data/upgrade-info.json`]
const isDue = () => existsSync(plan) && !existsSync(`${root}/current/upgrade-info.json`)
let daemon
process.on('SIGTERM', () => daemon.kill())
setInterval(() => isDue() && daemon.kill(), 300).unref()
if (!existsSync(`${root}/current`)) symlinkSync(`${root}/genesis`, `${root}/current`)
for (;;) {
  daemon = spawn(`${root}/current/bin/${name}`, process.argv.slice(3), { stdio: 'inherit' })
  const [status] = await once(daemon, 'exit')
  if (!isDue()) process.exit(status ?? 1)
  const upgrade = `${root}/upgrades/${JSON.parse(readFileSync(plan, 'utf8')).name}`
  copyFileSync(plan, `${upgrade}/upgrade-info.json`)
  rmSync(`${root}/current`)
  symlinkSync(upgrade, `${root}/current`)
}
