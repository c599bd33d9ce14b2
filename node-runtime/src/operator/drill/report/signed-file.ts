/**
 * DR6: a report as a file. The signature stands at a fixed place near the beginning, and covers all other bytes. So no byte can change, also none of the
 * text that only people read. The page has the JSON in it.
 */
import { fromBase64Url, fromUtf8, toBase64Url, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { verifyEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import * as z from 'zod'
import { jsonIn } from '../../../platform/text/json-in.ts'
import { type SigningKey, signWith } from '../../../setup/identity/signing-key.ts'
import { type Evidence, evidenceSchema, FORMAT } from '../format.ts'
import type { Findings } from './findings.ts'
import { invalid } from './proven.ts'

export interface Report extends Evidence {
  readonly findings: Findings
}

/** Every report begins so, also one of a later format. */
export const REPORT_START = /^(\{\n {2}"format": "|<!doctype html>\n<!-- )baton-drill\//

const JSON_HEAD = `{\n  "format": "${FORMAT}",\n  "signature": "`
const PAGE_HEAD = `<!doctype html>\n<!-- ${FORMAT} `
const SIGNATURE_CHARACTERS = 86
const [DATA_START, DATA_END] = ['<script type="application/json" id="report">', '</script>\n']

const reportSchema = evidenceSchema.extend({ findings: z.unknown() }).strip()

export function signedJson({ findings, ...evidence }: Report, signer: SigningKey): Promise<string> {
  return signed(JSON_HEAD, `",${JSON.stringify({ findings, ...evidence }, null, 2).slice(1)}\n`, signer)
}

/** @param page from its `html` element on, without the end tags of that and of `body` */
export function signedPage(page: string, report: Report, signer: SigningKey): Promise<string> {
  const data = JSON.stringify(report).replaceAll('<', '\\u003c')
  return signed(PAGE_HEAD, ` -->\n${page}\n${DATA_START}${data}${DATA_END}`, signer)
}

/** What `signedPage` was given as `page`; null for a report in JSON. Call it for a file that `openSigned` has accepted. */
export function pageIn(bytes: Uint8Array): string | null {
  const text = fromUtf8(bytes)!
  if (!text.startsWith(PAGE_HEAD)) return null
  const rest = text.slice(PAGE_HEAD.length + SIGNATURE_CHARACTERS, text.lastIndexOf(DATA_START))
  // With another beginning or end, it is no page that a version has made.
  return rest.startsWith(' -->\n') && rest.endsWith('\n') ? rest.slice(' -->\n'.length, -1) : ''
}

async function signed(head: string, rest: string, signer: SigningKey): Promise<string> {
  const whole = rest.toWellFormed()
  return `${head}${toBase64Url(await signWith(signer, messageOf(head, toUtf8(whole))))}${whole}`
}

/** The content, if the key that it names has signed the file. Its proofs and findings are not checked yet. @throws BatonError PROOF_INVALID */
export async function openSigned(bytes: Uint8Array): Promise<z.infer<typeof reportSchema>> {
  const text = fromUtf8(bytes) ?? ''
  const head = [JSON_HEAD, PAGE_HEAD].find((one) => text.startsWith(one))
  if (head === undefined)
    throw invalid('it was changed after it was signed, or only a newer version of Baton can read it')
  const end = head.length + SIGNATURE_CHARACTERS
  const signature = fromBase64Url(text.slice(head.length, end))
  const data =
    head === JSON_HEAD ? text : text.slice(text.lastIndexOf(DATA_START) + DATA_START.length, -DATA_END.length)
  const { data: report } = reportSchema.safeParse(jsonIn(data))
  if (report && signature && (await verifyEd25519(report.key, messageOf(head, bytes.subarray(end)), signature)))
    return report
  throw invalid('it was changed or damaged after it was signed')
}

/** Begins unlike a transaction or a statement, which the same key may sign. */
function messageOf(head: string, rest: Uint8Array): Uint8Array {
  return toUtf8(`${FORMAT} ${sha256(toUtf8(head))} ${sha256(rest)}`)
}
