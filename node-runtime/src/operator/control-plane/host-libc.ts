/** CP6: whether workerd can run on this host. On Linux it is linked against glibc. */

/** The newest version that the workerd of the lockfile names in its symbols. */
export const GLIBC_MIN = '2.27'

/** Null when workerd can run. @param glibc the version of this host; null on Linux with another C library, such as musl */
export function whyNoWorkerd(platform: string = process.platform, glibc: string | null = ownGlibc()): string | null {
  if (platform !== 'linux') return null
  if (glibc !== null && glibc.localeCompare(GLIBC_MIN, 'en', { numeric: true }) >= 0) return null
  const has = glibc === null ? 'another C library, such as the musl of Alpine' : `glibc ${glibc}`
  return `workerd, which runs a control plane, needs glibc ${GLIBC_MIN} or later, and this host has ${has}`
}

function ownGlibc(): string | null {
  const report = process.report as typeof process.report & { excludeNetwork: boolean }
  // Otherwise the report looks up the names of all connected hosts.
  report.excludeNetwork = true
  const { header } = report.getReport() as { readonly header: { readonly glibcVersionRuntime?: string } }
  return header.glibcVersionRuntime ?? null
}
