/** What can be tested of the page without a browser. */
import { gzipSync } from 'node:zlib'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { UnixMs } from '@baton/shared/base/ids'
import { CHAIN_START, chainEvent } from '@baton/shared/core/mastership/registry/event-chain'
import { expect, test } from 'vitest'
import { consoleFiles } from '../../../node-runtime/src/api/console-files.ts'
import { verifyEd25519 } from '../../../node-runtime/src/operator/console/page/proof/signatures.ts'
import { checkChain } from '../../../node-runtime/src/operator/console/page/state/event-chain.ts'
import { pollAfterMs } from '../../../node-runtime/src/operator/console/page/state/pace.ts'
import { bytesOf, SIGNATURE_VECTORS } from '../../support/samples/ed25519-cases.ts'

test('the first load has at most 50 kB with gzip in each language, 105 kB in English with the proof check, and each page on demand 5 kB', async () => {
  const files = await consoleFiles()
  const bytes = (names: Iterable<string>) => [...names].reduce((sum, name) => sum + gzipSync(files[name]!).length, 0)
  const named = (pattern: RegExp) => Object.keys(files).filter((name) => pattern.test(name))
  /** With all that they import before they run. */
  const loaded = (pattern: RegExp) => {
    const names = new Set(named(pattern))
    for (const name of names) {
      for (const [, other] of files[name]!.matchAll(/(?:from|import)"\.\/(.+?)"/g)) names.add(other!)
    }
    return names
  }
  for (const language of ['en', 'zh']) {
    const first = loaded(new RegExp(`^(index|main|style|icon|${language})[-.]`))
    expect(first.size).toBeGreaterThan(5)
    expect(files['index.html']!.match(/chunk-\w+\.js/g)!.filter((ahead) => !first.has(ahead))).toEqual([])
    expect(bytes(first)).toBeLessThanOrEqual(50_000)
  }
  for (const page of named(/^(availability|cluster|events|members|ledger|transaction|what-if)-/))
    expect(bytes([page])).toBeLessThanOrEqual(5_000)
  expect(bytes(named(/^check-/))).toBeLessThanOrEqual(45_000)
  expect(bytes(loaded(/^(index|main|style|icon|en|check)[-.]/))).toBeLessThanOrEqual(105_000)
  for (const [name, text] of Object.entries(files)) expect(text.includes('crypto.subtle.'), name).toBe(false)
}, 120_000)

test.each(SIGNATURE_VECTORS)(
  '[ID6] the page judges a signature as nodes do: $name',
  ({ key, message, signature, valid }) => {
    expect(verifyEd25519(toBase64Url(bytesOf(key)), bytesOf(message), bytesOf(signature))).toBe(valid)
  },
)

test('[RG11] a changed, replaced or missing event breaks the chain, and a filter only leaves gaps', () => {
  const after = (last: Parameters<typeof chainEvent>[1], why: string) => chainEvent(sha256, last, 1 as UnixMs, { why })
  const a = after({ seq: 0, hash: CHAIN_START }, 'a')
  const b = after(a, 'b')
  const c = after(b, 'c')
  expect(checkChain([c, b, a], false)).toEqual({ state: 'whole' })
  expect(checkChain([c, b], false)).toEqual({ state: 'part' })
  expect(checkChain([c, a], true)).toEqual({ state: 'single' })
  expect(checkChain([c, a], false)).toEqual({ state: 'broken', seq: 3 })
  expect(checkChain([c, after(a, 'other'), a], true)).toEqual({ state: 'broken', seq: 3 })
  expect(checkChain([c, { ...b, event: { why: 0.5 } }, a], true)).toEqual({ state: 'broken', seq: 2 })
})

test('a page that nobody touches for a month asks fewer than 88,000 times, and failures slow it down', () => {
  let polls = 0
  for (let quietMs = 0; quietMs < 730 * 3_600_000; quietMs += pollAfterMs(quietMs, 0)) polls += 1
  expect(polls).toBeLessThan(88_000)
  expect([0, 1, 5_000].map((failures) => pollAfterMs(0, failures))).toEqual([2_000, 3_000, 30_000])
})
