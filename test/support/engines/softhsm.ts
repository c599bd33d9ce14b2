/** A token of SoftHSM with a validator's key. */
import { execFileSync } from 'node:child_process'
import { createPrivateKey } from 'node:crypto'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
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

export function keyUri(pinFile: string, module = MODULE): string {
  return `pkcs11:token=${TOKEN};object=${OBJECT}?module-path=${module}&pin-source=${pinFile}`
}

/** Builds `hsm-shim.c` for the token in this folder, and returns the library. */
export function shimIn(folder: string): string {
  const names = Object.entries({ FOLDER: folder, MODULE, PIN }).map(([name, value]) => `-D${name}="${value}"`)
  const library = join(folder, 'shim.so')
  execFileSync('cc', [
    '-std=gnu23',
    '-shared',
    '-fPIC',
    ...names,
    '-o',
    library,
    join(import.meta.dirname, 'hsm-shim.c'),
  ])
  return library
}

/** Moves the key that `CometbftChain.giveTo` has given to the first node into a token with a shim for each node, at `tokens/NODE`. */
export function giveHsm(nodes: readonly { node: string; folder: string }[], tokens: string): void {
  const keyFile = join(nodes[0]!.folder, 'validator.key.json')
  const key = readFileSync(keyFile, 'utf8')
  rmSync(keyFile)
  for (const { node, folder } of nodes) {
    const [token, config] = [join(tokens, node), join(folder, 'baton.toml')]
    softHsm(token, key)
    writeFileSync(join(folder, 'hsm.pin'), PIN, { mode: 0o600 })
    const lines = `key = "${keyUri('hsm.pin', shimIn(token))}"\npublicKey = "${JSON.parse(key).pub_key.value}"`
    writeFileSync(config, readFileSync(config, 'utf8').replace(/^key = .*validator.key.json"$/m, lines))
  }
}
