import { expect, test } from 'vitest'
import { Decoder, encodingNamed } from '../../../node-runtime/src/platform/text/decoder.ts'

const TEXT = 'Zürich 中文 👩‍👧 \uFFFD "x"'

/** Decodes in pieces of `length` bytes. */
function decode(bytes: Uint8Array, encoding?: string, length = bytes.length): string {
  const decoder = new Decoder(encoding)
  let text = ''
  for (let at = 0; at < bytes.length; at += length) text += decoder.write(Buffer.from(bytes.subarray(at, at + length)))
  return text + decoder.end()
}

test.each([1, 2, 3, 5, 1_000])(
  '[TXT1] UTF-8, and UTF-16 with a byte order mark, are recognized in pieces of %i bytes',
  (length) => {
    expect(decode(Buffer.from(TEXT), undefined, length)).toBe(TEXT)
    expect(decode(Buffer.from(`\uFEFF${TEXT}`), undefined, length)).toBe(TEXT)
    expect(decode(Buffer.from(`\uFEFF${TEXT}`, 'utf16le'), undefined, length)).toBe(TEXT)
    expect(decode(Buffer.from(`\uFEFF${TEXT}`, 'utf16le').swap16(), undefined, length)).toBe(TEXT)
    expect(decode(Buffer.from([0xd6, 0xd0, 0xce, 0xc4]), 'gbk', length)).toBe('中文')
    expect(decode(Buffer.from([0x80, 0xfc]), 'windows-1252', length)).toBe('€ü')
  },
)

test('[TXT1] bytes that are no text in the encoding never become text', () => {
  expect(decode(Buffer.from('aüb', 'latin1')).isWellFormed()).toBe(false)
  expect(decode(Buffer.from('中').subarray(0, 2)).isWellFormed()).toBe(false)
  expect(decode(Buffer.from('\uFEFF😀', 'utf16le').subarray(0, -1)).isWellFormed()).toBe(false)
  expect(decode(Buffer.from([0xd6, 0xd0, 0xd6]), 'gbk').isWellFormed()).toBe(false)
  expect(decode(Buffer.from([0x81]), 'windows-1252').isWellFormed()).toBe(false)
  expect(decode(Buffer.from([0xff, 0xfe, 0x41, 0, 0x42])).isWellFormed()).toBe(false)
})

test('[TXT1] an encoding has the names that people use for it', () => {
  const names = ['GBK', 'GB2312', 'cp936', 'Latin-1', 'cp1252', 'UTF8', 'ansi']
  expect(names.map(encodingNamed)).toEqual(['gbk', 'gbk', 'gbk', 'windows-1252', 'windows-1252', 'utf-8', null])
})
