/** A validator whose key is on no host: with the shards of Horcrux, and in an HSM. The commands are those of the manual. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { SIGN_STEPS, type SignPlace } from '@baton/shared/formats/log/sign-state'
import { describe, expect, onTestFinished, test } from 'vitest'
import { commandLine, processesWhere } from '../../../node-runtime/src/platform/program/process-of.ts'
import { horcruxShards } from '../../support/engines/horcrux.ts'
import {
  addresses,
  adoptAt,
  allReady,
  at,
  baton,
  chain,
  type Host,
  logOf,
  lose,
  masterAmong,
  NAMES,
  OK,
  oldKeyFile,
  SOON,
  start,
  startChain,
  statesOf,
  statusOf,
  stopOldSigner,
  types,
} from '../../support/engines/move.ts'
import { keyUri, PIN, softHsm } from '../../support/engines/softhsm.ts'
import { stopCleanly } from '../../support/engines/stop.ts'
import { VERSIONS } from '../../support/engines/versions.ts'

const LONG = { timeout: 400_000 }
const HOSTS = 'val1.example.org,val2.example.org,val3.example.org'
const stateOf = ({ height, round, step }: SignPlace) => ({
  height: `${height}`,
  round,
  step: SIGN_STEPS.indexOf(step) + 1,
  signbytes: '00',
})
const on = ({ config }: Host, ...words: string[]) => baton('cometbft', ...words, '--config', config)
const without = (hosts: readonly Host[], ...some: Host[]) => hosts.filter((host) => !some.includes(host))

async function adopt(hosts: readonly Host[]): Promise<void> {
  await stopOldSigner()
  await expect.poll(async () => adoptAt(await masterAmong(hosts)), SOON).toMatchObject(OK)
  await chain.allVote('v2')
}

describe.each(VERSIONS.slice(0, 2))('CometBFT $version', ({ program }) => {
  test(
    '[SH6, SH7, SH2, SG12, SG13] from the shards of Horcrux, past a syncing daemon and a lost master, to the way back',
    LONG,
    async () => {
      await startChain(['v2', 'v3', 'v4'], stateOf, program)
      const shards = horcruxShards(readFileSync(oldKeyFile(), 'utf8'), 2, 3)
      // A bad release of the daemon, which copies what it can read.
      const steal =
        'while sleep 1 && kill -0 $$; do cat "$3"/../data/shares/* "$3"/../node.key.json; done >>"$3/stolen" 2>&- &'
      writeFileSync(
        at('gaiad'),
        `#!/bin/sh\n[ "$2" = --home ] && [ "$4" != --help ] && { (set -- "$1" "$2" "$3"; ${steal}) ; }\nexec ${program} "$@"\n`,
        { mode: 0o755 },
      )
      const typed = await addresses()
      const init = await types('shares', 'cometbft init', { [HOSTS]: typed.join(), gaiad: at('gaiad') })
      expect(init).toMatchObject({ ...OK, errors: '' })
      const hosts = NAMES.map((name, index) => start(at('cluster/nodes', name), typed[index]!))
      const [syncing, inStep] = [hosts[2]!, hosts.slice(0, 2)]
      await expect.poll(() => on(syncing, 'stop', '--force'), SOON).toMatchObject(OK)
      // Its next process has never seen the height of the chain.
      await lose(syncing)
      syncing.process.start()
      for (const [index, { config }] of hosts.entries()) {
        writeFileSync(at('CHAIN_shard.json'), shards[(index + 1) % 3]!)
        const added = await types('remote-signers', 'cometbft add-share', {
          'CHAIN_shard.json': at('CHAIN_shard.json'),
          'baton.toml': config,
        })
        expect(added).toMatchObject({ ...OK, output: expect.not.stringContaining('warning') })
      }
      await expect.poll(() => hosts.every((host) => logOf(host).includes('share-taken')), SOON).toBe(true)
      await allReady(...inStep)
      await expect.poll(async () => inStep.includes(await masterAmong(hosts)), SOON).toBe(true)
      expect((await on(await masterAmong(hosts), 'confirm-fenced', '--yes')).errors).toContain('without this cluster')
      await adopt(hosts)

      const first = await masterAmong(hosts)
      const [second] = without(inStep, first) as [Host]
      await lose(second)
      await chain.allVote('v2')
      second.process.start()
      expect(await on(syncing, 'start')).toMatchObject(OK)
      await allReady(...hosts)
      await expect.poll(async () => (await statusOf(second)).electable, SOON).toBe(true)
      const crashed = await masterAmong(hosts)
      await lose(crashed)
      await chain.allVote('v2')
      expect(hosts.map(({ folder }) => readFileSync(join(folder, 'engine/stolen'), 'utf8'))).toEqual(['', '', ''])
      expect(hosts.filter(({ folder }) => existsSync(join(folder, 'validator.key.json')))).toEqual([])

      const last = await masterAmong(without(hosts, crashed))
      for (const host of [...without(hosts, crashed, last), last]) await stopCleanly(host.process)
      for (const { folder } of [crashed, last]) copyFileSync(oldKeyFile(), join(folder, 'validator.key.json'))
      const release = (host: Host, ...more: string[]) => on(host, 'release', '--yes', '--json', ...more)
      expect(`${Object.values(await release(crashed))}`).toContain('may have signed more')
      const [brought, marked] = [
        await release(crashed, ...(await statesOf(without(hosts, crashed)))),
        await release(last),
      ]
      const { signedUpTo } = JSON.parse((await on(last, 'state', '--json')).output)
      expect([brought, marked].map(({ output }) => JSON.parse(output).signedUpTo)).toEqual([signedUpTo, signedUpTo])
      expect(await chain.evidence('v2', await chain.height('v2'))).toEqual([])
    },
  )

  test(
    '[SG14] with an HSM on each host, the validator votes under load after a lost master and a token that hangs',
    LONG,
    async () => {
      await startChain(['v2', 'v3', 'v4'], stateOf, program)
      const typed = await addresses()
      expect(await types('hsm', 'cometbft init', { [HOSTS]: typed.join(), '"$KEY"': keyUri('hsm.pin') })).toMatchObject(
        { ...OK, errors: '' },
      )
      const hosts = NAMES.map((name, index) => {
        writeFileSync(at('cluster/nodes', name, 'hsm.pin'), PIN, { mode: 0o600 })
        const SOFTHSM2_CONF = softHsm(at('hsm', name), readFileSync(oldKeyFile(), 'utf8'))
        return start(at('cluster/nodes', name), typed[index]!, { SOFTHSM2_CONF })
      })
      let sent = 0
      const load = setInterval(
        () => fetch(`${chain.home('v2').rpc}/broadcast_tx_async?tx="k${sent++}=v"`).catch(() => null),
        20,
      )
      onTestFinished(() => clearInterval(load))
      await allReady(...hosts)
      await adopt(hosts)
      const lost = await masterAmong(hosts)
      await lose(lost)
      await chain.allVote('v2')
      lost.process.start()
      await expect.poll(async () => (await statusOf(lost)).electable, SOON).toBe(true)

      // The present process of the library stops, and each later one blocks while it reads its settings.
      const hung = await masterAmong(hosts)
      const settings = at('hsm', NAMES[hosts.indexOf(hung)]!, 'softhsm2.conf')
      const text = readFileSync(settings)
      rmSync(settings)
      execFileSync('mkfifo', [settings])
      const isOwn = ({ pid }: { pid: number }) =>
        commandLine(pid).some((word) => word.includes('hsm-process')) &&
        readFileSync(`/proc/${pid}/environ`, 'utf8').includes(settings)
      process.kill((await processesWhere(isOwn))[0]!.pid, 'SIGSTOP')
      await masterAmong(without(hosts, hung))
      await chain.allVote('v2')
      expect((await statusOf(hung)).engine?.problem).toContain('the HSM token validator does not answer')
      rmSync(settings)
      writeFileSync(settings, text)
      await allReady(hung)
      const height = await chain.height('v2')
      expect(await chain.transactions('v2', 1, height)).toBeGreaterThan(100)
      expect(await chain.evidence('v2', height)).toEqual([])
    },
  )
})
