/** A founding with one running node, whose chain has no block yet. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { freePorts } from '../../node-runtime/src/trial/local-network/free-ports.ts'
import { type Outcome, runBaton } from '../unit/cli/run-baton.ts'

const cwd = mkdtempSync(join(tmpdir(), 'baton-next-steps-'))
const node: { url?: string; stop?: (signal: NodeJS.Signals) => void; ended?: Promise<Outcome> } = {}

const baton = (line: string) => runBaton(line.split(' '), { cwd })

async function done(line: string): Promise<string> {
  const { status, stdout, stderr } = await baton(line)
  expect(status, `${line}\n${stderr}`).toBe(0)
  return stdout
}

/** The last command that `output` tells its reader to run, with the capitals filled in. */
function nextIn(output: string, words: Readonly<Record<string, string>> = {}): string {
  const fingerprint = /fingerprint: (\S+)/.exec(output)?.[1]
  const filled: Record<string, string | undefined> = { FINGERPRINT: fingerprint, ...words }
  const [, line] = [...output.matchAll(/: baton (.*)/g)].at(-1)!
  return line!.replaceAll(/(?<= )[A-Z-]{3,}(?= |$)/g, (word) => filled[word] ?? word)
}

const newKey = async (file: string) => (await done(`key create --out ${file}`)).trim().split(' ').at(-1)!

/** The first of two free ports in a row: the API of a node has the port after that for its peers. */
async function twoPorts(): Promise<number> {
  const [first, second] = await freePorts(2)
  return second === first! + 1 ? first! : twoPorts()
}

beforeAll(async () => {
  const [ports, [control]] = [[await twoPorts(), await twoPorts(), await twoPorts()], await freePorts(1)]
  for (const [at, member] of ['c1', 'c2', 'c3'].entries()) {
    const [key] = await Promise.all([newKey(`${member}/node.key.json`), newKey(`${member}.owner.json`)])
    await done(
      `member create --network trade --cluster ${member} --node ${member}-n1,x,127.0.0.1:${ports[at]},${key} --owner-key ${member}.owner.json --out ${member}.json`,
    )
  }
  const authority = `--authority-url http://127.0.0.1:${control} --authority-public-key ${await newKey('authority.json')}`
  const assembled = await done(`network assemble c1.json c2.json --out trade ${authority}`)
  const reviewed = await done(nextIn(assembled, { 'ITS-OWN-FILE': 'c1.json' }))
  const run = nextIn(await done(nextIn(reviewed, { FOLDER: 'c1' })))
  node.url = `127.0.0.1:${ports[0]! + 1}`
  node.ended = runBaton(run.split(' '), { cwd, onStart: (stop) => void Object.assign(node, { stop }) })
  await vi.waitFor(async () => expect((await fetch(`http://${node.url}/v1/members`)).ok).toBe(true), 60_000)
})

afterAll(async () => {
  node.stop?.('SIGKILL')
  await node.ended
  rmSync(cwd, { recursive: true })
})

test('[CLI29] each step that the founding and a change print works where it was printed', async () => {
  const proposed = await done(
    `member propose admit c3.json --genesis trade/genesis.json --url ${node.url} --out a.json`,
  )
  const shown = await done(nextIn(proposed))
  const signed = await done(nextIn(shown, { FILE: 'c1.owner.json', SIGNED: 'a.c1.json' }))
  expect(await done(`${nextIn(signed, { NODE: node.url! })} --dry-run`)).toContain('dry run: nothing was sent')

  const owner = '--genesis trade/genesis.json --owner-key c1.owner.json'
  const token = await done(`operator create --cluster c1 --role operator --name Ann --expires 1d ${owner} --out token`)
  const revoke = nextIn(token, { TEXT: 'gone', FILE: 'c1.owner.json' })
  expect(await done(revoke.replace('--authority-url URL', '--out revoked.jws --yes'))).toContain('written to')
})

test('[CLI1, MB62] a removal before the first block is refused with its cause', async () => {
  const proposed = await baton(`member propose leave c2 --genesis trade/genesis.json --url ${node.url} --out l.json`)
  expect(proposed).toMatchObject({ status: 65, stderr: expect.stringContaining('the node has no block yet') })
})

test('[CLI30] control-plane write refuses a name or an address that it would not write', async () => {
  const write = 'control-plane write plane --genesis trade/genesis.json --authority-url'
  await done(`${write} https://baton.example.org`)
  await done(`${write} https://baton.example.org`)
  for (const other of ['https://other.example.org', 'https://baton.example.org --name other']) {
    expect(await baton(`${write} ${other}`)).toMatchObject({ status: 65, stderr: expect.stringContaining('other') })
  }
})

test('[CLI30] network run fails when all its processes have failed', async () => {
  const layout = `--layout custom --clusters c1 --sites x --nodes-per-cluster 1 --base-port ${await twoPorts()}`
  await done(`network init --network lone --out lone ${layout} --authority-url http://127.0.0.1:${await twoPorts()}`)
  const config = join(cwd, 'lone/nodes/c1-n1/baton.toml')
  writeFileSync(join(config, '../app.mjs'), 'export default {')
  writeFileSync(config, `application = "app.mjs"\n${readFileSync(config, 'utf8')}`)
  const ended = await baton('network run lone --no-control-plane')
  expect(ended).toMatchObject({ status: 78, stderr: expect.stringContaining('no process of lone runs any more') })
})
