/** Runs Maven and the JVM for the tests of the Java library. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'

export const ROOT = join(import.meta.dirname, '../../..')
export const LIBRARY = join(ROOT, 'node-runtime/java')
/** For processes that run for seconds, beside a network on two cores. */
export const QUICK_JVM = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']
export const MAVEN_MS = 600_000

/** Resolves with the output. @throws Error with the output, unless the status is 0 */
export function run(cwd: string, program: string, ...words: readonly string[]): Promise<string> {
  const env = { ...process.env, MAVEN_OPTS: QUICK_JVM.join(' '), LC_ALL: 'C.UTF-8' }
  return new Promise((resolve, reject) =>
    execFile(program, words, { cwd, env, timeout: MAVEN_MS, maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) =>
      error === null
        ? resolve(stdout)
        : reject(new Error(`${program} ${words.join(' ')}\n${stdout.slice(-6_000)}${stderr.slice(-2_000)}`)),
    ),
  )
}

export function maven(cwd: string, ...words: readonly string[]): Promise<string> {
  return run(cwd, 'mvn', '--batch-mode', '--no-transfer-progress', ...words)
}
