/** `baton config secure` (ID14): closes the API of an existing node. It keeps every other line of the file, and what is protected already. */

import { chmodSync, chownSync, existsSync, realpathSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { BatonError } from '@baton/shared/base/errors'
import { parse } from 'smol-toml'
import { loadConfig } from '../../daemon/load-config.ts'
import { TOKENS_FILE } from '../../operator/network/config-text.ts'
import { newAuthorityUrlOf } from '../../platform/http/authority-url.ts'
import { printJson, printLines } from '../../platform/program/command-io.ts'
import { readText } from '../../platform/text/read-text.ts'
import { locateKeys } from '../../setup/config/lines.ts'
import { ownNodes } from '../../setup/config/own-node.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import type { Options } from './commands.ts'

type Setting = readonly [table: string, key: string, value: string | boolean]

/** @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID, BAD_REQUEST, STORAGE_FAILED */
export async function configSecure(named: string, { authorityUrl, json }: Options['config']['secure']): Promise<void> {
  const loaded = loadConfig(named)
  if (!loaded.ok) throw loaded.error
  const { node, file, api, keyFile } = loaded.value
  const [before] = ownNodes([file])
  const lacksTokens = (api.files.tokens ?? api.files.clientAuthority) === undefined
  const settings: readonly Setting[] = [
    ...(lacksTokens ? [['api', 'tokens', TOKENS_FILE.path] as const] : []),
    ...(api.files.certificate === undefined || !(api.hidesReasons ?? api.explainsProbes)
      ? [['api', 'tls', true] as const]
      : []),
    ...(authorityUrl === undefined ? [] : [['authority', 'url', newAuthorityUrlOf(authorityUrl)] as const]),
  ]
  const text = settings.reduce((toml, setting) => withSetting(file, toml, setting), readText(file))
  const tokens = join(dirname(file), TOKENS_FILE.path)
  if (lacksTokens && !existsSync(tokens)) writeLike(keyFile, tokens, TOKENS_FILE.content)
  if (settings.length > 0) writeLike(file, realpathSync(file), text)
  const changed = settings.map(([table, key]) => `${table}.${key}`)
  if (json) return printJson({ file, node, changed })
  if (changed.length === 0)
    return printLines(`The API of ${node} has TLS and asks its clients already: nothing was changed.`)
  // Until its restart, the node speaks plain HTTP.
  const running = before?.tlsFile === null ? ` --url http://${before.url}` : ''
  printLines(
    `${changed.join(', ')} set in ${file}. From its next start, ${node} answers only over TLS, and only clients with a token.`,
    'Programs and operators get a context from the owner: baton operator create --role client. Probes of a load balancer need https.',
    `Next: baton can-stop${running} --wait 5m && systemctl restart baton`,
  )
}

/** @throws BatonError CONFIG_INVALID if the file is written in a way that one line cannot change */
function withSetting(file: string, toml: string, [table, key, value]: Setting): string {
  const [lineOf, lines, line] = [locateKeys(toml), toml.split('\n'), `${key} = ${JSON.stringify(value)}`]
  const [old, header] = [lineOf([table, key]), lineOf([table])]
  const end = toml.includes('\r\n') ? '\r' : ''
  if (header === undefined) lines.push(`[${table}]${end}`, `${line}${end}`, '')
  else if (old === undefined || old === header) lines.splice(header, 0, `${line}${end}`)
  else lines[old - 1] = `${line}${end}`
  const plain = (text: string) => JSON.parse(JSON.stringify(parse(text)))
  const before = plain(toml)
  try {
    if (isDeepStrictEqual(plain(lines.join('\n')), { ...before, [table]: { ...before[table], [key]: value } }))
      return lines.join('\n')
  } catch {
    // The table is an inline one.
  }
  throw new BatonError(
    'CONFIG_INVALID',
    `${file} has no line [${table}] below which a key could be set: nothing was changed`,
    {
      remedy: `set ${table}.${line} yourself`,
    },
  )
}

/** With the mode and the owner of `model`, because the command may run as root and the node does not. */
function writeLike(model: string, file: string, content: string): void {
  const { mode, uid, gid } = statSync(model)
  replaceFile(file, content, true)
  if (process.getuid?.() === 0) chownSync(file, uid, gid)
  chmodSync(file, mode & 0o777)
}
