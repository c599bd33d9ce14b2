import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { adopt } from '../../../node-runtime/src/cli/run/cometbft.ts'
import { signedInFile } from '../../../node-runtime/src/engines/cometbft/home.ts'
import { KeyFile } from '../../../node-runtime/src/engines/cometbft/key-file.ts'
import { readOrder } from '../../../node-runtime/src/engines/cometbft/order-file.ts'
import { giveKey } from '../../../node-runtime/src/engines/cometbft/release.ts'
import { folder, GOOD } from '../config/fixture.ts'

const path = folder()
afterAll(() => rmSync(path, { recursive: true }))
const key = new KeyFile({ keyFile: join(path, 'node.key.json'), passphraseFile: null })
const at = (height: number) => ({ height, round: 1, step: 'prevote' }) as const

test('[SG3] a release never lowers what the folder has signed', () => {
  const home = join(path, 'released')
  for (const place of [at(5), at(9), at(7), null]) giveKey(home, key, place)
  expect(signedInFile(home)).toEqual(at(9))
})

test('[SG3] a stopped validator gives its key and its last place to the cluster', async () => {
  const [home, config] = [join(path, 'stopped'), join(path, 'baton.toml')]
  giveKey(home, key, at(12))
  mkdirSync(join(path, 'data'))
  writeFileSync(config, `${GOOD}[engine]\nkind = "cometbft"\nhome = "new"\nkey = "validator.json"\n`)
  await adopt(home, { config, yes: true, json: true })
  expect(readOrder(join(path, 'data'))?.place).toEqual(at(12))
  expect(existsSync(join(path, 'validator.json'))).toBe(true)
  expect(existsSync(join(home, 'config/priv_validator_key.json'))).toBe(false)
})
