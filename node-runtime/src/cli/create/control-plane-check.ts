import { randomBytes } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import { TIMING_PRESETS, type TimingPreset } from '@baton/shared/formats/genesis/genesis'
import { checkDeployed, hostFindings } from '../../operator/control-plane/check-deployed.ts'
import type { Finding } from '../../operator/control-plane/finding.ts'
import { authorityUrlOf } from '../../platform/http/authority-url.ts'
import { print, printAside, printJson } from '../../platform/program/command-io.ts'
import { confirm } from '../../platform/program/confirm.ts'
import { EXIT_STATUS } from '../../platform/program/exit-status.ts'
import { VERSION } from '../../platform/program/version.ts'
import { formatTable } from '../../platform/text/table.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'
import { oneOf } from './genesis-options.ts'

type CheckOptions = Options['controlPlane']['check']

/** Prints all findings. Ends with the status of the control plane when one is wrong. @throws BatonError GENESIS_INVALID, BAD_REQUEST */
export async function check(url: string | undefined, options: CheckOptions): Promise<void> {
  const findings = url === undefined ? await trial(options) : await deployed(url, options)
  if (options.json) for (const finding of findings) printJson(finding)
  else print(formatTable(findings.map(({ ok, what, detail }) => [ok ? 'ok' : 'WRONG', what, detail])))
  if (findings.some(({ ok }) => !ok)) process.exitCode = EXIT_STATUS['control-plane']
}

async function deployed(url: string, options: CheckOptions): Promise<readonly Finding[]> {
  const findings = await checkDeployed(authorityUrlOf(url), loadGenesis(options.genesis), VERSION)
  return [...findings, ...hostFindings(findings)]
}

async function trial({ location, jurisdiction, yes, ...options }: CheckOptions): Promise<readonly Finding[]> {
  if (location === undefined)
    throw new BatonError('BAD_REQUEST', '--trial needs --location: give the one that your network is to have')
  const preset = oneOf('--preset', options.preset, Object.keys(TIMING_PRESETS) as TimingPreset[])
  const name = `baton-trial-${randomBytes(6).toString('hex')}`
  printAside(`This makes the Worker ${name} in the Cloudflare account of \`npx wrangler\`, and deletes it at the end.`)
  await confirm('deploy', yes, 'repeat the command with --yes')
  const { tryDeployment } = await import('../../trial/deployment/try-deployment.ts')
  return tryDeployment({ name, preset, location, jurisdiction })
}
