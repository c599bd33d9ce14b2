/**
 * DR5: what a drill has done so far, one JSON line each, so that another process can return the masters and write the report. One process at a time has
 * the journal. A full or read-only disk must not keep the masters away, so lines wait in memory until they can be written.
 */
import { fdatasyncSync, openSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import { parseJson } from '@baton/shared/base/json-text'
import * as z from 'zod'
import { reasonOf } from '../../platform/files/file-error.ts'
import { type FolderLock, lockFile } from '../../platform/files/folder-lock.ts'
import { inWords } from '../../platform/files/lock-holder.ts'
import { writeNewFolder } from '../../platform/files/write-files.ts'
import { type Plan, type Probe, planSchema, probeSchema, type Step, stepSchema } from './format.ts'

const FILE = 'journal.jsonl'
const LOCK = 'journal.lock'

/** The options of the command that the next process needs. Paths are absolute, and no secret is among them. */
const settingsSchema = z.strictObject({
  directory: z.string(),
  authorityUrl: z.string(),
  url: z.array(z.string()),
  token: z.array(z.string()).optional(),
  /** Missing with a signer command. */
  key: z.string().optional(),
  genesis: z.string(),
  application: z.string().optional(),
})

const beginningSchema = z.strictObject({
  settings: settingsSchema,
  plan: planSchema,
  key: id.publicKey,
  keyProof: z.string(),
  addresses: z.array(z.strictObject({ node: id.nodeId, url: z.string() })),
  /** In the order of `plan.parts`. */
  firsts: z.array(z.strictObject({ probe: probeSchema, proof: z.string(), lastEvent: id.count.nullable() })),
})

const entrySchema = z.union([
  z.strictObject({ step: stepSchema }),
  z.strictObject({ cluster: id.clusterId, probe: probeSchema }),
  z.strictObject({ cluster: id.clusterId, unanswered: probeSchema.pick({ at: true, ms: true }) }),
])

export type Settings = z.infer<typeof settingsSchema>
export type Beginning = z.infer<typeof beginningSchema>
type Entry = z.infer<typeof entrySchema>

export class Journal {
  readonly folder: string
  readonly beginning: Beginning
  readonly plan: Plan
  readonly steps: Step[] = []
  /** Why a line could not be written at once. */
  failure: string | null = null
  onStep: (step: Step) => void = () => undefined
  readonly #probes: Exclude<Entry, { step: Step }>[] = []
  /** In order: a gap among the probes would make the report invalid. */
  readonly #unwritten: Buffer[] = []
  readonly #lock: FolderLock | null
  #file: number | undefined

  /** @throws BatonError CONFIG_INVALID when the folder exists, STORAGE_FAILED */
  static async create(folder: string, beginning: Beginning): Promise<Journal> {
    await writeNewFolder(folder, async (path) => {
      writeFileSync(join(path, FILE), JSON.stringify(beginning))
      // No drill begins in a folder that has no room for the lock.
      lock(path).release()
    })
    return new Journal(folder)
  }

  /** @throws BatonError BAD_REQUEST when the folder has no journal, or its drill still runs */
  constructor(folder: string) {
    this.folder = folder
    this.beginning = beginningIn(folder)
    this.plan = this.beginning.plan
    this.#lock = lockIfWritable(folder)
    for (const line of linesIn(folder).slice(1)) {
      // The line that a killed process was writing is not whole.
      const entry = parseJson(entrySchema, line, 'BAD_REQUEST', FILE)
      if (entry.ok) this.#remember(entry.value)
    }
  }

  note(step: Omit<Step, 'at'>): void {
    const dated = { at: Date.now(), ...step }
    this.add({ step: dated })
    this.onStep(dated)
  }

  /** Probes do not wait for the disk, which would count as an outage. */
  add(entry: Entry): void {
    this.#remember(entry)
    const lines = this.#unwritten
    lines.push(Buffer.from(`\n${JSON.stringify(entry)}`))
    try {
      this.#file ??= openSync(join(this.folder, FILE), 'a')
      for (let line = lines[0]; line !== undefined; line = lines[0]) {
        lines[0] = line.subarray(writeSync(this.#file, line))
        if (lines[0].length === 0) lines.shift()
      }
      if ('step' in entry) fdatasyncSync(this.#file)
    } catch (error) {
      this.failure ??= `${join(this.folder, FILE)} cannot be written: ${reasonOf(error)}`
    }
  }

  /** @param part its place in the plan */
  probesOf(part: number): { readonly probes: Probe[]; readonly unanswered: Pick<Probe, 'at' | 'ms'> | null } {
    const own = this.#probes.filter(({ cluster }) => cluster === this.plan.parts[part]!.cluster)
    const probes = own.flatMap((entry) => ('probe' in entry ? entry.probe : []))
    const [unanswered = null] = own.flatMap((entry) => ('unanswered' in entry ? entry.unanswered : []))
    return { probes: [this.beginning.firsts[part]!.probe, ...probes], unanswered }
  }

  /** Once the report has it all. */
  remove(): void {
    for (const name of [FILE, LOCK]) rmSync(join(this.folder, name), { force: true })
    this.#lock?.release()
  }

  #remember(entry: Entry): void {
    if ('step' in entry) this.steps.push(entry.step)
    else this.#probes.push(entry)
  }
}

/** @throws BatonError BAD_REQUEST when another process has it; errors of SQLite */
function lock(folder: string): FolderLock {
  return lockFile(join(folder, LOCK), (holder) => {
    return new BatonError('BAD_REQUEST', `${inWords(holder).who} still runs the drill of ${folder}`, {
      remedy: 'wait for its report. SIGTERM makes that process return the masters now',
    })
  })
}

/** Null: the lock cannot be written. */
function lockIfWritable(folder: string): FolderLock | null {
  try {
    return lock(folder)
  } catch (error) {
    if (error instanceof BatonError) throw error
    return null
  }
}

function beginningIn(folder: string): Beginning {
  const beginning = parseJson(beginningSchema, linesIn(folder)[0]!, 'BAD_REQUEST', join(folder, FILE))
  if (beginning.ok) return beginning.value
  throw new BatonError(beginning.code, beginning.why, {
    remedy: 'start the stopped nodes, and return each master with `baton switchover`',
  })
}

function linesIn(folder: string): readonly string[] {
  try {
    return readFileSync(join(folder, FILE), 'utf8').split('\n')
  } catch (cause) {
    throw new BatonError('BAD_REQUEST', `${folder} has no drill to finish: ${FILE}: ${reasonOf(cause)}`, {
      remedy: 'name the folder of --out. If it has a report, the drill has ended',
      cause,
    })
  }
}
