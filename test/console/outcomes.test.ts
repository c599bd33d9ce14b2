/** The console says what has happened, not what was asked for. One network of four members with two nodes each; the worst faults come last. */

import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import type { Availability } from '../../node-runtime/src/api/availability.ts'
import { signPut } from '../../node-runtime/src/client/sign.ts'
import { startLocalConsole } from '../../node-runtime/src/operator/console/local/server.ts'
import { Sources } from '../../node-runtime/src/operator/console/local/sources.ts'
import { signOperatorToken } from '../../node-runtime/src/setup/identity/operator-token.ts'
import { baton } from '../support/e2e/command.ts'
import { card, expectAccessible, go, launch, open, press, screenshot, shows, textOf, verdict } from './browser.ts'
import { Scene } from './scene.ts'

const DAY_MS = 86_400_000
const scene = new Scene()
let browser: Browser

beforeAll(async () => {
  browser = await launch()
  await scene.start({ nodesPerCluster: 2, majorities: [], policy: { switchesPerHour: 600 } })
})
beforeEach(() => scene.network.whole())
afterAll(() => Promise.all([browser?.close(), scene.stop()]))

async function local(route: string): Promise<Page> {
  const page = await open(browser, scene.url)
  await go(page, route)
  return page
}

const nodesOf = (cluster: RegExp) => scene.network.nodes.filter(({ files }) => cluster.test(files.cluster))

async function rolesOf(cluster: string): Promise<{ master: string; standby: string }> {
  const master = (await scene.network.master(cluster)).node.files.node
  return { master, standby: `${cluster}-n${master.endsWith('1') ? 2 : 1}` }
}

/** Runs a command with the token of the cluster. */
async function operate(cluster: string, ...words: string[]): Promise<void> {
  const token = scene.write(cluster, scene.tokens[cluster]!)
  const options = ['--reason', 'goes to repair', '--authority-url', scene.network.authorityUrl, '--token', token]
  expect(await baton(...words, ...options)).toMatchObject({ status: 0 })
}

/** Opens the dialog of a switchover anew, and repeats the dry run until it says this. */
async function dryRun(page: Page, says: string | RegExp, inMs?: number): Promise<Locator> {
  const dialog = page.getByRole('dialog')
  const attempt = async () => {
    await page.keyboard.press('Escape')
    await page.locator('dialog').waitFor({ state: 'detached' })
    await press(page, 'Switch over')
    await dialog.getByLabel('Reason').fill('kernel update')
    if (inMs !== undefined) await dialog.getByLabel('When').fill(new Date(Date.now() + inMs).toISOString().slice(0, 16))
    await press(dialog, 'Dry run')
    await dialog.locator('.outcome, [role=alert]').waitFor()
    return textOf(dialog)
  }
  await expect.poll(attempt, { timeout: 90_000, interval: 1_000 }).toMatch(says)
  return dialog
}

test('Ledger follows a record whose key looks like the id of a transaction, and a copied id can be searched', async () => {
  const [key, pair] = ['ab'.repeat(32), await generateKeyPair()]
  const put = async (value: string) => {
    const signed = await signPut({ network: scene.network.files.genesis.network, pair }, { key, value })
    await scene.submit(signed)
    return signed.id
  }
  await put('old')
  const page = await local('ledger')
  await page.getByRole('searchbox').fill(key)
  await page.keyboard.press('Enter')
  await shows(card(page, 'Record'), 'Value old Version 1')
  const id = await put('new')
  await shows(card(page, 'Record'), 'Value new Version 2')
  await card(page, 'Record').getByRole('link', { name: id }).selectText()
  expect(await page.evaluate('String(getSelection())')).toBe(id)
})

test('Ledger follows a record after its proof was checked, or says of which block the value is', async () => {
  const pair = await generateKeyPair()
  const put = async (value: string) =>
    scene.submit(await signPut({ network: scene.network.files.genesis.network, pair }, { key: 'price', value }))
  await put('old')
  const page = await local('ledger?q=price')
  await press(page, 'Check the proof')
  await shows(card(page, 'Proof'), 'Proven: this is the state at block')
  const height = await put('new')
  await shows(card(page, 'Transactions on records with this key prefix'), ` ${height} `)
  expect(await textOf(page.locator('main'))).toMatch(/Value new|Value old.*state at block \d+/)
})

test('What if names the clusters that have no standby after the loss of a site', async () => {
  const page = await local('what-if')
  await page.getByLabel('Site x').check()
  await shows(verdict(page), 'Without a standby afterwards: c1, c2, c3, c4.')
})

test.each([
  ['first', ['c2', 'c1']],
  ['second', ['c1', 'c2']],
])('[ID7] the page says that the %s of two tokens has expired, and the other one still works', async (_, clusters) => {
  const { files, authorityUrl } = scene.network
  const times = { issuedAt: Date.now() - 2 * DAY_MS, expiresAt: Date.now() - DAY_MS }
  const operator = { name: 'Ann', role: 'operator' } as const
  const old = await signOperatorToken(
    files.genesis,
    { cluster: 'c2', ...operator, ...times },
    await scene.network.owner('c2'),
  )
  const tokens = clusters.map((cluster) => ({
    text: cluster === 'c2' ? old.token : scene.tokens.c1!,
    operator: { network: files.genesis.network, cluster, ...operator },
  }))
  const urls = [scene.node('c1-n1').files.apiAddress]
  const sources = new Sources({ authorityUrl, tokens: tokens as never, urls, onlyGiven: false, credentials: {} })
  const server = await startLocalConsole({ port: 0, sources, genesis: null, report: () => undefined })
  onTestFinished(() => server.stop())
  const page = await open(browser, server.url)
  await go(page, 'cluster?name=c2')
  await shows(page.locator('main'), /The token of c2 is refused: the operator token of Ann expired at \d{4}-/)
  await screenshot(page, 'token-expired')
  await go(page, 'cluster?name=c1')
  await shows(card(page, 'Operations'), 'Switch over')
})

test('[EL8] a dry run names the new master and the time, the dialog reports the switch, and the next one is told how long to wait', async () => {
  const page = await local('cluster?name=c1')
  await dryRun(page, /The new master would be the best standby, at \d{4}-\d\d-\d\d \d\d:\d\d/, DAY_MS)
  const { standby } = await rolesOf('c1')
  const dialog = await dryRun(page, `The new master would be ${standby}, at once.`)
  await expectAccessible(page, 'switchover-dry-run')
  await press(dialog, 'Do it')
  await shows(dialog.getByRole('status'), `Done. ${standby} is master.`)
  await expectAccessible(page, 'switchover-done')
  await dryRun(page, /SETTLING Try again in [\d.]+ s\./)
  await screenshot(page, 'switchover-settling')
})

test('[RG10] a switchover that is refused for a pause or a far date gives the time as people write it', async () => {
  await operate('c2', 'pause', 'c2', '--for', '3h')
  onTestFinished(() => operate('c2', 'resume', 'c2'))
  const page = await local('cluster?name=c2')
  await dryRun(page, 'PAUSED Try again in 3 h.')
  await dryRun(page, 'at most 7 days ahead', 8 * DAY_MS)
})

test('[EL8] the dialog waits for a switchover to a frozen standby, and reports that it has failed', async () => {
  const page = await local('cluster?name=c2')
  const dialog = await dryRun(page, 'Nothing has changed yet')
  const { master, standby } = await rolesOf('c2')
  scene.node(standby).freeze()
  onTestFinished(() => scene.node(standby).thaw())
  await press(dialog, 'Do it')
  await shows(dialog.getByRole('status'), `Requested. ${master} is still master`)
  await screenshot(page, 'switchover-waits')
  await shows(dialog.getByRole('status'), `The switch has failed, and ${master} stays master.`)
  await expectAccessible(page, 'switchover-failed')
  await dialog.getByRole('link', { name: 'Events' }).click()
  await shows(card(page, 'Newest first'), /switchover-dropped Ann no standby took over in time/)
})

test('[DG4] an evicted standby is to be cleared, on Now, on its cluster and in the dialog of a switchover', async () => {
  const { standby } = await rolesOf('c4')
  await operate('c4', 'evict', standby, '--yes')
  onTestFinished(() => operate('c4', 'clear', standby, '--yes'))
  const page = await local('now')
  await shows(card(page, 'Also needs attention'), new RegExp(`c4 cannot fail over now.*baton clear ${standby}`))
  await screenshot(page, 'now-evicted')
  const said = await textOf(page.locator('main'))
  expect(said).toMatch(new RegExp(`${standby} is quarantined.*First ask why.*baton clear ${standby}`))
  expect(said).not.toMatch(/by itself|docs\//)
  expect(await textOf(verdict(page))).toMatch(/goes to repair.*baton clear \S+$/)
  await go(page, 'cluster?name=c4')
  await dryRun(page, `Clear the node ${standby}`)
  await screenshot(page, 'switchover-evicted')
})

test('[DG2] the console and baton status give one figure for a takeover', async () => {
  const { master, standby } = await rolesOf('c3')
  const page = await local('now')
  await scene.node(master).kill()
  onTestFinished(() => scene.network.restart([scene.node(master)]))
  const figureIn = (text: string) =>
    new RegExp(`${standby} took over from ${master} [^,]* ago, within ([\\d.]+ m?s)`).exec(text)?.[1]
  const status = async () => figureIn((await baton('status', '--url', scene.node(standby).files.apiAddress)).output)
  await expect.poll(status).toBeDefined()
  const figure = await status()
  await expect.poll(async () => figureIn(await textOf(page.locator('main')))).toBe(figure)
  await go(page, 'cluster?name=c3')
  await shows(card(page, 'Switches'), `${master} → ${standby}`)
  await screenshot(page, 'cluster-takeover')
})

test('[DG2, AV3] with two members frozen, Now counts two votes, and Availability has the stall and both outages afterwards', async () => {
  const frozen = nodesOf(/c[12]/)
  const page = await local('now')
  for (const node of frozen) node.freeze()
  const thaw = () => frozen.filter((node) => node.frozen).map((node) => node.thaw())
  onTestFinished(() => void thaw())
  await shows(page.locator('.figures'), /has stalled.*Votes 2 of 4/)
  const hour = `http://${scene.node('c4-n1').files.apiAddress}/v1/availability/hour`
  const slots = async () => ((await (await fetch(hour)).json()) as Availability).slots
  await expect.poll(async () => (await slots()).reduce((sum, one) => sum + one.stalledMs, 0)).toBeGreaterThan(20_000)
  thaw()
  await shows(page.locator('.figures'), /grows.*Votes 4 of 4/)
  await go(page, 'availability')
  const strips = card(page, 'Votes, switches and outages')
  await shows(strips, /Chain .*stalled for \d\d s.* c1 .*out for \d\d s.* c2 .*out for \d\d s.* c3 /)
  await screenshot(page, 'availability-frozen')
})

test('[DG4] without the control plane, Now does not advise restarting the nodes that must not stop', async () => {
  const page = await local('now')
  await scene.network.stopAuthority()
  onTestFinished(() => scene.network.startAuthority())
  await shows(verdict(page), /The control plane is out of reach.*do not stop c1-n1.*Correct authority\.url/)
  await screenshot(page, 'now-no-control-plane')
  expect(await textOf(page.locator('main'))).not.toMatch(/Restart|Stop c\d/)
})

test('[RG11] after a stop of the whole network, the outage of a switch is the real time or unknown', async () => {
  const { network } = scene
  const { epoch } = await network.master('c1')
  await Promise.all([network.stopAuthority(), ...network.nodes.map((node) => node.kill())])
  const stoppedAt = Date.now()
  const page = await local('cluster?name=c1')
  await network.startAuthority()
  const stoppedMs = Date.now() - stoppedAt
  await network.restart(network.nodes)
  const cells = card(page, 'Switches').getByRole('row').nth(1).locator('th, td')
  await expect.poll(async () => Number(await cells.nth(1).innerText())).toBeGreaterThan(epoch)
  await screenshot(page, 'cluster-all-stopped')
  const [figure, unit] = (await cells.last().innerText()).split(' ')
  if (figure !== 'unknown') expect(Number(figure) * (unit === 's' ? 1_000 : 1)).toBeGreaterThan(stoppedMs)
})
