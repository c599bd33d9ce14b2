/**
 * Reads pages of the manual as a user does: types every command of their `sh` blocks as printed, in order. Beside what `manual-host.ts` arranges,
 * `/var/lib/baton` is a folder of the test, and systemd is this class. A comment behind a command can say what it shows (`# → 1 executed`), or with
 * which code the ledger refuses it (`# refused: NOT_AUTHORIZED`).
 */
import { basename, join, resolve } from 'node:path'
import { page, type ShellBlock, shellBlocksOf } from '../../tidy/markdown.ts'
import { ManualHost, replaced, type Typed } from './host.ts'

/** Runs until it is stopped. */
const SERVER = /^baton (run|control-plane run|network run|relay run) /
/** Changes the host itself, which the test does not: systemd is the map of services below. */
const HOST_SETUP = /^(systemd-sysusers|chown|cp \S+ \/etc\/systemd\/system\/)/
const SERVICE = /^(?:systemctl daemon-reload && )?systemctl (start|stop|restart|enable --now) baton$/

/** What a page leaves to its reader, for the next command that begins with `command`. */
export interface Step extends Typed {
  readonly command: string
  /** Folder in which it is typed, from that of the reader. */
  readonly at?: string
  /** What stands for the words in capitals, and for `host`. */
  readonly words?: () => Readonly<Record<string, string>>
  readonly before?: () => unknown
  /** Must be in the output. */
  readonly shows?: RegExp
  /** The command only looks: it is repeated until its output has this. */
  readonly until?: RegExp
  readonly after?: (output: string) => unknown
}

export class ManualReader extends ManualHost {
  /** In place of /var/lib/baton: a folder for the host of each node. */
  readonly hosts = join(this.folder, 'hosts')
  /** Paths of the pages that were followed. */
  readonly read = new Set<string>()
  /** The same `npm install -g` again would only take time. */
  readonly #installed = new Set<string>()

  /** Types all commands of a page. @throws Error when one fails, shows something else than it should, or a step is left over */
  async follow(path: string, steps: readonly Step[] = []): Promise<void> {
    this.read.add(path)
    const left = [...steps]
    for (const block of shellBlocksOf(page(path).text)) {
      if (block.mark !== null && block.mark !== 'root') continue
      for (const line of linesOf(block)) {
        const step = line.command.startsWith(left[0]?.command ?? '\n') ? left.shift() : undefined
        await this.#type(line, step).catch((error: Error) => {
          throw new Error(`${path}: ${line.command}\n${error.message}`)
        })
      }
    }
    if (left.length > 0) throw new Error(`${path} has no command \`${left[0]!.command}\` here`)
  }

  async #type({ command: line, shown, refused }: Line, step: Step = { command: line }): Promise<void> {
    await step.before?.()
    const at = resolve(this.folder, step.at ?? '.')
    // Everything here belongs to the user who runs the test.
    const command = replaced(line, { 'sudo -u baton ': '', '/var/lib/baton': this.hosts, ...step.words?.() })
    const service = SERVICE.exec(line)?.[1]
    const [install] = /npm install -g \S+/.exec(line) ?? []
    if (HOST_SETUP.test(line) || (install !== undefined && this.#installed.has(install))) return
    if (install !== undefined) this.#installed.add(install)
    if (service === undefined && line.includes('systemctl')) throw new Error('the test has no systemd for this')
    if (service !== undefined) return this.#service(service, basename(at))
    if (SERVER.test(line)) return this.serve(/([\w-]+)\/baton\.toml/.exec(line)?.[1] ?? 'control-plane', command, at)
    if (refused !== undefined) return this.#refused(command, refused, at)
    const output =
      step.until === undefined ? await this.done(command, at, step) : await this.shown(command, step.until, at)
    if (step.shows?.test(output) === false) throw this.failure(`it should show ${step.shows}`, output)
    if (shown !== undefined && !output.includes(shown)) throw this.failure(`it should show ${shown}`, output)
    await step.after?.(output)
  }

  async #refused(command: string, code: string, at: string): Promise<void> {
    const { status, output } = await this.run(command, at)
    // A node refuses at once what cannot succeed any more.
    if (status === 65 && new RegExp(`(refused|TRANSACTION_REJECTED): ${code}: `).test(output)) return
    throw this.failure(`it should be refused with ${code}, status ${status}`, output)
  }

  /** As systemd does on the host of a node. */
  async #service(act: string, node: string): Promise<void> {
    if (act === 'restart') return this.restart(node)
    if (act === 'stop') return this.end(node)
    this.startNode(node)
  }

  startNode(node: string): void {
    this.serve(node, 'baton run --config baton.toml', join(this.hosts, node))
  }
}

interface Line {
  readonly command: string
  /** Of its comment. */
  readonly shown: string | undefined
  readonly refused: string | undefined
}

/** The lines of a block, with their continuations. */
function linesOf({ text }: ShellBlock): readonly Line[] {
  return text
    .replaceAll(/\\\n\s*/g, '')
    .split('\n')
    .map((line) => ({
      command: line.replace(/(^|\s)#.*$/, '').trim(),
      shown: /\s# → (.+)$/.exec(line)?.[1],
      refused: /\s# refused: ([A-Z_]+)/.exec(line)?.[1],
    }))
    .filter(({ command }) => command !== '')
}
