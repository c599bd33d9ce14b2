import { expect, test } from 'vitest'
import { addressesFrom } from '../../../node-runtime/src/operator/network/addresses.ts'
import { hostOption } from '../../../node-runtime/src/operator/network/host-option.ts'

const PLACES = ['{node}', '{site}']

test.each([
  ['n1.example.org', 'n1.example.org'],
  [' 10.0.0.1 ', '10.0.0.1'],
  ['[::1]', '::1'],
  ['2001:db8::1', '2001:db8::1'],
  ['{node}.{site}.example.org', '{node}.{site}.example.org'],
  ['bücher_1.example', 'bücher_1.example'],
])('[CLI4] --host %j is understood', (typed, host) => {
  expect(hostOption(typed, PLACES)).toBe(host)
})

test.each([
  ['127.0.0.1:7100', 'has a port: give that as --base-port'],
  ['[::1]:7100', 'has a port: give that as --base-port'],
  ['https://{node}.example.org', 'is a URL: leave out everything but the name'],
  ['fe80::1%lo', 'has a zone (%), which only this host knows'],
  ['0.0.0.0', 'listens on every interface, and no other host can connect to it'],
  ['10.0.0.300', 'is neither a host name nor an IP address'],
  ['{name}.example.org', 'has an unknown place in braces, not {node} or {site}'],
  ['n1 example', 'is neither a host name nor an IP address'],
  ['', 'is neither a host name nor an IP address'],
])('[CLI4] --host %j is refused with its cause, before anything is written', (typed, why) => {
  const clusters = [{ cluster: 'c1', nodes: [{ node: 'c1-n1', site: 'x' }] }] as never
  expect(() => addressesFrom(typed, 7100, clusters)).toThrow(`--host "${typed}" ${why}`)
})
