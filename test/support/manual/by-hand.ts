/** What the manual leaves to its reader, on a computer that plays all hosts. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeAuthority } from '../connections/x509.ts'

/** Writes `tls.pem` and `tls.key` for the control plane. @returns the variables with which programs trust that certificate */
export async function writeTlsFiles(folder: string): Promise<Readonly<Record<string, string>>> {
  const authority = await makeAuthority('the test')
  const { certificate, key } = await authority.issue('baton.example.org')
  const ca = join(folder, 'ca.pem')
  writeFileSync(ca, authority.ca)
  writeFileSync(join(folder, 'tls.pem'), certificate)
  writeFileSync(join(folder, 'tls.key'), key, { mode: 0o600 })
  return { NODE_EXTRA_CA_CERTS: ca, CURL_CA_BUNDLE: ca }
}

/** The node of this configuration listens on a loopback address of its own. */
export function listenAlone(file: string): void {
  const text = readFileSync(file, 'utf8')
  const [, cluster, node] = /^node = "c(\d)-n(\d)"$/m.exec(text)!
  writeFileSync(file, text.replaceAll('"0.0.0.0:', `"127.0.${cluster}.${node}:`))
}
