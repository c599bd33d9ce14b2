/** PKG6: what a node needs runs on RHEL 8 and Debian 10. */
import { ReleaseError } from './run.ts'

/** The newest versions of symbols that the C and C++ libraries of RHEL 8 have. */
export const NEWEST = { GLIBC: '2.28', GLIBCXX: '3.4.25', CXXABI: '1.3.11' } as const

/** Reads all strings of the file, so that it can refuse too much, but never too little. @throws ReleaseError */
export function checkLibc(name: string, program: Buffer): void {
  const tooNew = new Set<string>()
  for (const [library, newest] of Object.entries(NEWEST)) {
    const prefix = `${library}_`
    for (let at = program.indexOf(prefix); at !== -1; at = program.indexOf(prefix, at + 1)) {
      const rest = program.toString('latin1', at + prefix.length, at + 40)
      // Such as GLIBC_ABI_DT_RELR, which came with 2.36.
      const version = /^(\d+(\.\d+)+|ABI_\w+)(?=\0)/.exec(rest)?.[0]
      if (version !== undefined && version.localeCompare(newest, 'en', { numeric: true }) > 0)
        tooNew.add(prefix + version)
    }
  }
  if (tooNew.size > 0)
    throw new ReleaseError(`${name} asks for ${[...tooNew].join(', ')}, so it would not run with glibc ${NEWEST.GLIBC}`)
}
