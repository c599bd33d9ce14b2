/** Reads every certificate of a PEM file. Node reads only the first one, and OpenSSL skips the rest of a list of authorities after a damaged one. */
import { X509Certificate } from 'node:crypto'

export const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----(?:(?!-----)[\s\S])*-----END \1-----/g
const BEGIN = '-----BEGIN'

/** Text between the blocks, and blocks of other kinds, are allowed. Returns a string that says what is wrong. */
export function certificatesIn(text: string): readonly X509Certificate[] | string {
  const certificates: X509Certificate[] = []
  for (const [block, label] of text.matchAll(PEM_BLOCK)) {
    if (!label!.endsWith('CERTIFICATE')) continue
    try {
      certificates.push(new X509Certificate(block))
    } catch {
      return `its certificate number ${certificates.length + 1} is damaged`
    }
  }
  if (hasCutBlock(text.replace(PEM_BLOCK, ''))) return 'one of its certificates is cut off'
  return certificates.length === 0 ? 'it is not a certificate in PEM' : certificates
}

/** @param rest the text outside the whole blocks */
function hasCutBlock(rest: string): boolean {
  const lastLine = rest.trimEnd().split('\n').at(-1)!
  return /^-----(BEGIN|END)/m.test(rest) || (lastLine !== '' && BEGIN.startsWith(lastLine))
}

/** Why clients refuse this certificate at this time, or null. */
export function whyOutOfDate({ validFromDate, validToDate }: X509Certificate, now: number): string | null {
  if (now > validToDate.getTime()) return `it expired at ${validToDate.toISOString()}`
  return now < validFromDate.getTime() ? `it is not valid before ${validFromDate.toISOString()}` : null
}
