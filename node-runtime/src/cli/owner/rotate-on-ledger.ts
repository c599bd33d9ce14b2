/** LE13: the ledger has its own list of owner keys, which only a transaction changes. So a rotation is complete only when that has executed. */

import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { PublicKey } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { OwnerRotation } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { ownerKeysOf } from '@baton/shared/trust/owner-keys'
import { apiCredentials } from '../../client/api-credentials.ts'
import { BatonClient } from '../../client/baton-client.ts'
import { nullFor } from '../../client/proof-source.ts'
import { masterAddresses } from '../../operator/status/ask-control-plane.ts'
import { namedUrls } from '../source-options.ts'

/** In the file of an offline rotation, before the transaction in base64url. */
export const TRANSACTION_MARK = 'transaction:'
const RETRY_MS = 15_000

interface LedgerRotation {
  readonly genesis: Genesis
  readonly trust: Trust
  readonly rotation: OwnerRotation
  /** Null: there is none. */
  readonly transaction: (client: BatonClient) => Promise<Uint8Array | null>
  /** For the API of the cluster's own nodes. */
  readonly apiToken?: string
}

type Where = { readonly authorityUrl: string; readonly url?: readonly string[] | undefined }

/** Resolves with the error that says what is missing, or null. The caller throws it after the control plane has the rotation, which is as urgent. */
export async function rotateOnLedger(wanted: LedgerRotation, where: Where): Promise<BatonError | null> {
  try {
    const client = await clientOf(wanted, where)
    await rotate(client, wanted).finally(() => client.close())
    return null
  } catch (cause) {
    const { code = 'UNREACHABLE', remedy } = cause as Partial<BatonError>
    return new BatonError(
      code,
      `the control plane has the new owner key, but the ledger ${code === 'TRANSACTION_REJECTED' ? 'does not' : 'may not'}: ${messageOf(cause)}`,
      {
        why: 'the rotation is only half done',
        remedy: `keep the old key. ${code === 'TRANSACTION_REJECTED' ? remedy : 'Repeat this command when the chain moves, if need be with --url of a node, and BATON_CONTEXT'}`,
        cause,
      },
    )
  }
}

async function rotate(client: BatonClient, { trust, rotation, transaction }: LedgerRotation): Promise<void> {
  const { cluster, to } = rotation
  // An application of the network's own may have no such list.
  const minter = async (key: PublicKey) =>
    (await client.query(`minter/${key}`).catch(nullFor('BAD_REQUEST')))?.value as Minter | undefined
  const earlier = ownerKeysOf(trust, cluster).flatMap(({ key }) => (key === to ? [] : key))
  const known = await Promise.all(earlier.map(minter))
  if (known.includes(undefined) || (await minter(to))?.mints) return
  const acting = earlier.find((_, at) => known[at]!.mints)
  if (acting === undefined) {
    const named = known.findLast((one) => one!.replacedBy !== null)?.replacedBy
    throw rejected(
      `an earlier owner key has named ${named} as its successor there`,
      `If that key is yours, let it submit {"replace-minter":{"to":"${to}"}}. If not, the other members must declare your key lost: docs/network/members.md`,
    )
  }
  const again = `Repeat \`baton owner rotate-key\` with --authority-url, and with ${acting} as --owner-key`
  const bytes = await transaction(client)
  if (bytes === null) throw rejected(`${acting} still acts for ${cluster}, and the file has no transaction`, again)
  const { receipt } = await client.submit(bytes).catch((error: BatonError) => {
    throw error.code === 'TRANSACTION_REJECTED' ? rejected(error.message, again) : error
  })
  if (!receipt.ok) throw rejected(`${receipt.code}: ${receipt.why}`, again)
}

interface Minter {
  readonly mints: boolean
  readonly replacedBy: PublicKey | null
}

function rejected(why: string, remedy: string): BatonError {
  return new BatonError('TRANSACTION_REJECTED', why, { remedy })
}

/** The control plane does not say which masters have TLS, so both ways are tried. Such an address gets a token only if it proves to be a node of the cluster. */
async function clientOf({ genesis, trust, rotation, apiToken }: LedgerRotation, where: Where): Promise<BatonClient> {
  const { token, clusters = [], ...credentials } = apiCredentials()
  const { cluster } = rotation
  const own = {
    cluster,
    urls: clusters.flatMap((one) => (one.cluster === cluster ? one.urls : [])),
    ownerKeys: ownerKeysOf(trust, cluster),
    apiToken,
  }
  const options = { ...credentials, genesis, clusters: [...(apiToken ? [own] : []), ...clusters], retryForMs: RETRY_MS }
  const named = namedUrls(where.url)
  if (named.length > 0)
    return new BatonClient(
      token === undefined ? { ...options, urls: named.flatMap(bothWays) } : { ...options, token, urls: named },
    )
  const masters = await masterAddresses(where.authorityUrl, { genesis })
  if (masters.length === 0) throw new BatonError('UNREACHABLE', 'the control plane knows no master')
  return new BatonClient({ ...options, urls: masters.flatMap(bothWays) })
}

function bothWays(address: string): readonly string[] {
  return address.includes('://') ? [address] : [`https://${address}`, `http://${address}`]
}
