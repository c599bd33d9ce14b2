/**
 * Preloaded into nodes, it stops a master after a signature, before the daemon gets it. The file `$SIGNER_TRAP` lists the steps to wait for. `mute` among
 * them first creates the file `muted` in the node's folder, and the next signature is then the last.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { firstFrame, Message } from '../../../node-runtime/src/daemon/engines/cometbft/fields.ts'

const TRAP = process.env.SIGNER_TRAP!
const STEPS: Readonly<Record<number, string>> = { 1: 'prevote', 2: 'precommit', 32: 'proposal' }
/** The daemon's earlier votes leave meanwhile. */
const GOSSIP_MS = 500

function signedStep(bytes: Uint8Array): string | undefined {
  try {
    const message = new Message(firstFrame(bytes, bytes.length)!.message)
    const answer = new Message(message.bytes(message.has(4) ? 4 : 6))
    return answer.has(2) ? undefined : STEPS[new Message(answer.bytes(1)).integer(1)]
  } catch {
    return undefined
  }
}

const { write } = Socket.prototype
Socket.prototype.write = function (this: Socket, ...all: unknown[]) {
  const pass = () => Reflect.apply(write, this, all)
  const step = this.remotePort === undefined && all[0] instanceof Uint8Array && signedStep(all[0])
  if (!step || !existsSync(TRAP)) return pass()
  const [awaited, ...rest] = readFileSync(TRAP, 'utf8').split(' ')
  if (awaited !== step && awaited !== 'mute') return pass()
  if (rest.length === 0) {
    rmSync(TRAP)
    // The test kills it, so that its end is expected.
    return process.kill(process.pid, 'SIGSTOP')
  }
  writeFileSync(TRAP, rest.join(' '))
  if (rest[0] !== 'mute') return pass()
  setTimeout(() => {
    writeFileSync(join(dirname(process.argv.find((word) => word.endsWith('.toml'))!), 'muted'), '')
    pass()
  }, GOSSIP_MS)
  return true
}
