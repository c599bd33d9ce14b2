import { describe, expect, test } from 'vitest'
import { isLastingWarning } from '../../../node-runtime/src/cli/create/network-ready.ts'

const isIgnored = (alert: string) => isLastingWarning({ alert })

describe('baton network run', () => {
  test('a warning that waiting does not end does not delay "ready"', () => {
    expect(isIgnored('disk-fills')).toBe(true)
  })

  test.each(['disk-full', 'program-old', 'history-differs', 'signed-twice', 'of-a-newer-program'])(
    'a network with %s is not ready',
    (alert) => {
      expect(isIgnored(alert)).toBe(false)
    },
  )
})
