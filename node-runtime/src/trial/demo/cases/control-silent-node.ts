import type { DemoCase } from './case.ts'

export const controlSilentNode: DemoCase = {
  name: 'control-silent-node',
  summary: 'freeze one node before the check: the verdict must be unknown',
  kind: 'control',
  when: 'end',
  async run({ network, tell }) {
    const node = network.nodes.at(-1)!
    node.freeze()
    tell(`froze ${node.files.node}: it will not answer the checker`)
    return null
  },
}
