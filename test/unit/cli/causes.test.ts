import { writeFileSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { loadGenesis } from '../../../node-runtime/src/cli/genesis-option.ts'
import { withSource } from '../../../node-runtime/src/cli/owner/policy/source.ts'
import { serve } from '../../support/connections/serve.ts'
import { madeNetwork } from './made-network.ts'
import { runBaton } from './run-baton.ts'

const at = madeNetwork()
const baton = (line: string) => runBaton(line.split(' '), { cwd: at() })
const OWNER = '--cluster c1 --owner-key owners/c1.key.pem --out new'

test('[CLI1] a genesis file that is missing is not called damaged', async () => {
  const { status, stderr } = await baton('member show change.json --genesis missing.json')
  expect(status).toBe(78)
  expect(stderr).toMatch(/^error GENESIS_INVALID: .*\n {2}why: .* does not exist\n {2}do: .*--genesis/)
})

test.each([
  [`owner rotate-key ${OWNER} --new-owner-key owners/c2.key.pem --window 999999y`, 64, 'is too long'],
  [`operator create ${OWNER} --role operator --name Ann --expires 280000y`, 65, 'is too long'],
  [`node revoke NO_NAME ${OWNER} --key no-key --reason lost --yes`, 65, 'nothing was signed'],
  [
    'network init --network n --out n --authority-url http://127.0.0.1:1 --nodes-per-cluster 999999999',
    65,
    'is more than',
  ],
])('[CLI1] wrong input is no bug: %s', async (line, status, text) => {
  expect(await baton(line)).toMatchObject({ status, stderr: expect.stringContaining(text) })
})

test('[CLI29] the step that revokes a token has all that it needs', async () => {
  const { stdout } = await baton(`operator create ${OWNER} --role operator --name Ann --expires 1d`)
  const [, printed] = /to revoke it: baton (.*)/.exec(stdout)!
  const step = printed!.replace('FILE', 'owners/c1.key.pem').replace('--authority-url URL', '--out revoked')
  expect(await baton(`${step} --yes`)).toMatchObject({ status: 0 })
})

test('[PO1] an offline machine without the notices does not say that a cluster has the values of genesis', async () => {
  const { status, stderr } = await baton(`policy change ${OWNER} --durability preferred --reason back`)
  expect([status, stderr]).toEqual([65, expect.stringContaining('--owner-changes')])
})

test('[PO7] a misspelt field of --audit is named', async () => {
  writeFileSync(at('audit.json'), '{"treshold": 5}')
  const url = await serve((_, response) => response.end('{}'))
  const { status, stderr } = await baton(`policy propose --audit audit.json --out change.json --url ${url}`)
  expect([status, stderr]).toEqual([65, expect.stringContaining('treshold')])
})

test('[PO1, API25] a policy that a node calls overtaken goes to no other node, and a node that cannot know is named', async () => {
  const written = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => written.mockRestore())
  const refusal = JSON.stringify({ error: 'STALE_VERSION', message: 'another change came first' })
  const url = [
    await serve((_, response) => response.writeHead(409, { 'x-baton-stale': 'behind' }).end(refusal)),
    await serve((_, response) => response.end('{"added": true}')),
  ]
  const sent = withSource(loadGenesis(at('genesis.json')), { url }, (source) => source.notice('a.b.c' as never))
  await expect(sent).rejects.toMatchObject({ code: 'STALE_VERSION' })
  expect(written).toHaveBeenCalledWith(expect.stringContaining(`${url[0]} lacks blocks`))
})
