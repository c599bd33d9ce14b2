/** Checks `[api]`: which settings belong together, and what their files contain. */
import { statSync } from 'node:fs'
import { reasonOf } from '../../platform/files/file-error.ts'
import { readText } from '../../platform/text/read-text.ts'
import { type ApiFileKey, type ApiTexts, readSecrets } from './api-secrets.ts'
import type { PartialConfig } from './partial.ts'
import type { Problem } from './problems.ts'

const FILES: readonly ApiFileKey[] = ['certificate', 'key', 'clientAuthority', 'tokens']
const SECRET: ReadonlySet<ApiFileKey> = new Set(['key', 'tokens'])

/** @param resolvePath makes a path of the file absolute */
export function checkApi({ api = {} }: PartialConfig, resolvePath: (path: string) => string): Problem[] {
  const problems: Problem[] = []
  const tell = (key: ApiFileKey, why: string) => {
    problems.push({ path: ['api', key], message: `api.${key} = "${api[key]}" ${why}` })
  }
  if (api.certificate !== undefined && api.key === undefined) tell('certificate', 'needs api.key, its private key')
  if (api.key !== undefined && api.certificate === undefined) tell('key', 'needs api.certificate')
  if (api.clientAuthority !== undefined && api.certificate === undefined) {
    tell('clientAuthority', 'needs TLS: set api.certificate and api.key')
  }
  const texts: { -readonly [Key in keyof ApiTexts]: ApiTexts[Key] } = {}
  for (const key of FILES) {
    const named = api[key]
    if (named === undefined) continue
    const file = resolvePath(named)
    try {
      texts[key] = readText(file)
      const open = whyTooOpen(key, file)
      if (open !== null) tell(key, open)
    } catch (error) {
      tell(key, `cannot be read: ${reasonOf(error)} (${file})`)
    }
  }
  if (problems.length > 0) return problems
  const read = readSecrets(texts)
  if (!read.ok) tell(read.key, `cannot be used: ${read.why}`)
  return problems
}

/** Null when the mode of the file is right. A group may read it: programs that renew certificates run as other users. */
export function whyTooOpen(key: ApiFileKey, file: string): string | null {
  if (!SECRET.has(key) || process.platform === 'win32') return null
  const mode = statSync(file, { throwIfNoEntry: false })?.mode ?? 0
  return (mode & 0o007) === 0 ? null : `can be read by every user of the host: chmod o= ${file}`
}
