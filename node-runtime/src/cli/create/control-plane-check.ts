import { checkDeployed, hostFindings } from '../../operator/control-plane/check-deployed.ts'
import { authorityUrlOf } from '../../platform/http/authority-url.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { EXIT_STATUS } from '../../platform/program/exit-status.ts'
import { VERSION } from '../../platform/program/version.ts'
import { formatTable } from '../../platform/text/table.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'

/** Prints all findings. Ends with the status of the control plane when one is wrong. @throws BatonError GENESIS_INVALID, BAD_REQUEST */
export async function check(url: string, options: Options['controlPlane']['check']): Promise<void> {
  const deployed = await checkDeployed(authorityUrlOf(url), loadGenesis(options.genesis), VERSION)
  const findings = [...deployed, ...hostFindings(deployed)]
  if (options.json) for (const finding of findings) printJson(finding)
  else print(formatTable(findings.map(({ ok, what, detail }) => [ok ? 'ok' : 'WRONG', what, detail])))
  if (findings.some(({ ok }) => !ok)) process.exitCode = EXIT_STATUS['control-plane']
}
