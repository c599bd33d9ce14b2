/** A token of SoftHSM with a validator's key. */
import { execFileSync } from 'node:child_process'
import { createPrivateKey } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const MODULE = '/usr/lib/softhsm/libsofthsm2.so'
export const PIN = '314159'
const TOKEN = 'validator'
const OBJECT = 'consensus'

/**
 * @param key the text of a `priv_validator_key.json`
 * @returns the value for `SOFTHSM2_CONF`
 */
export function softHsm(folder: string, key: string): string {
  const [settings, tokens, pem] = [join(folder, 'softhsm2.conf'), join(folder, 'tokens'), join(folder, 'key.pem')]
  mkdirSync(tokens, { recursive: true })
  writeFileSync(settings, `directories.tokendir = ${tokens}\nlog.level = ERROR\n`)
  const pair = Buffer.from(JSON.parse(key).priv_key.value, 'base64')
  const jwk = { kty: 'OKP', crv: 'Ed25519', d: pair.toString('base64url', 0, 32), x: pair.toString('base64url', 32) }
  writeFileSync(pem, createPrivateKey({ key: jwk, format: 'jwk' }).export({ format: 'pem', type: 'pkcs8' }))
  const run = (...words: string[]) =>
    execFileSync('softhsm2-util', [...words, '--pin', PIN], { env: { ...process.env, SOFTHSM2_CONF: settings } })
  run('--init-token', '--free', '--label', TOKEN, '--so-pin', '27182818')
  run('--import', pem, '--token', TOKEN, '--label', OBJECT, '--id', '01')
  rmSync(pem)
  return settings
}

export function keyUri(pinFile: string): string {
  return `pkcs11:token=${TOKEN};object=${OBJECT}?module-path=${MODULE}&pin-source=${pinFile}`
}
