import { expect, test } from 'vitest'
import { isLoopback } from '../../../node-runtime/src/platform/sockets/address.ts'

test.each(['127.0.0.1', '127.8.9.10', '::1', '[::1]', 'localhost', 'LOCALHOST', 'c1.localhost'])(
  '%s is an address that no other host can reach',
  (host) => {
    expect(isLoopback(host)).toBe(true)
  },
)

test.each(['0.0.0.0', '::', '10.0.0.1', '127.example.org', 'localhost.example.org', 'notlocalhost', ''])(
  '%s is none',
  (host) => {
    expect(isLoopback(host)).toBe(false)
  },
)
