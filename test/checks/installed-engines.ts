import { spawnSync } from 'node:child_process'
import { cometbftProgram, INSTALL_COMETBFT } from '../../node-runtime/src/local-network/cometbft/program.ts'

interface Missing {
  readonly engine: 'cometbft' | 'cometbft 1.0' | 'etcd'
  /** The test files that need it, and do nothing without. */
  readonly test: string | null
  readonly install: string
}

export function missingEngines(): readonly Missing[] {
  const missing: Missing[] = []
  if (cometbftProgram() === null) {
    missing.push({
      engine: 'cometbft',
      test: 'test/e2e/long/*cometbft*.test.ts',
      install: `CometBFT is not installed: ${INSTALL_COMETBFT}`,
    })
  }
  if (process.env.COMETBFT_1 === undefined) {
    const install =
      'COMETBFT_1 names no program: GOBIN=$PWD go install github.com/cometbft/cometbft/cmd/cometbft@v1.0.1'
    missing.push({ engine: 'cometbft 1.0', test: null, install })
  }
  if (spawnSync('etcd', ['--version']).error !== undefined || spawnSync('etcdctl', ['version']).error !== undefined) {
    const install = 'etcd is not installed: apt-get install --no-install-recommends etcd-server etcd-client'
    missing.push({ engine: 'etcd', test: 'test/e2e/long/exec-engine.test.ts', install })
  }
  return missing
}
