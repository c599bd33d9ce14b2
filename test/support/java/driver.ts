/** Calls the Java library in a JVM of its own, through `Driver.java` of its tests. */
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { LIBRARY, maven, QUICK_JVM } from './maven.ts'

// biome-ignore lint/suspicious/noExplicitAny: the JSON of any Java value
type Json = any

export interface JavaOptions {
  readonly genesis: Genesis
  readonly nodes: readonly string[]
  readonly retryForMs?: number
  readonly attemptMs?: number
  readonly token?: string
  readonly proxyPort?: number
  readonly notices?: readonly string[]
  /** The file of the authority, and perhaps those of certificate and key. */
  readonly tls?: readonly string[]
}

interface FromContext extends Partial<Omit<JavaOptions, 'genesis'>> {
  /** Its file. */
  readonly context: string
}

/** A client or a subscription. A call rejects with the `type`, `code` and `message` of the exception. */
export interface JavaObject {
  call(name: string, argument?: unknown): Promise<Json>
  follow(after: string, what?: { readonly topic: string } | { readonly filter: object }): Promise<JavaObject>
}

export type Java = Awaited<ReturnType<typeof startJava>>

/** Compiles only if a source has changed since the last time. */
export async function classPath(): Promise<string> {
  const file = join(LIBRARY, 'target/class-path.txt')
  const changedAt = (path: string) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0
  const sources = readdirSync(join(LIBRARY, 'src'), { recursive: true }).map((path) =>
    join(LIBRARY, 'src', String(path)),
  )
  if ([join(LIBRARY, 'pom.xml'), ...sources].some((path) => changedAt(path) >= changedAt(file))) {
    await maven(
      LIBRARY,
      'test-compile',
      'dependency:build-classpath',
      `-Dmdep.outputFile=${file}`,
      '-Dmdep.regenerateFile',
    )
  }
  return [join(LIBRARY, 'target/classes'), join(LIBRARY, 'target/test-classes'), readFileSync(file, 'utf8')].join(
    delimiter,
  )
}

export function startJava(...options: readonly string[]) {
  return startJavaBy(['java', ...options])
}

/** @param command starts a JVM, perhaps on another host */
export async function startJavaBy([program, ...words]: readonly string[]) {
  const jvm = spawn(program!, [...words, ...QUICK_JVM, '-cp', await classPath(), 'baton.client.Driver'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const waiting = new Map<number, PromiseWithResolvers<Json>>()
  let calls = 0
  createInterface(jvm.stdout).on('line', (line) => {
    const { id, value, error } = JSON.parse(line)
    if (error === undefined) waiting.get(id)!.resolve(value)
    else waiting.get(id)!.reject(Object.assign(new Error(), error))
    waiting.delete(id)
  })
  jvm.once('exit', () => {
    for (const { reject } of waiting.values()) reject(new Error('the JVM has ended'))
  })

  function objectOf(on: number): JavaObject {
    function call(name: string, argument?: unknown): Promise<Json> {
      const id = ++calls
      waiting.set(id, Promise.withResolvers())
      jvm.stdin.write(`${JSON.stringify({ id, name, on, argument })}\n`)
      return waiting.get(id)!.promise
    }
    return { call, follow: async (after, what) => objectOf(await call('follow', { after, ...what })) }
  }

  return {
    call: objectOf(0).call,
    client: async (options: JavaOptions | FromContext) => objectOf(await objectOf(0).call('open', options)),
    stop: () => void jvm.stdin.end(),
  }
}

/** As the driver shows a value. */
export function withoutNulls(value: unknown): Json {
  return JSON.parse(JSON.stringify({ value }, (_, inner) => inner ?? undefined)).value
}
