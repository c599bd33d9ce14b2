/** The console in Chromium, from all three places, against one running network. The faults come last. */
import { readFileSync } from 'node:fs'
import { formatAccount } from '@baton/shared/base/codec/account'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { brokenLink } from '@baton/shared/core/mastership/registry/event-chain'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { AuthorityClient } from '../../node-runtime/src/client/authority-client.ts'
import { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { verifyProofFile } from '../../node-runtime/src/client/index.ts'
import { loadKey } from '../../node-runtime/src/setup/identity/load-key.ts'
import { baton } from '../support/e2e/command.ts'
import { card, expectAccessible, go, launch, open, press, screenshot, shows, textOf, verdict } from './browser.ts'
import { visitEveryPage } from './every-page.ts'
import { MARKUP, Scene } from './scene.ts'

const scene = new Scene()
let browser: Browser

beforeAll(async () => {
  browser = await launch()
  await scene.start()
})
afterAll(() => Promise.all([browser?.close(), scene.stop()]))

async function local(route: string): Promise<Page> {
  const page = await open(browser, scene.url)
  await go(page, route)
  return page
}

async function signIn(page: Page, token: string): Promise<void> {
  await page.locator('input[name=token]').fill(token)
  await press(page, 'Sign in')
}

async function atControlPlane(cluster: string): Promise<Page> {
  const page = await open(browser, scene.network.authorityUrl)
  await signIn(page, scene.tokens[cluster]!)
  await card(page, 'Clusters and sites').waitFor()
  return page
}

const operator = (cluster: string) =>
  new AuthorityClient({
    url: scene.network.authorityUrl,
    network: scene.network.files.genesis.network,
    token: scene.tokens[cluster]!,
  })
const registry = async (cluster: string) => (await operator(cluster).status(cluster)).state!
/** A token of c1 with the signature of another token. */
const wrongToken = () => scene.tokens.c1!.replace(/[^.]+$/, scene.tokens.c2!.split('.')[2]!)

/** Changes the text of answers on their way to the page. */
async function falsify(page: Page, urls: RegExp, change: (text: string) => string): Promise<void> {
  await page.unrouteAll({ behavior: 'wait' })
  await page.route(urls, async (route) => {
    // The tab may be closed meanwhile.
    await route
      .fetch()
      .then(async (response) => route.fulfill({ response, body: change(await response.text()) }))
      .catch(() => undefined)
  })
}

/** Goes through the dialog of an operation, and once more if the cluster has changed its sync set in between. */
async function act(page: Page, name: string, fields: Record<string, string>, typed?: string): Promise<void> {
  const dialog = page.getByRole('dialog')
  const until = async (text: string) => {
    await dialog.getByText(text).or(dialog.getByRole('alert')).first().waitFor()
    return (await textOf(dialog)).includes(text)
  }
  const attempt = async () => {
    await press(page, name)
    for (const [label, value] of Object.entries(fields)) await dialog.getByLabel(label).fill(value)
    await press(dialog, 'Dry run')
    if (await until('Nothing has changed yet')) {
      if (typed !== undefined) await dialog.getByLabel(`Type ${typed} to confirm`).fill(typed)
      await press(dialog, 'Do it')
      await until('Done.')
    }
    const said = await textOf(dialog)
    await page.keyboard.press('Escape')
    await page.locator('dialog').waitFor({ state: 'detached' })
    return said
  }
  await expect.poll(attempt, { timeout: 120_000 }).toContain('Done.')
}

describe('the pages', () => {
  test('Now says that nothing is broken, who is master since when, and how many votes can be lost', async () => {
    const page = await atControlPlane('c1')
    await shows(verdict(page), 'Nothing is broken. Every cluster has a master and could fail over.')
    await shows(page.locator('.figures'), /grows Block \d+.*4 of 4 3 needed; can still lose 1/)
    await shows(card(page, 'Clusters and sites'), /Site x Site y.*c3-n\d master (in step|lag \d+) since \d{4}-/)
    await shows(page.getByRole('navigation'), /^Now Cluster What if Events Tokens$/)
  })

  test('Now shows the round trips that the nodes have measured', async () => {
    const page = await local('now')
    await shows(card(page, 'Round trips'), /Site x ↔ Site y: [\d.]+ ms.*Site x ↔ Control plane: [\d.]+ ms/)
    await expectAccessible(page, 'now-round-trips')
  })

  test('What if says what each cluster and the chain do after a loss', async () => {
    const page = await local('what-if')
    await page.getByLabel('Site x').check()
    await shows(verdict(page), /The chain stalls for about [\d.]+ s, then continues\. Votes left: 0 of 4 at once/)
    await shows(card(page, 'What each cluster does'), /fails over c\d-n\d about 5 s/)
    await page.getByRole('checkbox', { name: 'Control plane' }).check()
    await page.reload()
    await shows(verdict(page), 'The chain stops')
    await shows(card(page, 'What each cluster does'), 'c3 stops voting it needs the control plane')
  })

  test('Ledger finds a block, a record, an account and a transaction, and markup in a record stays text', async () => {
    const { id, height, key, sender } = scene.record
    const page = await local('ledger')
    const search = async (text: string) => {
      await page.getByRole('searchbox').fill(text)
      await page.keyboard.press('Enter')
    }
    await shows(card(page, 'Last blocks'), /Transactions: \d+( c\d(-n\d)? (signed|voted late)){4}/)
    await search(String(height))
    await shows(card(page, `Block ${height}`), `put ${key} accepted`)
    await search(key)
    await shows(card(page, 'Record'), `Value ${MARKUP} Version 1`)
    await search(sender)
    await shows(card(page, 'Signed by this key'), id.slice(0, 12))
    await search(`${formatAccount(sender)}q`)
    await shows(card(page, 'Account'), 'This account is mistyped.')
    await search(formatAccount(sender))
    await shows(card(page, 'Signed by this key'), id.slice(0, 12))
    await search('nothing & more?#')
    await shows(card(page, 'Transactions on records with this key prefix'), 'None found.')
    await search(` ${id.toUpperCase()} `)
    await shows(card(page, 'Actions'), `value ${MARKUP}`)
    expect(await page.evaluate("[window.ran, document.querySelector('main img, main script')]")).toEqual([
      undefined,
      null,
    ])
  })

  test('Ledger shows an amount with the decimals of its asset, and an account in its written form', async () => {
    const [asset, to] = ['c1/eur', scene.record.sender]
    const { keyFile } = scene.network.files.owners.find(({ cluster }) => cluster === 'c1')!
    const client = new BatonClient({ urls: [scene.node('c1-n1').files.apiAddress] })
    const actions = [
      { kind: 'asset', asset, limit: 9_000, decimals: 2 },
      { kind: 'issue', asset, to, amount: 1_250 },
    ] as const
    const { id, height } = await client.execute(await loadKey(keyFile), actions).finally(() => client.close())
    const page = await local(`ledger?q=${height}`)
    await shows(card(page, `Block ${height}`), 'issue 12.50 c1/eur')
    await go(page, `transaction?id=${id}`)
    await shows(card(page, 'Actions'), `to ${formatAccount(to)} amount 12.50 c1/eur (1250)`)
  })

  test('Transaction notices when it goes in, and says when the application has refused it', async () => {
    const signed = await scene.sign({ key: 'invoice/3', value: 'late', ifVersion: 7 })
    const page = await local('transaction?id=12')
    await shows(page.getByRole('alert'), '64 hex digits')
    await go(page, `transaction?id=${signed.id}`)
    await shows(verdict(page), 'The transaction is in no block.')
    await shows(verdict(page), `in block ${await scene.submit(signed)}, but the application has refused it`)
  })

  test('a node serves it read-only, and the proof is checked without WebCrypto, within the budgets of size', async () => {
    const page = await open(browser, scene.nodeUrl('c2-n3'))
    const loaded = () =>
      page.evaluate<number>(
        "performance.getEntries().filter(({ name }) => name.includes('/console/')).reduce((sum, one) => sum + (one.encodedBodySize ?? 0), 0)",
      )
    await shows(page.locator('main'), 'c2-n3')
    const first = await loaded()
    await go(page, 'cluster')
    await shows(verdict(page), 'c2 could fail over now')
    expect(await page.locator('main button').count()).toBe(0)
    await go(page, 'cluster?name=c1')
    await shows(verdict(page), 'cannot be seen from here')
    await go(page, `transaction?id=${scene.record.id}`)
    await shows(card(page, 'Proof'), 'Check the proof')
    expect(await page.evaluate('crypto.subtle')).toBeUndefined()
    const withPage = await loaded()
    await press(page, 'Check the proof')
    await shows(card(page, 'Proof'), /Proven: [34] of 4 clusters.*The next block proves its result/)
    await shows(card(page, 'Proof'), genesisHash(sha256, scene.network.files.genesis))
    expect(first).toSatisfy((bytes) => bytes > 10_000 && bytes <= 50_000)
    expect((await loaded()) - withPage).toSatisfy((bytes) => bytes > 10_000 && first + bytes <= 105_000)
  })

  test('the proof check corrects false details, and refuses a wrong signature and another genesis', async () => {
    const { id, sender } = scene.record
    const page = await local('now')
    await falsify(page, /v1\/transactions\//, (text) => text.replace(sender, 'somebody-else'))
    await go(page, `transaction?id=${id}`)
    await shows(card(page, 'Details'), 'somebody-else')
    await press(page, 'Check the proof')
    await shows(card(page, 'Details'), formatAccount(sender))
    await falsify(page, /v1\/transactions\//, (text) => {
      const answer = JSON.parse(text)
      const bytes = Buffer.from(answer.evidence.block.certificate, 'base64url')
      for (const { signature } of answer.block.certificate.votes)
        bytes[bytes.indexOf(signature, 'base64url') + 40]! ^= 1
      answer.evidence.block.certificate = bytes.toString('base64url')
      return JSON.stringify(answer)
    })
    await press(page, 'Check the proof')
    await shows(card(page, 'Proof'), /Not proven\..*a signature of the certificate is wrong/)
    await page.unrouteAll()
    const other = { ...scene.network.files.genesis, authorityKeys: [(await generateKeyPair()).publicKey] }
    await page.getByLabel('genesis.json').setInputFiles(scene.write('other.json', JSON.stringify(other)))
    await press(page, 'Check the proof')
    await shows(card(page, 'Proof'), /Not proven\..*a credential is not valid/)
  })

  test('[API21, API22] a record is proven in place of what the node says, and its saved proof is verified', async () => {
    const { genesis } = scene.network.files
    const page = await local('now')
    await falsify(page, /v1\/query/, (text) => {
      const answer = JSON.parse(text)
      return JSON.stringify({ ...answer, value: { ...answer.value, value: 'made up' } })
    })
    await go(page, `ledger?q=${encodeURIComponent(scene.record.key)}`)
    await shows(card(page, 'Record'), 'made up')
    await press(page, 'Check the proof')
    await shows(card(page, 'Proof'), 'Proven: this is the state at block')
    expect(await card(page, 'Record').innerText()).not.toContain('made up')
    const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Save the proof')])
    const saved = await verifyProofFile(readFileSync(await download.path(), 'utf8'), { genesis })
    expect(saved.shows).toMatchObject({ value: { transaction: scene.record.id } })
  })

  test('[RG11] Events pages, filters and exports the log, and notices a changed event', async () => {
    for (let count = 0; count < 101; count++)
      await operator('c2').operate('c2', 'resume', { why: 'filler', dryRun: false })
    const page = await local('events?log=c2')
    await shows(card(page, 'Hash chains'), 'unbroken in this range')
    await press(page, 'Show older')
    await shows(card(page, 'Hash chains'), 'unbroken from the first event')
    await shows(card(page, 'Newest first'), /c2 #2 .* c2 #1 created/)
    const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Export JSON')])
    const [{ events }] = JSON.parse(readFileSync(await download.path(), 'utf8')).logs
    expect([events.length > 101, brokenLink(sha256, events)]).toEqual([true, null])
    await page.getByLabel('Kind').selectOption('created')
    await shows(verdict(page), 'Events loaded: 1.')
    await page.getByLabel('From').fill('2099-01-01T00:00')
    await shows(card(page, 'Newest first'), 'None found.')
    await falsify(page, /events\/newest/, (text) => text.replace('"event":"created"', '"event":"resumed"'))
    await go(page, 'events?log=c1')
    await shows(verdict(page), 'The hash chain of c1 is broken at event 1.')
  })

  test('a hidden tab asks nothing, and asks again when it is shown', async () => {
    const page = await local('now')
    await page.clock.install()
    await page.addInitScript('const real = fetch; window.asked = 0; fetch = (...all) => (asked++, real(...all))')
    await page.reload()
    await card(page, 'Clusters and sites').waitFor()
    const hide = (hidden: boolean) =>
      page.evaluate<number>(
        `Object.defineProperty(document, 'hidden', { value: ${hidden}, configurable: true }); document.dispatchEvent(new Event('visibilitychange')); asked`,
      )
    const before = await hide(true)
    await page.clock.fastForward(3_600_000)
    expect(await page.evaluate('asked')).toBe(before)
    expect(await hide(false)).toBe(before + 1)
  })
})

describe('tokens', () => {
  test('[ID7] a wrong one is refused, a role shows only what it may do, and nothing is stored', async () => {
    const page = await open(browser, scene.network.authorityUrl)
    await signIn(page, 'not a token')
    await shows(page.getByRole('alert'), 'This is not a token')
    await signIn(page, wrongToken())
    await shows(page.getByRole('alert'), /not signed.*UNAUTHENTICATED/)
    await expectAccessible(page, 'sign-in')
    await signIn(page, scene.tokens.c3!)
    await page.getByRole('link', { name: 'Tokens' }).click()
    await signIn(page, scene.tokens.c1!)
    await shows(card(page, 'Tokens'), /c3 · Ann · viewer.*c1 · Ann · operator/)
    for (const [cluster, switches, acts] of [
      ['c1', 'first master', 1],
      ['c2', 'sign in with a token', 0],
      ['c3', 'first master', 0],
    ] as const) {
      await go(page, `cluster?name=${cluster}`)
      await shows(card(page, 'Switches'), switches)
      expect(await card(page, 'Operations').count()).toBe(acts)
    }
    expect(
      await page.evaluate('JSON.stringify([localStorage, sessionStorage, document.cookie, location])'),
    ).not.toContain('eyJ')
    await page.reload()
    await shows(page.locator('h1'), 'Sign in')
  })

  test('baton console does not start with a wrong one, and shows nothing without its key', async () => {
    const ended = await baton(
      'console',
      '--authority-url',
      scene.network.authorityUrl,
      '--token',
      scene.write('wrong', wrongToken()),
    )
    expect(ended).toMatchObject({ output: '', errors: expect.stringContaining('UNAUTHENTICATED') })
    const page = await open(browser, new URL(scene.url).origin)
    await shows(verdict(page), 'Open the whole address')
    await page.goto(scene.url)
    // The page changes its address when it gets its key. An answer from that moment may not be readable.
    await card(page, 'Clusters and sites').waitFor()
    const answer = await page.waitForResponse((one) => one.ok() && one.url().endsWith('overview'))
    // Chromium need not keep a body that the page has read as a stream.
    const again = await page.request.fetch(answer.request())
    expect(again.ok()).toBe(true)
    expect(await again.text()).not.toContain('eyJ')
    expect(page.url()).not.toContain('key')
  })
})

describe('operations', () => {
  test('[RG1] by keyboard: a reason is needed, the dry run changes nothing, and a changed cluster refuses the operation', async () => {
    const page = await local('cluster?name=c1')
    const dialog = page.getByRole('dialog')
    await page.getByRole('button', { name: 'Fail over' }).press('Enter')
    await dialog.waitFor()
    await page.keyboard.press('Enter')
    expect(await dialog.locator('input:invalid:focus').count()).toBe(1)
    await page.keyboard.type('disk errors\n')
    await shows(dialog, /Nothing has changed yet\. At version \d+.* ordered Ann: disk errors/)
    await page.keyboard.press('Tab')
    await page.keyboard.type('c\n')
    expect(await dialog.locator('input:invalid:focus').count()).toBe(1)
    await expectAccessible(page, 'act')
    for (const name of ['pause', 'resume'] as const)
      await operator('c1').operate('c1', name, { why: 'a colleague', forMs: 60_000, dryRun: false })
    await page.keyboard.type('1\n')
    await shows(dialog, 'The cluster has changed since the dry run')
    expect((await registry('c1')).bars).toEqual([])
    await page.keyboard.press('Escape')
    await shows(page.locator(':focus'), /^Fail over$/)
  })

  test('pause, resume, plan and cancel, on the page of the control plane, for a cluster with its own arbiter', async () => {
    const page = await atControlPlane('c4')
    await go(page, 'cluster')
    await act(page, 'Pause switches', { Reason: MARKUP, minutes: '30' })
    await shows(verdict(page), 'c4 cannot fail over now. Why: switches are paused.')
    await shows(page.locator('q'), MARKUP)
    await act(page, 'Resume switches', { Reason: 'firewall is done' })
    const tomorrow = new Date(Date.now() + 86_400_000).toISOString().slice(0, 16)
    await act(page, 'Switch over', { Reason: 'kernel update', When: tomorrow })
    await shows(
      page.locator('main'),
      `Ann has planned a switchover to the best standby for ${tomorrow.replace('T', ' ')}`,
    )
    await act(page, 'Cancel the switchover', { Reason: 'postponed' })
    await go(page, 'events?kind=acts')
    await shows(
      card(page, 'Newest first'),
      /switchover-cancelled Ann postponed.*switchover-asked Ann.*resumed Ann.*paused Ann <img/,
    )
  })

  test('switch over, fail over, evict and clear', async () => {
    const page = await local('cluster?name=c2')
    await act(page, 'Switch over', { Reason: 'new power supply' })
    await shows(card(page, 'Switches'), /c2-n\d → c2-n\d planned Ann: new power supply none: handed over/)
    await go(page, 'cluster?name=c1')
    await shows(verdict(page), 'c1 could fail over now')
    await act(page, 'Fail over', { Reason: 'disk errors' }, 'c1')
    await shows(card(page, 'Switches'), /→ c1-n\d ordered Ann: disk errors/)
    const [barred] = (await registry('c1')).bars
    await act(page, `Evict ${barred}`, { Reason: 'goes to repair' }, barred)
    await shows(page.locator('main'), `${barred} is quarantined until an operator clears it. goes to repair`)
    await screenshot(page, 'cluster-barred')
    await act(page, `Clear ${barred}`, { Reason: 'repaired' })
    expect((await registry('c1')).bars).toEqual([])
  })
})

test.each([
  ['en-US', 'dark', 360],
  ['zh-CN', 'dark', 1280],
  ['zh-CN', 'light', 360],
] as const)('axe-core finds nothing on any page: %s, %s, %i px', async (locale, colorScheme, width) => {
  await visitEveryPage(browser, scene, { locale, colorScheme, width })
})

test('language and theme can be chosen and stay; a printed report is light and has no controls', async () => {
  const page = await local('events?log=c1')
  const scheme = () => page.evaluate('getComputedStyle(document.documentElement).colorScheme')
  await press(page, 'Dark')
  await press(page, '中文 ZH')
  await shows(page.locator('html[lang=zh-Hans] h1'), '事件')
  await page.reload()
  await shows(page.locator('html[lang=zh-Hans] h1'), '事件')
  expect(await scheme()).toBe('dark')
  await press(page, 'English')
  await page.setViewportSize({ width: 680, height: 1000 })
  await page.emulateMedia({ media: 'print' })
  await shows(card(page, 'Hash chains'), /[0-9a-f]{64}/)
  expect([await scheme(), await page.getByRole('button').count()]).toEqual(['light', 0])
  await screenshot(page, 'print')
})

describe('faults while the page is open', () => {
  test('a master is killed', async () => {
    const page = await local('cluster?name=c3')
    await shows(verdict(page), 'c3 could fail over now')
    const { node } = await scene.network.master('c3')
    await node.kill()
    await shows(
      card(page, 'Switches'),
      new RegExp(`${node.files.node} → c3-n\\d the master(’s process died| fell silent) .*? [\\d.]+ m?s `),
    )
    await screenshot(page, 'cluster-killed')
    await go(page, 'now')
    await shows(page.locator('main'), `${node.files.node} is down. The chain moves. Start ${node.files.node}`)
  })

  test('[API12] a node that asks for a token serves the page, which asks for it', async () => {
    const [node, token] = [scene.network.nodes.find(({ running }) => !running) ?? scene.node('c3-n3'), 'a'.repeat(43)]
    await node.kill()
    scene.configure(node.files.node, { tokens: scene.write('api-tokens', `browser ${token}\n`) })
    node.start()
    await expect.poll(async () => (await fetch(`http://${node.files.apiAddress}/v1/overview`)).status).toBe(401)
    const page = await open(browser, scene.nodeUrl(node.files.node))
    await signIn(page, 'wrong')
    await shows(page.getByRole('alert'), 'not one that this node accepts')
    await signIn(page, token)
    await card(page, 'Clusters and sites').waitFor()
    await screenshot(page, 'now-node')
  })

  test('the control plane goes and comes back', async () => {
    const [central, page] = [await atControlPlane('c1'), await local('now')]
    await scene.network.stopAuthority()
    await shows(verdict(central), /The control plane does not answer\. What you see is from \d{4}-/)
    await expectAccessible(central, 'now-stale')
    await shows(
      page.locator('main'),
      'The control plane is out of reach. The chain moves. Bring the control plane back',
    )
    await go(page, 'cluster?name=c1')
    await shows(verdict(page), 'c1 cannot fail over now. Why: it needs the control plane')
    await go(page, 'cluster?name=c4')
    await shows(verdict(page), 'c4 could fail over now')
    await scene.network.startAuthority()
    await shows(card(page, 'Switches'), /c4-n\d/)
    await central.keyboard.press('Shift')
    await expect.poll(() => textOf(verdict(central))).not.toContain('does not answer')
  })
})
