/** The everyday jobs, typed from the manual by a script without a terminal, while clients write. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ALERTS } from '@baton/shared/insight/alerts'
import { expect, onTestFinished, test } from 'vitest'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { baton } from '../../support/e2e/command.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { operate } from '../../support/e2e/operator.ts'
import { page, shellBlocksOf } from '../../tidy/markdown.ts'

const SOON = { timeout: 60_000, interval: 250 }
const OK = { status: 0 }
const PER_SECOND = 20

/** Types the first command of a page that begins so. `values` replace those of the example's options, or are added. */
function types(path: string, start: string, values: Readonly<Record<string, string>>, node?: string) {
  const text = shellBlocksOf(page(`docs/${path}.md`).text).map((block) => block.text.replaceAll('\\\n', ''))
  const words = new RegExp(`baton (${start} .*)`).exec(text.join('\n'))![1]!.split(/ +/)
  if (node !== undefined) words[2] = node
  for (const [option, value] of Object.entries(values)) {
    if (words.includes(option)) words[words.indexOf(option) + 1] = value
    else words.push(option, value)
  }
  return baton(...words)
}

function startOnNewHost(network: E2eNetwork, name: string, folder: string, port: number) {
  const paths = { folder, configFile: join(folder, 'baton.toml'), dataFolder: join(folder, 'data') }
  const addresses = { peerAddress: `127.0.0.1:${port}`, apiAddress: `127.0.0.1:${port + 1}` }
  network.files = { ...network.files, nodes: network.files.nodes.filter(({ node }) => node !== name) }
  network.adopt({ ...network.node(name).files, ...paths, ...addresses })
  network.start(name)
  return paths
}

function ownerOf({ files }: E2eNetwork) {
  return { '--genesis': files.genesisFile, '--owner-key': files.owners[0]!.keyFile }
}

test.each([
  ['a control plane', 'network/nodes', []],
  ['arbiter nodes', 'network/own-arbiter', ['c1']],
])(
  '[ID15, BK11] with %s, a lost master is replaced and a backup is restored, with no failed write and no page',
  { timeout: 400_000 },
  async (_, path, majorities) => {
    const network = await E2eNetwork.start({ clusters: [3], sites: ['x', 'y', 'z'], preset: 'wan', majorities })
    onTestFinished(() => network.stop())
    const at = (name: string) => join(network.folder, name)
    const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
    await load.more(PER_SECOND)

    const { name, epoch } = await network.master('c1')
    const [old, oldEvents] = [network.node(name), network.events(name)]
    onTestFinished(() => old.kill())
    const sibling = network.nodes.find((node) => node !== old)!.files
    // The kernel assigns ports of one parity first, so the next port is free too.
    const [port] = (await freePorts(1)) as [number]
    const owner = ownerOf(network)
    const [forOwner, forHost] =
      majorities.length === 0
        ? [{ '--authority-url': network.authorityUrl }, { '--base-port': `${port}` }]
        : [{ '--host': `127.0.0.1:${port}`, '--config': sibling.configFile }, {}]
    const replace = () => types(path, 'node replace', { ...owner, ...forOwner, '--out': at('token') }, name)
    expect(await replace()).toMatchObject({ status: 65, errors: expect.stringContaining('still runs') })
    expect(existsSync(at('token'))).toBe(false)
    await old.kill()
    await network.master('c1', epoch + 1)
    await expect.poll(replace, SOON).toMatchObject(OK)
    const host = { '--token-file': at('token'), '--data': at('new'), '--host': '127.0.0.1', ...forHost }
    expect(await types(path, 'join', host)).toMatchObject(OK)

    const { configFile } = startOnNewHost(network, name, at('new'), port)
    await network.whole()
    expect(await network.status(name)).toMatchObject({ site: old.files.site })

    const before = oldEvents.length
    old.start()
    await expect.poll(() => JSON.stringify(oldEvents.slice(before)), SOON).toMatch(/revoked/i)
    await load.more(PER_SECOND)
    expect(oldEvents.slice(before).filter(({ event }) => event === 'promoted')).toEqual([])
    await old.kill()

    expect(await types('storage/backup', 'backup', { '--config': configFile, '--out': at('copy') })).toMatchObject(OK)
    const restore = () => types('storage/backup', 'rebuild', { '--config': configFile, '--from': at('copy') })
    expect((await restore()).errors).toContain('DATA_FOLDER_IN_USE')
    await load.more(PER_SECOND)
    // A crash leaves the journals, which must not meet the backup.
    await network.node(name).kill()
    expect(await restore()).toMatchObject({ ...OK, output: expect.stringContaining('The backup is restored') })
    network.start(name)
    await network.whole()

    // The cluster now depends on the new host.
    const last = await network.master('c1')
    const victim = last.name === name ? sibling.node : last.name
    await expect.poll(async () => (await network.status(name))?.electable, SOON).toBe(true)
    await network.node(victim).kill()
    await expect.poll(async () => (await network.clusters())[0]!.syncSet, SOON).not.toContain(victim)
    await load.more(2 * PER_SECOND)
    network.start(victim)
    await network.whole()

    expect(await load.judge()).toMatchObject(NOTHING_WRONG)
    expect(load.failures).toEqual([])
    const raised = network.nodes.flatMap(({ files }) => network.events(files.node))
    const pages = raised.filter(
      ({ event, code }) => event === 'alert-raised' && ALERTS[code as keyof typeof ALERTS].notify === 'page',
    )
    expect(pages).toEqual([])
  },
)

test('[ID15] a host is replaced again if it has never started, or has changed its key', {
  timeout: 300_000,
}, async () => {
  const network = await E2eNetwork.start({ clusters: [3], preset: 'wan' })
  onTestFinished(() => network.stop())
  const name = 'c1-n3'
  const [port] = (await freePorts(1)) as [number]
  async function replaceBy(host: string): Promise<string> {
    const [folder, token] = [join(network.folder, host), join(network.folder, `${host}.token`)]
    const forOwner = { ...ownerOf(network), '--authority-url': network.authorityUrl, '--out': token }
    await network.node(name).kill()
    await expect.poll(() => types('network/nodes', 'node replace', forOwner), SOON).toMatchObject(OK)
    const forHost = { '--token-file': token, '--data': folder, '--host': '127.0.0.1', '--base-port': `${port}` }
    expect(await types('network/nodes', 'join', forHost), host).toMatchObject({ ...OK, errors: '' })
    return folder
  }
  await replaceBy('never-started')
  const { folder, configFile } = startOnNewHost(network, name, await replaceBy('second'), port)
  await network.whole()
  await network.node(name).kill()
  const { publicKey } = JSON.parse((await baton('key', 'rotate', '--config', configFile, '--json')).output)
  const next = join(folder, 'next.jws')
  const certified = { '--certificate': join(folder, 'node.certificate.jws'), '--key': publicKey, '--out': next }
  expect(await types('network/keys', 'node certify', { ...ownerOf(network), ...certified })).toMatchObject(OK)
  expect(await baton('key', 'install', '--config', configFile, '--certificate', next)).toMatchObject(OK)
  network.start(name)
  const list = () => operate(network, 'c1', 'node', 'list', '--json', '--genesis', network.files.genesisFile)
  await expect.poll(async () => (await list()).output, SOON).toContain(publicKey)
  startOnNewHost(network, name, await replaceBy('third'), port)
  await network.whole()
})
