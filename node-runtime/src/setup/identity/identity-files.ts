/** HO5: key and certificate of a node lie where its configuration says, and later ones in its data folder. */
import { join } from 'node:path'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import { readText } from '../../platform/text/read-text.ts'

export interface IdentityFiles {
  readonly keyFile: string
  readonly certificateFile: string
}

export function filesInData(dataFolder: string): IdentityFiles {
  return { keyFile: join(dataFolder, 'node.key.json'), certificateFile: join(dataFolder, 'node.certificate.jws') }
}

/** Of the two certificates, by what they say. No signature is verified. */
export function laterCertificateFile(configured: string, dataFolder: string): string {
  const { certificateFile: inData } = filesInData(dataFolder)
  const [stored, other] = [peekFile(inData), peekFile(configured)]
  return stored !== null && other !== null && isLater(stored, other) ? inData : configured
}

/** The owner's later signature wins. A renewal keeps the time of that signature, and ends later. */
export function isLater(one: NodeCertificate, other: NodeCertificate): boolean {
  return one.issuedAt === other.issuedAt ? one.expiresAt > other.expiresAt : one.issuedAt > other.issuedAt
}

/** Null when the file is missing or has no certificate. */
export function peekFile(file: string): NodeCertificate | null {
  try {
    const read = peekCertificate(readText(file).trim())
    return read.ok ? read.value : null
  } catch {
    return null
  }
}
