import type { ClusterId, Ms } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import type { CometbftConfig } from '../../../node-runtime/src/daemon/engines/cometbft/kind.ts'
import { engineSettingsAnswer, engineSteps } from '../../../node-runtime/src/daemon/engines/engine-settings.ts'
import type { ExecConfig } from '../../../node-runtime/src/daemon/engines/exec/kind.ts'

const COMETBFT: CometbftConfig = {
  kind: 'cometbft',
  home: '/srv/gaia',
  keyFile: '/etc/key.json',
  passphraseFile: null,
  program: 'gaiad',
  remote: null,
}

function answerOf(engine: CometbftConfig | ExecConfig | null, cluster = 'c1') {
  const answer = engineSettingsAnswer({ file: '/baton/n1/baton.toml', cluster: 'c1' as ClusterId, engine })
  return JSON.parse(answer('/engine-settings', { cluster }) ?? 'null')
}

test('[SG7] only a node of the same cluster is told the settings of the engine', () => {
  expect(answerOf(COMETBFT, 'c2')).toBeNull()
  expect(answerOf(null)).toEqual({})
})

test('[SG7] a new node gets a folder and a key file of its own, also in the arguments of Cosmovisor', () => {
  const args = ['DAEMON_HOME=/srv/gaia', 'LOG=/baton/n1/log', '/baton/n10/cosmovisor']
  const { engine } = answerOf({ ...COMETBFT, program: 'env', args, passphraseFile: '/baton/n1/phrase' })
  expect(engine).toEqual({
    kind: 'cometbft',
    home: 'engine',
    key: 'validator.key.json',
    passphrase: './phrase',
    program: [
      'env',
      'DAEMON_HOME={folder of the node}/engine',
      'LOG={folder of the node}/log',
      '/baton/n10/cosmovisor',
    ],
  })
  expect(engineSteps(engine).join('\n')).toMatch(/Install.*\nMake engine\/.*\n.*to \.\/phrase.*\nDo not copy the key/)
})

test('[SG7] a new signer is not sent to the CometBFT process of another node', () => {
  const remote = {
    signer: { host: 'comet.example.org', port: 26_659 },
    rpc: 'http://comet.example.org:26657',
    chain: 'hub',
  }
  const { engine } = answerOf({ ...COMETBFT, remote })
  expect(engine).toMatchObject({ signer: '127.0.0.1:26659', rpc: 'http://127.0.0.1:26657', chain: 'hub' })
  expect(engineSteps(engine)[0]).toContain('priv_validator_laddr = "tcp://127.0.0.1:26659"')
})

test('[SG7] the commands of an exec engine are looked for in the folder of the new node', () => {
  const run = (what: string) => ['/baton/n1/chain.sh', what]
  const commands = { fence: run('fence'), promote: run('promote'), demote: run('demote'), probe: ['true'] }
  const { engine } = answerOf({ kind: 'exec', ...commands, commandMs: 900 as Ms })
  expect(engine).toMatchObject({ fence: ['./chain.sh', 'fence'], probe: ['true'], commandMs: 900 })
  expect(engineSteps(engine)[0]).toMatch(/^Install \.\/chain\.sh, true,/)
})
