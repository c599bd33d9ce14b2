/** SH7: what the chain's daemon can reach of its node. This needs a kernel with Landlock. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import {
  confiningCommand,
  needsConfinement,
  testConfinement,
  type ValidatorNode,
} from '../../../node-runtime/src/daemon/engines/cometbft/confinement.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const SECRETS = [
  'n1/data/shares/a.share.json',
  'n1/node.key.json',
  'n1/baton.toml',
  'n1/baton.service',
  'n1/node.certificate.jws',
  'n1/n1.share.json',
  'credentials/passphrase',
]

function host() {
  const root = temporaryFolder()
  const at = (path: string) => join(root, path)
  for (const file of [...SECRETS, 'n1/engine/config/config.toml', 'elsewhere/file', 'tmp/file']) {
    mkdirSync(dirname(at(file)), { recursive: true })
    writeFileSync(at(file), 'text')
  }
  symlinkSync(at('n1/data'), at('link'))
  vi.stubEnv('TMPDIR', at('tmp'))
  onTestFinished(() => void vi.unstubAllEnvs())
  const engine = {
    kind: 'cometbft',
    home: at('n1/engine'),
    keyFile: at('n1/validator.key.json'),
    passphraseFile: at('credentials/passphrase'),
    program: 'sh',
    remote: null,
  } as const
  const node: ValidatorNode = {
    file: at('n1/baton.toml'),
    dataFolder: at('n1/data'),
    keyFile: at('n1/node.key.json'),
    genesisFile: at('n1/genesis.json'),
    certificateFile: at('n1/node.certificate.jws'),
    applicationFile: null,
    api: { files: {} },
    engine,
  }
  const works = (script: string) => {
    const [program, ...args] = confiningCommand(node)
    return spawnSync(program, [...args, 'sh', '-c', script], { cwd: root }).status === 0
  }
  return { node, at, works }
}

test('[SH7] a confined daemon has its own folder and the rest of the host', async () => {
  const { node, works } = host()
  expect(await testConfinement(node)).toBeNull()
  const script =
    'cat elsewhere/file /etc/passwd && mkdir n1/engine/data && mv n1/engine/config/config.toml n1/engine/data && echo >tmp/new && cat tmp/new'
  expect(works(script)).toBe(true)
})

test("[SH7] it can neither read nor replace a secret of the node, nor reach the node's memory", () => {
  const { works } = host()
  const attempts = [
    ...SECRETS.map((file) => `cat ${file}`),
    'cat link/shares/a.share.json',
    'ln n1/data/shares/a.share.json n1/engine/copy',
    'mv n1/data n1/other',
    'rm n1/data/shares/a.share.json',
    'echo >>n1/baton.toml',
    'echo >n1/validator.key.json',
    `: </proc/${process.pid}/mem`,
    `cat /proc/${process.pid}/root$PWD/n1/node.key.json`,
  ]
  expect(works(`${attempts.map((attempt) => `(${attempt}) && exit 1`).join('; ')}; exit 0`)).toBe(true)
})

test('[SH7] only a node with a share is confined, and a layout that cannot be is named', async () => {
  const { node, at } = host()
  expect([node, { ...node, dataFolder: at('empty') }].map(needsConfinement)).toEqual([true, false])
  expect(await testConfinement({ ...node, engine: { ...node.engine, home: at('n1') } })).toMatch(
    /can read the share.*own folder.*apart/,
  )
})

test('[SH7] the variables after `env` reach the confined daemon on a host without that program', () => {
  const [program, ...args] = confiningCommand(host().node)
  expect(String(spawnSync(program, [...args, '/no/env', 'NAME=a=b', 'sh', '-c', 'echo $NAME']).stdout)).toBe('a=b\n')
})
