/** Where `baton control-plane run` listens if nobody tells it. */

import { expect, onTestFinished, test } from 'vitest'
import { writeTlsFiles } from '../../support/manual/by-hand.ts'
import { madeNetwork } from '../cli/made-network.ts'
import { runBaton } from '../cli/run-baton.ts'

/** Prints the address that the server asks for, and gives it a free port on loopback: another program may have the port 8787. */
const ON_FREE_PORT = `
  import { Server } from 'node:https'
  const { listen } = Server.prototype
  Server.prototype.listen = function ({ host, port }, listening) {
    console.log('asks for', host, port)
    return listen.call(this, { host: '127.0.0.1', port: 0 }, listening)
  }`

const file = madeNetwork()

test('[CP2] with --certificate and without --listen, the control plane listens on loopback only', async () => {
  await writeTlsFiles(file())
  const run = ['control-plane', 'run', 'control-plane', '--authority-key', 'authority/authority.key.json']
  const outcome = await runBaton([...run, '--certificate', 'tls.pem', '--certificate-key', 'tls.key'], {
    cwd: file(),
    env: { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(ON_FREE_PORT)}` },
    onStart: (signal) => onTestFinished(() => signal('SIGTERM')),
    onOutput: (text, signal) => text.includes('"listening"') && signal('SIGTERM'),
  })
  expect(outcome).toMatchObject({ status: 0, stdout: expect.stringContaining('"tls":true') })
  expect(outcome.stdout.match(/^asks for .*/gm)).toEqual(['asks for 127.0.0.1 8787'])
})
