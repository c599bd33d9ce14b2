/** The interactive demo: shows the network, and lets the user cause faults, until the user quits. */

import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '@baton/shared/base/errors'
import type { DemoNetwork } from '../../local-network/network.ts'
import type { Commands } from './commands.ts'
import type { Observer } from './observer.ts'
import { renderLive } from './render.ts'
import { Screen } from './screen.ts'

const REFRESH_MS = 250
const CTRL_C = '\u0003'

/** Resolves when the user quits: `check` for q, `now` for Ctrl-C. */
export async function runLive(
  network: DemoNetwork,
  observer: Observer,
  commands: Commands,
  consoleUrl: string,
): Promise<'check' | 'now'> {
  const screen = new Screen(process.stdin, process.stdout)
  let selected = 0
  let message = 'all nodes are running; press a key to cause a fault'
  let quit: 'check' | 'now' | null = null
  const clusters = network.files.genesis.clusters.map(({ cluster }) => cluster)

  const act = async (key: string): Promise<void> => {
    const cluster = clusters[selected]!
    if (key === 'k') message = await commands.killMaster(cluster)
    else if (key === 'f') message = await commands.freezeMaster(cluster)
    else if (key === 's') message = await commands.killSite(cluster)
    else if (key === 'p') message = await commands.switchOver(cluster)
    else if (key === 'h') {
      message = 'restarting nodes one by one'
      message = await commands.heal()
    } else if (key === 'q') quit = 'check'
    else if (key === CTRL_C) quit = 'now'
    else if (clusters[Number(key) - 1] !== undefined) selected = Number(key) - 1
  }
  screen.open((key) => {
    void act(key).catch((error: unknown) => {
      message = messageOf(error)
    })
  })
  try {
    while (quit === null) {
      screen.draw([`console ${consoleUrl}`, ...renderLive(await observer.look(selected, message), screen.columns)])
      await sleep(REFRESH_MS)
    }
    return quit
  } finally {
    screen.close()
  }
}
