import { expect, test } from 'vitest'
import { sourceFiles } from './source-files.ts'

const SENDS = /\bawait fetch\((?=`|url)|new WebSocket\(|\bhttps?\.(request|get)\b|\bclient\.get\(url|from 'undici'/
/** A browser sets the header itself. */
const PAGE = 'node-runtime/src/operator/console/page/'

test('[CP7] every file that sends a request says who sends it', () => {
  const sources = ['node-runtime/src', 'worker/src'].flatMap((folder) => sourceFiles(folder, /\.ts$/))
  const senders = sources.filter(({ path, text }) => SENDS.test(text) && !path.startsWith(PAGE))
  expect(senders.length).toBeGreaterThanOrEqual(10)
  expect(senders.map(({ path }) => path)).toContain('node-runtime/src/platform/http/get-text.ts')
  expect(senders.filter(({ text }) => !text.includes('USER_AGENT')).map(({ path }) => path)).toEqual([])
})
