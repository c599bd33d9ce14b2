/** `node test/console/picture.ts` makes the picture of the README: the console after a master was killed under load. */
import { join } from 'node:path'
import { steadyLoad, withNetwork } from '../bench/bench-network.ts'
import { launch, verdict } from './browser.ts'

const PICTURE = join(import.meta.dirname, '../../docs/start/console.png')

await using browser = await launch()
await withNetwork({ nodesPerCluster: 3, preset: 'wan', injectFsyncMs: 0 }, async (bench) => {
  const { network } = bench
  const { stop } = await steadyLoad(bench, 2)
  const page = await browser.newPage({ locale: 'en-US', timezoneId: 'UTC', viewport: { width: 1_100, height: 760 } })
  page.setDefaultTimeout(120_000)
  const { cluster, master, syncSet } = (await network.clusters())[0]!
  const standby = syncSet.find((node) => node !== master)
  await page.goto(`http://${network.files.nodes.find(({ node }) => node === standby)!.apiAddress}/console/`)
  await verdict(page).waitFor()
  await (await network.master(cluster)).node.kill()
  await page
    .getByText(/took over from/)
    .first()
    .waitFor()
  await page.screenshot({ path: PICTURE })
  await stop()
})
