/**
 * WL6: a guarded engine runs on the master only, and is started again when it ends. It takes part once it has read the log. The steps are those of
 * the kind `exec`, with the program in the place of `promote` and `demote`.
 */

import { chmodSync, rmSync } from 'node:fs'
import { messageOf } from '@baton/shared/base/errors'
import { whyUnreadable } from '@baton/shared/core/node/log/records/writing'
import type { Node } from '../../node.ts'
import type { ChainEngine, EngineContext } from '../chain-engine.ts'
import { Commands, type Ended, type Environment } from '../exec/command.ts'
import { ExecEngine, pause, portsOf } from '../exec/engine.ts'
import type { CommandName } from '../exec/kind.ts'
import { preparedSocketPath } from '../socket-path.ts'
import type { GuardedConfig } from './kind.ts'
import { logServer } from './log-server.ts'
import { Program } from './program.ts'
import { RecordLog } from './record-log.ts'

const WORDS = {
  starting: 'its program has not read the log yet, or has not passed its probe',
  promote: 'the start of the program',
}
const LOST = 'the cluster is recovering, so its log may lack records. Start the missing nodes, or see baton explain'
const FIRST_PROBE_MS = 100
/** SG4: a node whose program has ended so often within this time gives way to another one, until the oldest end is that long ago. */
const ENDS = { most: 3, withinMs: 60_000 }

export function open(config: GuardedConfig, node: Node, context: EngineContext): ChainEngine {
  const { clock, state } = node
  const socket = preparedSocketPath(node.config.dataFolder, 'engine.sock')
  const commands = new Commands(config, node.config.node, node.config.dataFolder)
  const program = new Program(config.run, node)
  const log = new RecordLog(node)
  let wasRead = () => {}
  const server = logServer(log, () => wasRead())
  let ends: readonly { readonly at: number; readonly why: string }[] = []

  async function start(environment: Environment, mastership: AbortSignal): Promise<Ended> {
    if (program.wasStarted) await program.stop()
    const failed = new AbortController()
    const signal = AbortSignal.any([mastership, failed.signal, AbortSignal.timeout(config.commandMs)])
    const read = new Promise<boolean>((resolve) => {
      wasRead = () => resolve(true)
      signal.addEventListener('abort', () => resolve(false))
    })
    if (signal.aborted) return { ok: false, said: 'stopped' }
    const ended = program.start({ ...environment, BATON_LOG: socket })
    void ended.then((why) => failed.abort(why))
    let said = `it has not read the log at BATON_LOG within ${config.commandMs} ms`
    while ((await read) && !signal.aborted) {
      const probed = await commands.run('probe', environment, signal)
      if (signal.aborted) break
      if (probed.ok) {
        void ended.then(restart)
        return { ok: true, said: 'it has read the log' }
      }
      said = `its probe has not passed within ${config.commandMs} ms: ${probed.said}`
      await pause(FIRST_PROBE_MS, signal)
    }
    if (failed.signal.aborted) said = `it has ended (${failed.signal.reason})`
    await program.stop()
    return { ok: false, said }
  }

  function restart(why: string): void {
    // A program that was fenced, or could not append for lack of a standby, has only kept the contract.
    if (log.hasWriter) ends = [...ends, { at: clock.now(), why }].slice(-ENDS.most)
    engine.ended()
  }

  async function run(name: CommandName, environment: Environment, signal: AbortSignal): Promise<Ended> {
    if (name === 'promote') return start(environment, signal)
    if (name === 'demote') return program.stop().then(() => ({ ok: true, said: 'the program does not run' }))
    if (name === 'probe' && ends.length === ENDS.most && clock.now() - ends[0]!.at < ENDS.withinMs)
      return { ok: false, said: `its program has ended ${ENDS.most} times within a minute (${ends.at(-1)!.why})` }
    // The next master would lack the same records, and a master whose `fence` fails stays.
    if (name === 'fence' && whyUnreadable(state()) === 'lost') return { ok: false, said: LOST }
    return commands.run(name, environment, signal)
  }

  const safely: typeof run = (...what) => run(...what).catch((error) => ({ ok: false, said: messageOf(error) }))
  const engine = new ExecEngine({ ...portsOf(node, context), commands: { run: safely }, words: WORDS })
  node.on('output', (output) => log.onOutput(output))
  return {
    start() {
      // The node holds the lock of its folder, so no other process listens there.
      rmSync(socket, { force: true })
      server.on('error', node.fail).listen(socket, () => chmodSync(socket, 0o600))
      engine.start()
    },
    promote: () => engine.promote(),
    demote: () => engine.demote(),
    behind: () => engine.behind(),
    heldBack: () => (whyUnreadable(state()) === 'lost' ? LOST : engine.heldBack()),
    isIdle: () => engine.isIdle(),
    chain: () => null,
    async stop() {
      await engine.stop()
      server.close().closeAllConnections()
      log.close()
    },
  }
}
