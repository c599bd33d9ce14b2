/** DR6: makes the files of a report, and verifies one. */
import { isDeepStrictEqual } from 'node:util'
import type { FileToWrite } from '../../../platform/files/write-files.ts'
import type { SigningKey } from '../../../setup/identity/signing-key.ts'
import type { Trusted } from '../access.ts'
import type { Evidence } from '../format.ts'
import { en } from './en.ts'
import { findingsOf } from './findings.ts'
import { pageOf } from './page.ts'
import { invalid, openProofs } from './proven.ts'
import { openSigned, type Report, signedJson, signedPage } from './signed-file.ts'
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

/** Needs no node. @throws BatonError PROOF_INVALID */
export async function verifyReport(bytes: Uint8Array, trusted: Trusted): Promise<Report> {
  const { findings: stated, ...evidence } = await openSigned(bytes)
  const report = await reportOf(evidence, trusted)
  if (!isDeepStrictEqual(stated, JSON.parse(JSON.stringify(report.findings)))) {
    throw invalid('its findings do not follow from its evidence')
  }
  return report
}
