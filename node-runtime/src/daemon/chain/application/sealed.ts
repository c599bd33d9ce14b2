/**
 * LE39: while an agreed module runs, the clock, chance, IO and the host's time zone and language throw. This finds mistakes. It is no sandbox: a module that wants to get past it can.
 * The functions are replaced once for the whole process, and work as before at all other times.
 */
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'

const PARTS = ['FullYear', 'Month', 'Date', 'Hours', 'Minutes', 'Seconds']
const LOCAL_TIME = [
  ...PARTS.flatMap((part) => [`get${part}`, `set${part}`]),
  ...['getDay', 'getYear', 'setYear', 'getTimezoneOffset', 'toString', 'toDateString', 'toTimeString'],
  ...['toLocaleString', 'toLocaleDateString', 'toLocaleTimeString'],
]
/** The texts that mean the same moment on every host: a day, or a time with its zone. */
const ABSOLUTE_DATE = /^\d{4}(-\d\d){0,2}$|^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)$/

/** Not those that Node itself calls now and then, such as `process.nextTick`: the same module would fail on some nodes only. */
const SEALED: readonly (readonly [name: string, owner: () => object, methods: readonly string[]])[] = [
  ['Date.', () => Date, ['now']],
  ['Math.', () => Math, ['random']],
  ['performance.', () => performance, ['now']],
  ['process.hrtime.', () => process.hrtime, ['bigint']],
  ['process.', () => process, ['hrtime', 'uptime', 'cpuUsage', 'memoryUsage', 'exit', 'getBuiltinModule']],
  ['crypto.', () => globalThis.crypto, ['getRandomValues', 'randomUUID']],
  [
    'crypto.',
    () => crypto,
    ['randomBytes', 'randomFillSync', 'randomInt', 'randomUUID', 'generateKeySync', 'generateKeyPairSync'],
  ],
  ['', () => globalThis, ['fetch', 'setTimeout', 'setInterval', 'setImmediate', 'queueMicrotask']],
  ['the local time of ', () => Date.prototype, LOCAL_TIME],
  ['', () => String.prototype, ['localeCompare', 'toLocaleLowerCase', 'toLocaleUpperCase']],
  ['', () => Number.prototype, ['toLocaleString']],
  ['', () => BigInt.prototype, ['toLocaleString']],
  ['Intl.', () => Intl, ['Collator', 'DateTimeFormat', 'NumberFormat']],
]

/** Null: no module runs. */
let running: { used: Error | null } | null = null
let isInstalled = false

/** Call it before a module is loaded, which could otherwise keep the original functions. */
export function installSeal(): void {
  if (isInstalled) return
  isInstalled = true
  for (const [name, owner, methods] of SEALED) {
    for (const method of methods) replace(owner(), method, () => refuse(`${name}${method}()`))
  }
  replace(Date, 'parse', ([text]) => refuseLocal([String(text)]))
  replace(globalThis, 'Date', (given, isNew) =>
    isNew && given.length > 0 ? refuseLocal(given) : refuse('the present Date'),
  )
  syncBuiltinESMExports()
}

/** Throws if `run` has used what is sealed, also if it has caught the error. */
export function sealed<Result>(run: () => Result): Result {
  const [outer, own] = [running, { used: null }]
  running = own
  try {
    const result = run()
    if (own.used !== null) throw own.used
    return result
  } finally {
    running = outer
  }
}

/** @param given the arguments of a date */
function refuseLocal([first, ...more]: readonly unknown[]): void {
  if (more.length > 0 || (typeof first === 'string' && !ABSOLUTE_DATE.test(first))) refuse('a Date without a time zone')
}

function refuse(what: string): void {
  if (running === null) return
  const why = 'nodes would get different results. Use the transaction, the state and context.time'
  running.used ??= new Error(`an application must not use ${what}: ${why}`)
  throw running.used
}

function replace(owner: object, name: string, check: (given: readonly unknown[], isNew: boolean) => void): void {
  const replaced = new Proxy(Reflect.get(owner, name), {
    apply(original, self, given) {
      check(given, false)
      return Reflect.apply(original, self, given)
    },
    construct(original, given, target) {
      check(given, true)
      return Reflect.construct(original, given, target)
    },
  })
  Reflect.set(owner, name, replaced)
}

/** After a timer has stopped a call, which skips `finally`. */
export function leaveSeal(): void {
  running = null
}
