import { expect, test } from 'vitest'
import { ticketText } from '../../../node-runtime/src/operator/network/host-ticket.ts'
import { TIMEOUT_MS } from './made-network.ts'
import { runBaton } from './run-baton.ts'

test('[MJ1] join refuses --base-port beside a ticket, even with the default port', {
  timeout: TIMEOUT_MS,
}, async () => {
  const ticket = ticketText({ node: 'c1-n4', cluster: 'c1', host: '127.0.0.2', files: [], notices: [], steps: [] })
  // The ticket is for another host, so the next check stops the command before it writes anything.
  const command = ['join', ticket, '--data', 'unused', '--host', '127.0.0.1']
  expect(await runBaton([...command, '--base-port', '7100'])).toMatchObject({
    status: 65,
    stderr: expect.stringContaining('leave out --node, --site and --base-port'),
  })
  expect((await runBaton(command)).stderr).toContain('this ticket for the host 127.0.0.2')
})
