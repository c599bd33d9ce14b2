/** A TCP proxy between a node and its control plane. A test can make it drop everything that the control plane sends after its challenge. */
import { connect, createServer, type Server, type Socket } from 'node:net'

const CHALLENGE = '"t":"challenge"'

export class WayToAuthority {
  /**
   * While true, data from the node and the challenge pass, and everything after the challenge is dropped. Connections
   * that do not ask for a session are closed.
   */
  losesWelcomes = false
  readonly #server: Server
  readonly #open = new Set<Socket>()

  private constructor(authorityPort: number) {
    this.#server = createServer((node) => this.#carry(node, authorityPort))
  }

  static async open(port: number, authorityPort: number): Promise<WayToAuthority> {
    const way = new WayToAuthority(authorityPort)
    await new Promise<void>((resolve, reject) => {
      way.#server.once('error', reject)
      way.#server.listen(port, '127.0.0.1', resolve)
    })
    return way
  }

  async close(): Promise<void> {
    for (const socket of this.#open) socket.destroy()
    await new Promise((resolve) => this.#server.close(resolve))
  }

  #carry(node: Socket, authorityPort: number): void {
    const authority = connect(authorityPort, '127.0.0.1')
    let challenged = false
    node.on('data', (bytes) => {
      if (this.losesWelcomes && !challenged && !bytes.toString('latin1').includes('/session ')) node.destroy()
      else authority.write(bytes)
    })
    authority.on('data', (bytes) => {
      if (this.losesWelcomes && challenged) return
      challenged = bytes.toString('latin1').includes(CHALLENGE)
      node.write(bytes)
    })
    for (const [end, other] of [
      [node, authority],
      [authority, node],
    ] as const) {
      this.#open.add(end)
      end.on('error', () => undefined)
      end.on('close', () => {
        this.#open.delete(end)
        other.destroy()
      })
    }
  }
}
