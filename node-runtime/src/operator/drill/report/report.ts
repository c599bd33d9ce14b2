/** DR6: makes the files of a report, and verifies one. */
import { isDeepStrictEqual } from 'node:util'
import type { FileToWrite } from '../../../platform/files/write-files.ts'
import { VERSION } from '../../../platform/program/version.ts'
import type { SigningKey } from '../../../setup/identity/signing-key.ts'
import type { Trusted } from '../access.ts'
import type { Evidence } from '../format.ts'
import { contradictionIn } from './contradictions.ts'
import { en, type Texts } from './en.ts'
import { findingsOf } from './findings.ts'
import { pageOf } from './page.ts'
import { invalid, openProofs, type Proven } from './proven.ts'
import { openSigned, pageIn, type Report, signedJson, signedPage } from './signed-file.ts'
import { zh } from './zh.ts'

/** @throws BatonError PROOF_INVALID */
export async function reportOf(evidence: Evidence, trusted: Trusted): Promise<Report> {
  return { ...evidence, findings: findingsOf(evidence, await openProofs(evidence, trusted)) }
}

export async function reportFiles(report: Report, signer: SigningKey): Promise<readonly FileToWrite[]> {
  return [
    { path: en.file, content: await signedPage(pageOf(report, en, zh), report, signer) },
    { path: zh.file, content: await signedPage(pageOf(report, zh, en), report, signer) },
    { path: 'report.json', content: await signedJson(report, signer) },
  ]
}

export interface VerifiedReport {
  readonly report: Report
  readonly proven: Proven
  /** The file is a page of another version, whose text this one cannot compare with the data. */
  readonly hasUncheckedText: boolean
}

/** Needs no node. @param version of the program that makes pages as this one does @throws BatonError PROOF_INVALID */
export async function verifyReport(bytes: Uint8Array, trusted: Trusted, version = VERSION): Promise<VerifiedReport> {
  const { findings: stated, ...evidence } = await openSigned(bytes)
  const proven = await openProofs(evidence, trusted)
  const report = { ...evidence, findings: findingsOf(evidence, proven) }
  if (!isDeepStrictEqual(stated, JSON.parse(JSON.stringify(report.findings)))) {
    throw invalid('its findings do not follow from its evidence')
  }
  const contradiction = contradictionIn(report, proven)
  if (contradiction !== undefined) throw invalid(contradiction)
  const page = pageIn(bytes)
  const isAsDerived = (texts: Texts, other: Texts) => pageOf(report, texts, other).toWellFormed() === page
  const hasUncheckedText = page !== null && !isAsDerived(en, zh) && !isAsDerived(zh, en)
  if (hasUncheckedText && report.plan.version === version) throw invalid('its page shows something else than its data')
  return { report, proven, hasUncheckedText }
}
