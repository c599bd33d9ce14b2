/**
 * An operator who knows only what `baton status --json` prints, and the judge of that diagnosis. The operator follows the steps of the first problem, and
 * undoes a fault only when a step names it. The judge compares each claim with the truth.
 */
import { existsSync, rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { DiagnosisSummary, ProblemSummary } from '@baton/shared/formats/diagnosis-summary'
import type { Step } from '@baton/shared/formats/remedy'
import type { Host } from './host.ts'
import { dailyBackup } from './host-operations.ts'
import { get, type Ran, say } from './process.ts'
import type { Service } from './service.ts'
import { Violation } from './violation.ts'
import type { World } from './world.ts'

const WELL_MS_MAX = 300_000
/** For so long after a change, a diagnosis may describe the time before it. */
const STALE_MS = 20_000
/** A followed remedy must have ended its problem by then. Some alerts end only after 30 s without their cause. */
const HELP_MS = 45_000
/** The operator gives a step this long before the next try. */
const PATIENCE_MS = 4_000
/** The operator tries everything else for this long before fencing a silent node, or giving up blocks. */
const LAST_RESORT_MS = 20_000
const PAUSE_MS = { least: 1_000, most: 4_000 }
/** These alerts are true of a busy machine, which no operator of the run can change. */
export const OF_THE_MACHINE = ['slow-node', 'timing-tight']
/** The setting with which a person accepts the gap that an alert names. */
const CHOICES: Readonly<Record<string, string>> = {
  'last-copy': 'history.lastCopy',
  'archive-gap': 'archive.from',
  'history-stuck': 'history.fetch',
}

type Act = Extract<Step, { kind: 'act' }>
type Command = Extract<Step, { kind: 'run' }>
/** `failed`: the step was due, and has not had its effect. `needless`: the operator has found nothing to do. */
type Result = 'done' | 'failed' | 'needless'

/** How far the operator has got with one problem. */
interface Progress {
  readonly firstAt: number
  /** When a step was last due. Null: none has been. */
  triedAt: number | null
  hasRunCommand: boolean
  /** The longest time that its remedy has named. */
  waitMs: number
}

/** Without its arguments and options. */
export function commandName(command: string): string {
  return /^baton( [a-z][a-z-]*(?= |$))+/.exec(command)![0]
}

/** The option with which a refused command says that it would go on. */
export function consentIn(error: string): readonly string[] | null {
  return (
    error
      .match(/--give-up \d+-\d*/g)
      ?.at(-1)
      ?.split(' ') ?? null
  )
}

/** True of two nodes that both must have the log, however well they are. */
export function asksForNode({ code, remedy }: ProblemSummary): boolean {
  return code === 'no-failover' && remedy.steps.some((step) => step.kind === 'act' && step.act === 'decide')
}

/** A node reads its settings, and rolls forward from its archive, only when it starts. */
function needsRestart(step: Step, { code }: ProblemSummary): boolean {
  return step.kind === 'act' && (step.act === 'fix-setting' || (step.act === 'fix-files' && code === 'logs-lost'))
}

export class Operator {
  /** The acts and commands that have had an effect. */
  readonly followed = new Set<string>()
  stepsDone = 0
  readonly #world: World
  readonly #serves: () => Promise<boolean>
  #diagnosis = ''
  /** The nodes that any status has listed. */
  readonly #listed = new Set<string>()
  /** When each command first asked for a consent. */
  readonly #refusedAt = new Map<string, number>()

  /** @param serves whether the clients are served now */
  constructor(world: World, serves: () => Promise<boolean>) {
    this.#world = world
    this.#serves = serves
  }

  /** @throws Violation */
  async makeWell(): Promise<void> {
    const began = performance.now()
    const progress = new Map<string, Progress>()
    for (;;) {
      const buggy = this.#world.services.find(({ hasHadBug }) => hasHadBug)
      if (buggy) throw new Violation('crash', `${buggy.name} has ended with the status of a bug`)
      await this.#switchOffEjected()
      const askedAt = performance.now()
      const { well: isSaidWell, problems = [] } = await this.#ask()
      const [problem] = problems.filter((one) => one.remedy.steps.length > 0 && !this.#isNoConcern(one))
      const well = isSaidWell === true || (problem === undefined && problems.length > 0)
      if (well) await this.#lookAtNewHosts()
      if (well && !(await this.#bringBackEvicted()) && (await this.#isTrulyWell(askedAt))) break
      if (!well && problem !== undefined) {
        // The time of a wait follows the lag of the nodes, and a new time begins no new wait.
        const steps = problem.remedy.steps.map((step) => (step.kind === 'wait' ? step.kind : step))
        const key = JSON.stringify([problem.code, problem.alert, problem.subject, steps])
        if (!progress.has(key)) progress.set(key, { firstAt: askedAt, triedAt: null, hasRunCommand: false, waitMs: 0 })
        await this.#follow(problem, progress.get(key)!, askedAt)
      }
      const passedMs = performance.now() - began
      if (passedMs > WELL_MS_MAX) throw this.#violation('remedy', `the network is not well after ${WELL_MS_MAX} ms`)
      await sleep(Math.min(PAUSE_MS.most, Math.max(PAUSE_MS.least, (askedAt - this.#world.changedAt) / 4)))
    }
    this.#refusedAt.clear()
    this.#world.evicted.clear()
  }

  /** An ejection can take effect after its command has failed. */
  async #switchOffEjected(): Promise<void> {
    const guests = this.#world.hosts.filter(({ cluster }) => !this.#world.founders.includes(cluster))
    if (guests.length === 0) return
    const former: readonly string[] = (await this.#world.statuses()).flatMap(({ members }) => members?.former ?? [])
    for (const guest of guests) if (former.includes(guest.cluster)) await this.#world.remove(guest)
  }

  /** No other node knows a new host that has never reached one. The person who sets it up misses its row, and asks on the host. */
  async #lookAtNewHosts(): Promise<void> {
    for (const host of this.#world.hosts.filter(({ name }) => !this.#listed.has(name)))
      if (!host.hasHadLink) await this.#run({ kind: 'run', command: 'baton status', on: host.name })
  }

  /** For Baton, a silent node that is evicted is out of service, and no problem. So the person who has evicted it brings it back. */
  async #bringBackEvicted(): Promise<boolean> {
    const { evicted, faults, hosts } = this.#world
    const silent = hosts.filter((host) => this.#world.isRetired(host))
    for (const host of silent) {
      say(`  ${host.name} is brought back by the person who has evicted it`)
      for (const fault of faults) if (fault.hosts.includes(host)) this.#world.undo(fault)
      evicted.delete(host)
      await host.restart()
      this.#world.touch()
    }
    return silent.length > 0
  }

  /** An error of a command can name a fault too. */
  readError(text: string): void {
    for (const fault of this.#world.faults) {
      if (fault.act !== 'fix-setting' || fault.since() !== null || !fault.isNamedIn(text)) continue
      say(`  the operator undoes ${fault.name}, which the error names`)
      this.#world.undo(fault)
      this.stepsDone++
    }
  }

  /** The host of a newcomer is set up by the operation that admits it, which waits for the operator. */
  #isNoConcern(problem: ProblemSummary): boolean {
    const { cluster, alert = '' } = problem
    if (this.#world.layout.durability === 'required' && asksForNode(problem)) return true
    return OF_THE_MACHINE.includes(alert) || (cluster !== null && this.#world.hostsOf(cluster).length === 0)
  }

  /** Asks a node that answers. If none does, the operator logs in to a host. */
  async #ask(on?: Host): Promise<Partial<DiagnosisSummary>> {
    const { hosts } = this.#world
    const [first] = await this.#world.statuses()
    const asked = on ? undefined : hosts.find(({ name }) => name === first?.node)
    const { output, text } = await (asked
      ? this.#world.baton(['status', '--json', '--url', asked.api])
      : this.#world.baton(['status', '--json'], { ...(on ?? hosts[0]!).user, uid: 0 }))
    const { network } = JSON.parse(output.split('\n')[0] || '{}')
    const diagnosis: Partial<DiagnosisSummary> = network?.diagnosis ?? { text }
    if (asked) for (const { node } of network?.nodes ?? []) this.#listed.add(node)
    const said = diagnosis.well === true ? 'well' : (diagnosis.text ?? '')
    const shape = (one: string) => one.replace(/\b\d[\d.:]*/g, '')
    if (shape(said) !== shape(this.#diagnosis))
      say(`  status${on ? ` on ${on.name}` : ''}: ${said.replaceAll('\n', ' | ')}`)
    this.#diagnosis = said
    return diagnosis
  }

  /** False while Baton cannot have noticed a fault yet. @throws Violation if it should have */
  async #isTrulyWell(askedAt: number): Promise<boolean> {
    const { services, faults, hosts } = this.#world
    const unwell = [
      ...services
        .filter(({ runs, isFrozen }) => !runs || isFrozen)
        .map(({ name, changedAt }) => ({ name: `${name} does not run`, since: changedAt, noticeMs: STALE_MS })),
      ...[...faults].flatMap(({ name, since, noticeMs }) =>
        since() === null ? [] : { name, since: since()!, noticeMs },
      ),
    ]
    const overdue = unwell.find(({ since, noticeMs }) => askedAt - Math.max(since, this.#world.changedAt) > noticeMs)
    if (overdue) throw this.#violation('false-ok', overdue.name)
    if (unwell.length > 0) return false
    const lacks = (await Promise.all(hosts.map((host) => this.#lacks(host)))).flat()
    if (!(await this.#serves())) lacks.push('a client waits')
    if (lacks.length === 0) return true
    if (askedAt - this.#settledAt() > HELP_MS) throw this.#violation('false-ok', lacks.join('; '))
    return false
  }

  /** DG5: in a network that is well, every node is healthy, and each master with a standby could stop. */
  async #lacks(host: Host): Promise<readonly string[]> {
    const needed = this.#world.layout.durability === 'required' ? 2 : 1
    const isMaster = (await host.status())?.role === 'master' && this.#world.hostsOf(host.cluster).length > needed
    const paths = ['/health', ...(isMaster ? ['/can-stop'] : [])]
    const answers = await Promise.all(paths.map((path) => get(`http://${host.api}${path}`)))
    return answers.flatMap((answer, at) =>
      answer?.status === 200 ? [] : `${paths[at]} of ${host.name} answers ${JSON.stringify(answer)}`,
    )
  }

  async #follow(problem: ProblemSummary, progress: Progress, askedAt: number): Promise<void> {
    const { steps, otherwise } = problem.remedy
    const lastedMs = askedAt - Math.max(progress.firstAt, this.#world.changedAt)
    const [first] = steps
    if (problem.code === 'results-differ') this.#checkRebuilds(problem)
    if (first === undefined) return
    if (first.kind === 'wait') {
      progress.waitMs = Math.max(progress.waitMs, first.withinMs)
      if (lastedMs > progress.waitMs)
        throw this.#violation('false-wait', `${problem.code} lasts for ${lastedMs | 0} ms`)
      return
    }
    this.#checkClaim(problem, askedAt)
    if (lastedMs > HELP_MS) {
      if (progress.triedAt === null) throw this.#violation('cause', `no step for ${problem.code} finds anything to do`)
      throw this.#violation('remedy', `the remedy for ${problem.code} was followed, and has not helped`)
    }
    if (askedAt - (progress.triedAt ?? 0) < PATIENCE_MS) return
    // A command that has succeeded is not typed again.
    const before = this.stepsDone
    const result = progress.hasRunCommand ? 'needless' : await this.#doAll(steps, problem)
    progress.hasRunCommand ||= result === 'done' && steps.some(({ kind }) => kind === 'run')
    const hasHelped = result === 'done' || this.stepsDone > before || (await this.#doOne(otherwise, problem, lastedMs))
    if (hasHelped || result === 'failed') progress.triedAt = performance.now()
  }

  /** "Down" and "hangs" are observations, and must be true. Nor may a control plane be blamed that a node can reach. */
  #checkClaim({ code, nodes, remedy }: ProblemSummary, askedAt: number): void {
    const { controlPlane, hosts, faults, changedAt } = this.#world
    const isSettled = (service: Service) => askedAt - service.changedAt > STALE_MS
    const saysDown = /^[^\n(]* is down/.test(this.#diagnosis)
    const wrong = this.#named(nodes)
      .filter((host) => isSettled(host) && host.copiedStateMsAgo > STALE_MS)
      .find((host) => (code === 'node-hangs' ? !host.isFrozen : saysDown && host.runs && !host.isFrozenAtStart))
    if (wrong) throw this.#violation('cause', `that is not true of ${wrong.name}`)
    const isBlamed = remedy.steps.some((step) => step.kind === 'act' && step.act === 'start-control-plane')
    const isWell = (service: Service) => service.runs && !service.isFrozen && isSettled(service)
    const isFree = (host: Host) => host.readTypo === null && ![...faults].some((fault) => fault.hosts.includes(host))
    const isReached = isWell(controlPlane) && hosts.some((host) => isWell(host) && isFree(host))
    if (isBlamed && isReached && askedAt - changedAt > PATIENCE_MS)
      throw this.#violation('cause', 'the control plane is well, and a node reaches it')
  }

  /** LE55: a node that copies a disputed state ends the stall only if it happens to ask the other side. */
  #checkRebuilds({ evidence }: ProblemSummary): void {
    const height = Number(/^block (\d+)/.exec(evidence[0]!)![1])
    const copier = this.#world.hosts.find((host) => host.hasTakenState(height))
    if (copier) throw this.#violation('remedy', `${copier.name} has copied the disputed state of block ${height}`)
  }

  async #doAll(steps: readonly Step[], problem: ProblemSummary): Promise<Result> {
    const results: Result[] = []
    for (const step of steps) {
      const result = await this.#do(step, problem)
      results.push(result)
      // The steps after these rely on them.
      const isCondition =
        step.kind === 'run' || needsRestart(step, problem) || (step.kind === 'act' && step.act === 'fence')
      if (result !== 'done' && isCondition) break
    }
    return results.includes('failed') ? 'failed' : results.includes('done') ? 'done' : 'needless'
  }

  /** The steps of `otherwise` are alternatives, but for the restart after a setting and the commands after a fence. */
  async #doOne(steps: readonly Step[], problem: ProblemSummary, lastedMs: number): Promise<boolean> {
    const isAct = (step: Step | undefined, ...acts: string[]) => step?.kind === 'act' && acts.includes(step.act)
    for (const [at, step] of steps.entries()) {
      if (isAct(step, 'fence') && lastedMs < LAST_RESORT_MS) break
      const begins = isAct(step, 'fix-setting', 'fence', 'stop')
      const before = this.stepsDone
      const result = await this.#doAll(begins ? steps.slice(at) : [step], problem)
      // After a step that has half worked, the operator asks again, and does not go on to a last resort.
      if (result === 'done' || (!begins && this.stepsDone > before)) return true
      if (begins) break
    }
    return false
  }

  async #do(step: Step, problem: ProblemSummary): Promise<Result> {
    if (step.kind === 'wait') return 'needless'
    // A step may have waited for the copy, and this one may end the stall.
    if (problem.code === 'results-differ') this.#checkRebuilds(problem)
    const result = await (step.kind === 'act' ? this.#act(step, problem) : this.#run(step))
    if (result === 'needless') return result
    const name = step.kind === 'act' ? step.act : commandName(step.command)
    say(`  the operator follows ${name} ${[step.on ?? []].flat().join(', ')}: ${result}`)
    if (result === 'done') {
      this.followed.add(name)
      this.stepsDone++
      this.#world.touch()
    }
    return result
  }

  async #act({ act, on, what = '' }: Act, problem: ProblemSummary): Promise<Result> {
    const { controlPlane, faults } = this.#world
    const hosts = this.#named(on)
    const { steps, otherwise } = problem.remedy
    const hasNewSetting = [...steps, ...otherwise].some((step) => needsRestart(step, problem))
    const gone = on.find((name) => this.#world.revoked.includes(name))
    if (act === 'start' && gone !== undefined) throw this.#violation('cause', `${gone} is revoked, and must not start`)
    switch (act) {
      case 'start':
        return this.#each(
          hosts.filter(({ runs }) => !runs),
          (host) => host.start(),
        )
      case 'restart':
        return this.#each(
          hosts.filter(({ isFrozen }) => isFrozen || hasNewSetting),
          (host) => host.restart(),
        )
      case 'stop':
        return this.#each(hosts, (host) => host.stop().then(() => true))
      case 'start-control-plane':
        return controlPlane.runs && !controlPlane.isFrozen
          ? 'needless'
          : this.#each([controlPlane], (one) => one.restart())
      case 'back-up':
        return this.#each(
          hosts.filter(({ series }) => series !== null),
          (host) =>
            dailyBackup(this.#world, host)().then(
              () => true,
              () => false,
            ),
        )
      case 'fence':
        await Promise.all(hosts.map((host) => host.powerOff()))
        return 'done'
      case 'decide':
        if (what.startsWith('docs/operate/recovery.md#the-control-plane')) return this.#restoreRegistry(problem)
        return this.#agree(problem, hosts) ? this.#each(hosts, (host) => host.restart()) : 'needless'
      default: {
        const text = [what, ...problem.evidence].join('\n')
        const isOnHosts = (own: readonly Host[]) => on.length === 0 || own.some((host) => hosts.includes(host))
        const named = [...faults].filter((one) => one.act === act && isOnHosts(one.hosts) && one.isNamedIn(text))
        for (const fault of named) this.#world.undo(fault)
        // The same correction was made on all hosts of the cluster, and this node has not read it yet.
        const hasStale = (one: Host) => one.runs && one.typos.size === 0 && one.readTypo?.named.test(text) === true
        const isUnread = act === 'fix-setting' && hosts.some(hasStale)
        return named.length > 0 || isUnread || this.#acceptsArchive(text) ? 'done' : 'needless'
      }
    }
  }

  /** A frozen registry restores itself, or `baton explain` names the command that it waits for. */
  async #restoreRegistry({ cluster }: ProblemSummary): Promise<Result> {
    if (cluster === null) return 'needless'
    const { text } = await this.#world.baton(['explain', cluster, ...(await this.#world.asOperator(cluster))])
    const command = /The registry is frozen.*(baton recovery continue \w+)/.exec(text)?.[1]
    return command === undefined ? 'needless' : this.#run({ kind: 'run', command, on: null, cluster })
  }

  /** A node with an empty disk has taken the bare mount point for its archive. With the disk mounted, the alert leaves one step. */
  #acceptsArchive(evidence: string): boolean {
    const note = /take the place of that archive, delete (\S+)/.exec(evidence)?.[1]
    if (note === undefined || performance.now() - this.#world.changedAt < STALE_MS || !existsSync(note)) return false
    rmSync(note)
    return true
  }

  /** Some alerts ask whether blocks may be missing, and print the setting that says yes. This operator always says yes. */
  #agree({ alert = '', evidence }: ProblemSummary, hosts: readonly Host[]): boolean {
    const key = CHOICES[alert]
    const value =
      key &&
      new RegExp(`${key.split('.')[1]} = ("\\w+"|\\d+|false)`).exec([...evidence, this.#diagnosis].join('\n'))?.[1]
    if (!key || !value) return false
    if (hosts.every(({ settings }) => settings[key] === JSON.parse(value))) return false
    for (const host of hosts) host.configure({ [key]: JSON.parse(value) })
    this.#world.mayLackBlocks ||= key === 'history.lastCopy'
    return true
  }

  async #run({ command, on, cluster }: Command): Promise<Result> {
    const words = command.split(' ').slice(1)
    const [host] = this.#named(on === null ? [] : [on])
    if (words[0] === 'status') {
      const { problems: [found] = [] } = await this.#ask(host)
      if (found === undefined) return 'needless'
      // Only the host shows why its node cannot start. A process may also have frozen before it opened its API.
      const { steps, otherwise } = found.remedy
      const isForHost = (step: Step) => step.kind === 'act' && step.on.includes(on!) && step.act !== 'fence'
      const harmless = otherwise.filter((step) => step.kind === 'act' && ['restart', 'fix-network'].includes(step.act))
      return this.#doAll([...steps, ...harmless].filter(isForHost), found)
    }
    // This command prints more for a person to read, and changes nothing.
    if (words[0] === 'explain') return 'needless'
    const confirms = ['fence', 'recovery', 'rebuild', 'clear'].includes(words[0]!) ? ['--yes'] : []
    const where = host ? [] : await this.#world.asOperator(cluster!)
    const type = (more: readonly string[]) => this.#world.baton([...words, ...confirms, ...where, ...more], host?.user)
    const ran = await this.#insist(`${command} ${on}`, type)
    if (ran.status !== 0) say(`  ${command}: ${ran.text}`)
    return ran.status === 0 ? 'done' : 'failed'
  }

  /** After a refusal, the operator first tries to keep the blocks. If the refusal stays, the operator types the printed consent. */
  async #insist(key: string, type: (more: readonly string[]) => Promise<Ran>): Promise<Ran> {
    const ran = await type([])
    const consent = ran.status === 0 ? null : consentIn(ran.text)
    if (consent === null) return ran
    const refusedAt = this.#refusedAt.get(key)
    if (refusedAt === undefined) {
      const { faults, hosts } = this.#world
      for (const fault of faults) if (fault.act === 'fix-files' && fault.isNamedIn(ran.text)) this.#world.undo(fault)
      const named = hosts.filter(({ name }) => ran.text.includes(name))
      if (/\brestart\b/i.test(ran.text)) await this.#each(named, (host) => host.restart())
      this.#refusedAt.set(key, performance.now())
    }
    if (refusedAt === undefined || performance.now() - refusedAt < LAST_RESORT_MS) return ran
    say(`  the operator consents with ${consent.join(' ')}`)
    return type(consent)
  }

  async #each<T extends Service>(services: readonly T[], work: (one: T) => Promise<boolean>): Promise<Result> {
    if (services.length === 0) return 'needless'
    return (await Promise.all(services.map(work))).every(Boolean) ? 'done' : 'failed'
  }

  #named(names: readonly string[]): readonly Host[] {
    return this.#world.hosts.filter(({ name }) => names.includes(name))
  }

  #settledAt(): number {
    return Math.max(this.#world.changedAt, ...this.#world.services.map(({ changedAt }) => changedAt))
  }

  #violation(rule: Violation['rule'], why: string): Violation {
    return new Violation(rule, `${why}. The diagnosis: ${this.#diagnosis.replaceAll('\n', ' | ')}`)
  }
}
