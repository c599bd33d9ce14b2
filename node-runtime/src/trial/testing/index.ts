/**
 * `@baton/node/testing`: a network for the tests of a program, with real nodes and the real control plane on miniflare.
 *
 * ```ts
 * await using net = await testNetwork({ members: 1 })
 * await net.client.execute(net.account, { kind: 'put', key: 'a', value: '1' })
 * await (await net.master('c1')).kill()
 * ```
 */
export { testNetwork } from './test-network.ts'
export type { TestNetwork, TestNetworkOptions, TestNode } from './types.ts'
