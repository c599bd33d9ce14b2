/** A wire between each two hosts of a network, so that a test can cut single links. A dead node behind a wire refuses no connection, like a dead host. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import type { NetworkFiles, NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { layWire, type Wire } from '../connections/wire.ts'

export const CONTROL_PLANE = 'control plane'

const portOf = (address: string) => Number(address.split(':').at(-1))

export class Wiring {
  readonly #wires = new Map<Wire, readonly string[]>()
  readonly #cut = new Set<Wire>()

  /** Call before the nodes start. */
  async betweenNodes({ nodes }: NetworkFiles): Promise<void> {
    for (const from of nodes) {
      for (const to of nodes) if (to !== from) await this.lay([from.node, to.node], from.configFile, to.peerAddress)
      await this.#hide(from)
    }
  }

  /** MB41: a peer without a link also tries the address that a node has signed, and would get around a cut. So the node signs one that never answers. */
  async #hide({ configFile, peerAddress }: NodeFiles): Promise<void> {
    const wire = await layWire(portOf(peerAddress))
    wire.cut('there', 'back')
    this.#wires.set(wire, [])
    appendFileSync(configFile, `\n[advertise]\npeer = "${wire.address}"\n`)
  }

  /** Call before the nodes start. */
  async toControlPlane({ nodes }: NetworkFiles): Promise<void> {
    for (const { node, configFile } of nodes) {
      const [, address] = /^url = "http:\/\/(.*)"$/m.exec(readFileSync(configFile, 'utf8'))!
      await this.lay([node, CONTROL_PLANE], configFile, address!)
    }
  }

  /** Replaces the address in the file by that of a new wire. */
  async lay(ends: readonly [string, string], file: string, address: string): Promise<void> {
    const wire = await layWire(portOf(address))
    this.#wires.set(wire, ends)
    const text = readFileSync(file, 'utf8')
    if (!text.includes(address)) throw new Error(`${file} does not name ${address}`)
    writeFileSync(file, text.replace(address, wire.address))
  }

  /** Cuts the wires that have all these ends: with one end, the host is cut off. No connection closes. */
  cut(...ends: readonly string[]): void {
    for (const wire of this.#with(ends)) {
      wire.cut('there', 'back')
      this.#cut.add(wire)
    }
  }

  /** Without ends: all wires. */
  mend(...ends: readonly string[]): void {
    for (const wire of this.#with(ends)) {
      if (!this.#cut.delete(wire)) continue
      wire.mend()
      // Connections that have lost bytes would otherwise last until their time limits.
      wire.reset()
    }
  }

  close(): void {
    for (const wire of this.#wires.keys()) wire.close()
  }

  #with(ends: readonly string[]): readonly Wire[] {
    return [...this.#wires].flatMap(([wire, its]) => (ends.every((end) => its.includes(end)) ? [wire] : []))
  }
}
