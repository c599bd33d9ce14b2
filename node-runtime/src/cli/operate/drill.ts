/** `baton drill`: rehearses the loss of masters on a live network, and writes a signed report. */

import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import { Access } from '../../operator/drill/access.ts'
import { announce, withdraw } from '../../operator/drill/announce.ts'
import { gatherEvidence } from '../../operator/drill/gather.ts'
import { Journal, type Settings } from '../../operator/drill/journal.ts'
import type { Wish } from '../../operator/drill/plan.ts'
import { type Prepared, prepareDrill } from '../../operator/drill/prepare.ts'
import { reportFiles, reportOf } from '../../operator/drill/report/report.ts'
import type { Report } from '../../operator/drill/report/signed-file.ts'
import { describePlan, describeReport, describeStep } from '../../operator/drill/report/terminal.ts'
import { beginDrill, runDrill, takeOver } from '../../operator/drill/run.ts'
import { callUnderstudy } from '../../operator/drill/understudy.ts'
import { refuseExisting } from '../../platform/files/whole-output.ts'
import { writeNewFiles } from '../../platform/files/write-files.ts'
import { fail, type OutputOptions, print, printAside, printJson } from '../../platform/program/command-io.ts'
import { confirm } from '../../platform/program/confirm.ts'
import { exitSoon } from '../../platform/program/end-process.ts'
import { explainError } from '../../platform/program/explain-error.ts'
import { ListingError } from '../../platform/program/listing-error.ts'
import { shieldOutput } from '../../platform/program/service-output.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { KEY_OPTIONS, type KeyOptions, signingKeyOf } from '../../setup/identity/key-options.ts'
import { loadAnyKey } from '../../setup/identity/load-key.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import { trusted } from '../chain/proving.ts'
import type { SourceOptions } from '../options.ts'
import { sourcesOptionsOf } from '../source-options.ts'
import { SERVICE_STOP_SIGNALS, stopSignal } from '../stop-signal.ts'
import { type DrillOptions, namesKey, settingsOf, wishOf } from './drill-wish.ts'

/** How often the return says what it waits for. */
const TELL_MS = 10_000

/** @throws BatonError DRILL_REFUSED, DRILL_FAILED; BAD_REQUEST, UNAUTHENTICATED, UNREACHABLE, GENESIS_INVALID, STORAGE_FAILED */
export async function drill(clusters: readonly string[], options: DrillOptions): Promise<void> {
  if (options.finish !== undefined) return finish(clusters, options)
  const asked = wishOf(clusters, options)
  const folder = resolve(
    options.out ?? `drill-${new Date().toISOString().slice(0, 19).replace('T', '-').replaceAll(':', '')}`,
  )
  refuseExisting(folder)
  const signer = namesKey(options) ? await signerOf(options) : null
  const { access, given } = await connect(options)
  try {
    const wish = { ...asked, operators: given.tokens.map(({ operator }) => operator) }
    const prepared = await prepareDrill(access, wish)
    showPlan(prepared, options)
    if (options.dryRun === true) return
    const settings = settingsOf(options, { authorityUrl: given.authorityUrl, url: [...given.urls] })
    await run(access, await confirmed(access, wish, prepared, options), { signer: signer!, settings, folder }, options)
  } finally {
    await access.close()
  }
}

function signerOf(options: KeyOptions): Promise<SigningKey> {
  return signingKeyOf(options, KEY_OPTIONS, loadAnyKey)
}

async function connect(options: SourceOptions & Pick<Settings, 'genesis' | 'application'>) {
  const read = await sourcesOptionsOf(options, true)
  const given = { ...read, authorityUrl: read.authorityUrl! }
  return { access: new Access(given, await trusted(options.genesis, options.application)), given }
}

/** @throws BatonError DRILL_REFUSED */
function showPlan(prepared: Prepared, { json, dryRun }: DrillOptions): void {
  const { plan, stallMs, refusals } = prepared
  if (json !== true) print(describePlan(prepared))
  else if (dryRun === true) printJson({ plan, stallMs, refusals })
  refuse(refusals)
  if (json !== true && dryRun === true) print('dry run: the drill could begin now. Nothing was changed.')
}

function refuse(refusals: readonly string[]): void {
  if (refusals.length === 0) return
  throw new ListingError('DRILL_REFUSED', ['the drill cannot begin:', ...refusals.map((one) => `  ${one}`)], {
    details: { refusals },
    remedy:
      'fix these causes; `baton drill --dry-run` checks them again. --despite accepts those of members that take no part in the drill',
  })
}

/** A person may take long to confirm a crash, so the network is checked again. */
async function confirmed(access: Access, wish: Wish, prepared: Prepared, { yes }: DrillOptions): Promise<Prepared> {
  if (prepared.plan.crash === null || yes === true) return prepared
  await confirm(prepared.plan.network, yes)
  const now = await prepareDrill(access, wish)
  refuse(
    isDeepStrictEqual(now.plan, prepared.plan) ? now.refusals : ['The network has changed since the plan was shown.'],
  )
  return now
}

async function run(
  access: Access,
  prepared: Prepared,
  { signer, settings, folder }: { readonly signer: SigningKey; readonly settings: Settings; readonly folder: string },
  options: DrillOptions,
): Promise<void> {
  const { beginning, probers } = await beginDrill(access, prepared, signer)
  refuse(await announce(access, prepared.plan))
  const journal = await Journal.create(folder, { ...beginning, settings }).catch(async (error: unknown) => {
    await withdraw(access, prepared.plan)
    throw error
  })
  const { interrupted, tell } = attend(journal, options)
  const dismiss = await callUnderstudy(folder, finishOptions(options, signer))
  await runDrill(access, journal, { probers, interrupted, tell })
  // A signer command that has failed for a probe, as by Ctrl-C, gets a new chance for the report.
  await conclude(access, journal, async () => ('sign' in signer ? signerOf(options) : signer), options)
  dismiss()
  await exitSoon()
}

/** A signer command may contain a PIN, so the journal does not have it. */
function finishOptions({ json, signerCommand }: DrillOptions, { publicKey }: SigningKey): readonly string[] {
  const signer = signerCommand === undefined ? [] : [`--signer-command=${signerCommand}`, `--public-key=${publicKey}`]
  return json === true ? [...signer, '--json'] : signer
}

async function finish(clusters: readonly string[], options: DrillOptions): Promise<void> {
  if (clusters.length > 0 || options.site !== undefined || options.dryRun === true) {
    throw new BatonError('BAD_REQUEST', '--finish takes the plan from its folder, and has no dry run')
  }
  const journal = new Journal(resolve(options.finish!))
  const { settings } = journal.beginning
  const { url: recordedUrls, token: recordedTokens, ...recorded } = settings
  const [url, token] = [options.url ?? recordedUrls, options.token ?? recordedTokens]
  // Tokens may have expired while the host was lost, and the node that stood for the control plane may be off.
  const { access } = await connect({
    ...recorded,
    authorityUrl: options.authorityUrl ?? settings.authorityUrl,
    ...(token !== undefined && { token }),
    ...(url.length > 0 && { url }),
  })
  await takeOver(access, journal, attend(journal, options).tell)
  // The return must not wait for a passphrase.
  await conclude(access, journal, () => signerOf(namesKey(options) ? options : settings), options)
  await exitSoon()
}

/** From now on the drill shows its steps, and outlives its terminal. */
function attend(journal: Journal, { json }: OutputOptions) {
  shieldOutput()
  const say = (text: string, data: object) => printAside(json === true ? JSON.stringify(data) : text)
  journal.onStep = (step) => say(describeStep(step), step)
  let toldAt = performance.now()
  const tell = (waitsFor: readonly string[]) => {
    if (performance.now() - toldAt < TELL_MS) return
    toldAt = performance.now()
    say(`          ${waitsFor.join(' ')}`, { waitsFor })
  }
  return { interrupted: stopSignal([...SERVICE_STOP_SIGNALS, 'SIGHUP']), tell }
}

/** Never throws: it sets the exit status. */
async function conclude(
  access: Access,
  journal: Journal,
  openSigner: () => Promise<SigningKey>,
  { json }: OutputOptions,
): Promise<void> {
  try {
    const report = await writeReport(access, journal, await openSigner())
    const { plan, key, findings } = report
    if (json === true) printJson({ folder: journal.folder, id: plan.id, key, findings })
    else print(`\n${describeReport(report)}\nThe report: ${join(journal.folder, 'report.html')}`)
    if (findings.verdict !== 'passed') fail(notPassed(report), json)
  } catch (error) {
    const remedy = `fix that, then run: baton drill --finish ${shellWord(journal.folder)}`
    const { code, why } = explainError(error)
    fail(new BatonError(code, `the drill has no report: ${messageOf(error)}`, { why, remedy, cause: error }), json)
  }
}

async function writeReport(access: Access, journal: Journal, signer: SigningKey): Promise<Report> {
  if (signer.publicKey !== journal.beginning.key) {
    throw new BatonError(
      'IDENTITY_INVALID',
      `the probes were signed with the key ${journal.beginning.key}, not with ${signer.publicKey}`,
      { why: 'a drill must end with the key with which it began', remedy: 'name that key' },
    )
  }
  const report = await reportOf(await gatherEvidence(access, journal), access.trusted)
  writeNewFiles(journal.folder, await reportFiles(report, signer))
  journal.remove()
  return report
}

function notPassed({ plan, findings: { verdict, isWhole } }: Report): BatonError {
  const what = verdict === 'failed' ? 'has failed' : 'was interrupted'
  if (isWhole) return new BatonError('DRILL_FAILED', `the drill ${what}; the network is whole`)
  const back = plan.parts.map(({ cluster, home }) => `baton switchover ${cluster} --to ${home.node}`)
  return new BatonError('DRILL_FAILED', `the drill ${what}, and THE NETWORK IS NOT WHOLE`, {
    remedy: `fix what \`baton status\` shows, then return the masters: ${back.join('; ')}`,
  })
}
