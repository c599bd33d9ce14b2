/** Reads the Worker's configuration from its bindings. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { importPrivateJwk, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Jws } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { type BookTrust, isOfOwner, NoticeBook } from '@baton/shared/trust/notice-book'
import type { Notice } from '@baton/shared/trust/notices'
import { type DeployedFiles, deployedFiles, readDeployedGenesis } from './deployed-files.ts'
import type { ClusterAuthority } from './objects/cluster-authority.ts'
import type { NetworkDirectory } from './objects/network-directory.ts'
import { whyNoPlace } from './place.ts'

export interface Env {
  /** JSON text of the genesis document, unless it was deployed as a file. */
  readonly GENESIS?: string
  /** Secret: private Ed25519 JWK whose public key genesis lists as an authority. */
  readonly AUTHORITY_KEY?: string
  /** Alerts are posted to this URL, signed with the secret. */
  readonly ALERT_WEBHOOK?: string
  /** Secret. */
  readonly ALERT_WEBHOOK_SECRET?: string
  /**
   * Owners' statements about the authority's keys, one per line. Required when AUTHORITY_KEY is not the key in genesis.
   * If an owner has signed one with a rotated key, its recorded rotation must be included. So must the changes of the members.
   */
  readonly AUTHORITY_CHANGES?: string
  readonly LOCATION_HINT?: string
  readonly JURISDICTION?: string
  /** The JURISDICTION of the first deploy, or `none` (CP8). */
  readonly FIRST_JURISDICTION?: string
  readonly CLUSTER_AUTHORITY: DurableObjectNamespace<ClusterAuthority>
  readonly NETWORK_DIRECTORY: DurableObjectNamespace<NetworkDirectory>
}

export interface Config {
  readonly genesis: Genesis
  readonly genesisHash: Hash
  /** Owners' changes of the authority's keys, and the rotations of the owner keys that signed them. */
  readonly notices: readonly Notice[]
  /** The keys that follow from genesis and `notices`, and the members that were needed to verify these. */
  readonly trust: BookTrust
  readonly authority: KeyPair
  /** Null when no webhook is configured. */
  readonly webhook: AlertWebhook | null
}

export interface AlertWebhook {
  readonly url: string
  readonly secret: string
}

export type ConfigResult =
  { readonly ok: true; readonly config: Config } | { readonly ok: false; readonly error: BatonError }

let read: { readonly texts: string; readonly result: Promise<ConfigResult> } | undefined

/** Never throws. The result is cached for each set of texts, because one isolate serves all requests and objects. */
export function readConfig(env: Env): Promise<ConfigResult> {
  const {
    GENESIS = '',
    AUTHORITY_KEY = '',
    AUTHORITY_CHANGES = '',
    ALERT_WEBHOOK = '',
    ALERT_WEBHOOK_SECRET = '',
  } = env
  const noPlace = whyNoPlace(env)
  if (noPlace !== null) return Promise.resolve(invalid(noPlace, 'correct it under [vars] in wrangler.toml'))
  const files = deployedFiles()
  const texts = { files, GENESIS, AUTHORITY_KEY, AUTHORITY_CHANGES, ALERT_WEBHOOK, ALERT_WEBHOOK_SECRET }
  const joined = JSON.stringify(texts)
  if (read?.texts !== joined) read = { texts: joined, result: parseConfig(texts) }
  return read.result
}

type Texts = Required<
  Pick<Env, 'GENESIS' | 'AUTHORITY_KEY' | 'AUTHORITY_CHANGES' | 'ALERT_WEBHOOK' | 'ALERT_WEBHOOK_SECRET'>
> & { readonly files: DeployedFiles }

async function parseConfig({
  files,
  GENESIS: genesisText,
  AUTHORITY_KEY: keyText,
  AUTHORITY_CHANGES: changesText,
  ALERT_WEBHOOK: webhookUrl,
  ALERT_WEBHOOK_SECRET: webhookSecret,
}: Texts): Promise<ConfigResult> {
  const genesis = readDeployedGenesis(files.genesis, genesisText)
  if (!genesis.ok) {
    return invalid(
      genesis.why,
      'use the folder control-plane that `baton network init` writes. In a checkout, `npm run dev` makes a local network. Or set GENESIS to the text of genesis.json: locally in .dev.vars, and at Cloudflare with `wrangler secret put GENESIS < genesis.json`',
    )
  }
  if (keyText === '') {
    return invalid(
      'AUTHORITY_KEY is not set',
      "`baton network init` has written it to authority/authority.key.json. Locally, put AUTHORITY_KEY='text of that file' into .dev.vars. At Cloudflare, run `wrangler secret put AUTHORITY_KEY < ../authority/authority.key.json`",
    )
  }
  const authority = await importPrivateJwk(keyText)
  if (!authority.ok) {
    return invalid(`AUTHORITY_KEY: ${authority.why}`, 'set AUTHORITY_KEY to the text of the authority’s JWK file')
  }
  const lines = `${files.authorityChanges}\n${changesText}`.split(/\s+/).filter((text) => text !== '') as Jws[]
  const book = new NoticeBook(genesis.value)
  const { verified, refused } = await book.verifyAll(lines, null)
  for (const { notice } of verified) book.add(notice)
  const { trust } = book
  if (refused[0] !== undefined) {
    return invalid(
      `AUTHORITY_CHANGES: ${refused[0].refusal.why}`,
      'set AUTHORITY_CHANGES to the output of `baton authority sign`',
    )
  }
  if (!trust.authorityKeys.includes(authority.value.publicKey)) {
    return invalid(
      `the public key of AUTHORITY_KEY (${authority.value.publicKey}) is accepted neither by genesis nor by enough owners`,
      'use the authority key that was created with this genesis, or set AUTHORITY_CHANGES to the statements that the owners signed',
    )
  }
  if (webhookUrl !== '' && !/^https?:\/\//.test(webhookUrl)) {
    return invalid(
      `ALERT_WEBHOOK is not a URL: ${webhookUrl}`,
      'set ALERT_WEBHOOK to an http:// or https:// URL, or remove it',
    )
  }
  if (webhookUrl !== '' && webhookSecret.length < WEBHOOK_SECRET_CHARACTERS_MIN) {
    return invalid(
      `ALERT_WEBHOOK_SECRET is missing or has fewer than ${WEBHOOK_SECRET_CHARACTERS_MIN} characters`,
      'add the name to `required` under [secrets] in wrangler.toml. Locally, put the secret into .dev.vars. At Cloudflare, run: wrangler secret put ALERT_WEBHOOK_SECRET',
    )
  }
  const config = {
    genesis: genesis.value,
    genesisHash: genesisHash(sha256, genesis.value),
    notices: verified.flatMap(({ notice }) => (isOfOwner(notice) ? [notice] : [])),
    trust,
    authority: authority.value,
    webhook: webhookUrl === '' ? null : { url: webhookUrl, secret: webhookSecret },
  }
  return { ok: true, config }
}

/** Shorter secrets can be guessed. */
const WEBHOOK_SECRET_CHARACTERS_MIN = 16

function invalid(message: string, remedy: string): ConfigResult {
  return { ok: false, error: new BatonError('CONFIG_INVALID', message, { remedy }) }
}
