/** The record of availability of real nodes through real faults, and its page in Chromium. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { Availability } from '../../node-runtime/src/api/availability.ts'
import type { BlockSummary } from '../../node-runtime/src/api/node-service.ts'
import { HISTORY_FILE } from '../../node-runtime/src/daemon/status/availability/history-file.ts'
import { baton } from '../support/e2e/command.ts'
import { SteadyLoad } from '../support/e2e/load.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { card, expectAccessible, go, launch, open, press, shows } from './browser.ts'

const LOOKS = [
  { locale: 'en-US', colorScheme: 'light', width: 1280, period: 'hour' },
  { locale: 'en-US', colorScheme: 'dark', width: 360, period: 'hour' },
  { locale: 'zh-CN', colorScheme: 'light', width: 1280, period: 'day' },
  { locale: 'zh-CN', colorScheme: 'dark', width: 1280, period: 'hour' },
] as const

test('[AV1, AV2, AV3, AV4, AV5] master, standby and ordinary node show a lost member, a switch and a stall, and no member that is merely late', async () => {
  const network = await E2eNetwork.start({ clusters: [3, 1, 1, 1], preset: 'wan' })
  onTestFinished(() => network.stop())
  const load = await SteadyLoad.start(network, { perSecond: 4, nodes: ['c1-n3'] })
  onTestFinished(() => load.stop())
  const urlOf = (node: string) => `http://${network.node(node).files.apiAddress}`
  const read = async <Answer>(node: string, path: string) =>
    (await (await fetch(`${urlOf(node)}/v1/${path}`)).json()) as Answer
  const hour = (node: string) => read<Availability>(node, 'availability/hour')
  const tally = async (node: string, of: string) => (await hour(node)).members.find(({ cluster }) => cluster === of)
  /** Of the newest block whose votes are all known: the members that are not in its certificate. */
  const outside = async (node: string) => {
    const { blocks } = await read<{ blocks: BlockSummary[] }>(node, 'blocks/summaries?limit=50')
    const counted = blocks.find(({ votes }) => votes.every(({ signed, late }) => signed || late !== undefined))
    return counted?.votes.flatMap(({ cluster, signed, late }) => (signed ? [] : late ? 'late' : `${cluster} missing`))
  }

  for (const node of ['c1-n1', 'c1-n2', 'c1-n3']) {
    await expect.poll(() => outside(node), { message: node }).toEqual(['late'])
    await expect.poll(async () => (await hour(node)).members.filter(({ voted }) => voted >= 20).length).toBe(4)
  }

  /** Of the blocks in an export, how many have a member in this column. */
  const exported = async (column: string, ...more: string[]) => {
    const { output } = await baton('export', 'blocks', '--format', 'jsonl', '--url', urlOf('c1-n3'), ...more)
    return output.split('\n').filter((line) => line !== '' && JSON.parse(line)[column] !== '').length
  }
  expect(await exported('late')).toBeGreaterThan(0)
  expect(await exported('missing', '--genesis', network.files.genesisFile)).toBe(0)

  await network.node('c1-n1').kill()
  await network.master('c1', 2)
  for (const node of ['c1-n3', 'c2-n1']) await expect.poll(() => tally(node, 'c1')).toMatchObject({ switches: 1 })
  await load.more(20)

  await network.node('c4-n1').kill()
  for (const node of ['c1-n2', 'c1-n3']) await expect.poll(() => outside(node)).toEqual(['c4 missing'])
  expect(await exported('missing')).toBeGreaterThan(0)
  await network.node('c3-n1').kill()
  await expect.poll(async () => (await tally('c1-n3', 'c3'))?.outageMs).toBeGreaterThan(3_000)
  const { output } = await baton('status', '--url', urlOf('c1-n3'))
  expect(output).toMatch(/^Votes in the last day, of which \S+ has seen .*, c4 \d\d?[.\d]*% \(out for \d+ s\)\.$/m)

  const browser = await launch()
  onTestFinished(() => browser.close())
  for (const { locale, colorScheme, width, period } of LOOKS) {
    const page = await open(browser, `${urlOf('c1-n3')}/console/#/availability?period=${period}`, {
      locale,
      colorScheme,
      viewport: { width, height: 800 },
    })
    await page.getByRole('img', { name: /^c3: / }).locator('[data-state=outage]').first().waitFor()
    await press(page, locale === 'en-US' ? 'Pause updates' : '暂停刷新')
    if (width < 800) await page.evaluate("for (const one of document.querySelectorAll('details')) one.open = true")
    await expectAccessible(page, `availability-fault-${locale}-${colorScheme}`)
    if (width >= 800) continue
    const strips = card(page, 'Votes, switches and outages')
    await shows(strips, /Chain as text.* stalled .*stalled for \d.* unknown .*c1 as text.*1 switch/)
    await shows(card(page, 'Latency of clients'), /Latency of clients as text.* [\d.]+ m?s/)
    await go(page, 'ledger')
    await shows(card(page, 'Last blocks'), /Missing in the last block that is counted: c4\..*c4-n1 missing/)
  }

  // A stop keeps the record, and a damaged file costs only the record.
  const before = (await tally('c1-n3', 'c4'))!
  network.signal('c1-n3', 'SIGTERM')
  await network.ended('c1-n3')
  writeFileSync(join(network.node('c3-n1').files.dataFolder, HISTORY_FILE), 'damaged')
  for (const node of ['c1-n3', 'c3-n1']) network.start(node)
  await load.more(8, 90_000)
  await expect.poll(async () => (await tally('c1-n3', 'c4'))?.missed).toBeGreaterThan(before.missed)
  expect((await tally('c1-n3', 'c4'))!.voted).toBe(before.voted)
  expect(network.events('c3-n1').map(({ event }) => event)).toContain('availability-lost')
}, 300_000)
