/** A Worker in the user's Cloudflare account, deployed and deleted with the user's wrangler. */
import { spawn } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import * as z from 'zod'
import { SECRETS_FILE, WRANGLER } from '../../operator/control-plane/wrangler-config.ts'
import { authorityUrlOf } from '../../platform/http/authority-url.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import { readText } from '../../platform/text/read-text.ts'

/** Enough for a login in the browser. */
const COMMAND_MS_MAX = 300_000
/** A line of wrangler's output file. */
const deployedSchema = z.object({ type: z.literal('deploy'), targets: z.tuple([z.url()], z.string()) })

export class ThrowawayWorker {
  readonly #name: string
  readonly #folder: string
  readonly #output: string
  #last: Promise<unknown> = Promise.resolve()

  /** @param folder with wrangler.toml and the file of secrets */
  constructor(name: string, folder: string) {
    this.#name = name
    this.#folder = folder
    this.#output = join(folder, 'wrangler-output.log')
  }

  /** Returns its address. @throws BatonError UNREACHABLE */
  async deploy(): Promise<string> {
    rmSync(this.#output, { force: true })
    await this.#wrangler('deploy', '--secrets-file', join(this.#folder, SECRETS_FILE))
    const lines = existsSync(this.#output) ? readText(this.#output).split('\n') : []
    const [url] = lines.flatMap((line) => deployedSchema.safeParse(jsonIn(line)).data?.targets ?? [])
    if (url !== undefined) return authorityUrlOf(url)
    throw new BatonError('UNREACHABLE', 'wrangler has named no address: the account needs a subdomain of workers.dev')
  }

  /** Waits for a deploy that still runs, which would make the Worker again. @throws BatonError UNREACHABLE */
  async delete(): Promise<void> {
    await this.#last
    await this.#wrangler('delete', '--force')
  }

  async #wrangler(command: string, ...options: string[]): Promise<void> {
    const { CLOUDFLARE_ENV: _environment, ...env } = process.env
    const own = ['--name', this.#name, '--config', join(this.#folder, 'wrangler.toml')]
    const child = spawn('npx', ['--yes', WRANGLER, command, ...own, ...options], {
      // It may ask for a login or an account. Standard output is for the findings.
      stdio: ['inherit', process.stderr, 'inherit'],
      // This name beats --name. If it were unset, wrangler would take it from a .env: perhaps that of the real control plane.
      env: { ...env, WRANGLER_CI_OVERRIDE_NAME: this.#name, WRANGLER_OUTPUT_FILE_PATH: this.#output },
      timeout: COMMAND_MS_MAX,
    })
    const ended = new Promise<string | null>((resolve) => {
      child.once('error', ({ message }) => resolve(message))
      child.once('close', (status, signal) => resolve(status === 0 ? null : (signal ?? `status ${status}, see above`)))
    })
    this.#last = ended
    const why = await ended
    if (why !== null) throw new BatonError('UNREACHABLE', `\`npx wrangler ${command}\` has failed (${why})`)
  }
}
