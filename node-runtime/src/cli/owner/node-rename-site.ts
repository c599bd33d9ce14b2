import { type NodeCertifyOptions, nodeCertify } from './node-certify.ts'

/** The site of a node is in its certificate, so a new site needs a new certificate. */
export function nodeRenameSite(site: string, options: NodeCertifyOptions): Promise<void> {
  return nodeCertify({ ...options, site })
}
