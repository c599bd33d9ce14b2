import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { printedUntil, startDemo, writeFewLines } from '../e2e/demo-process.ts'
import { card, launch, open, press, screenshot, shows } from './browser.ts'

test('the demo prints the address of its console, and is steered from there', async () => {
  const browser = await launch()
  const folder = mkdtempSync(join(tmpdir(), 'baton-console-'))
  // An endless load would take the cores from the browser.
  writeFewLines(join(folder, 'few.jsonl'))
  const demo = startDemo('--input', join(folder, 'few.jsonl'))
  const ended = once(demo, 'exit')
  onTestFinished(async () => {
    demo.kill('SIGTERM')
    await Promise.all([browser.close(), ended])
    rmSync(folder, { recursive: true })
  })
  const url = (await printedUntil(demo, /^console http/)).at(-1)!.split(' ')[1]!
  demo.stdout!.resume()
  const page = await open(browser, url)
  const [steering, grid] = [card(page, 'Steer the demo'), card(page, 'Clusters and sites')]
  const steer = async (cluster: string, fault: string) => {
    await steering.getByRole('combobox').selectOption(cluster)
    // On a busy machine, a cluster may be without a master for a moment.
    const attempt = async () => {
      const [answer] = await Promise.all([
        page.waitForResponse(/v1\/demo$/, { timeout: 180_000 }),
        press(steering, fault),
      ])
      // Chromium may not keep a body that the page reads as a stream. An error here would repeat a fault that has worked.
      return answer.status()
    }
    await expect.poll(attempt, { timeout: 180_000 }).toBe(200)
  }
  await steer('c3', 'Kill its master')
  await shows(grid, /c3-n\d down/)
  await steer('c2', 'Freeze its master')
  await shows(grid, /c2-n\d down/)
  await screenshot(page, 'demo')
  await steer('c1', 'Stop the control plane')
  await shows(page.locator('.figures'), 'out of reach')
  await steer('c1', 'Repair everything')
  await shows(steering, 'Done.')
  await shows(page.locator('.figures'), /grows.*in reach.*failover: 4/)
  await steer('c1', 'Stop the control plane')
  await steer('c1', 'Kill its master’s site')
  await shows(page.locator('main'), /Site . is down.*The chain has stalled\..*Bring the control plane back/)
  await screenshot(page, 'demo-broken')
}, 480_000)
