/** The node on this host, from its configuration: where to ask without `--url`, and why it may be silent. */

import { globSync, statfsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { isoDate } from '@baton/shared/base/iso-date'
import { parse } from 'smol-toml'
import { z } from 'zod'
import { isShort } from '../../daemon/host/disk-room.ts'
import { portHolder } from '../../daemon/host/port-holder.ts'
import { readStopReason } from '../../daemon/membership/twins/stop-reason.ts'
import { formatAddress, isWildcard, parseAddress } from '../../platform/sockets/address.ts'
import { readText } from '../../platform/text/read-text.ts'
import { laterCertificateFile, peekFile } from '../../setup/identity/identity-files.ts'

/** Where `baton network init` and the systemd unit put it. */
const PLACES = ['baton.toml', '/var/lib/baton/*/baton.toml']

export interface OwnNode {
  readonly node: string
  readonly cluster: string
  readonly url: string
  /** `host:port` of its API, and for the other nodes. */
  readonly listens: readonly string[]
  readonly dataFolder: string
  readonly authorityUrl: string | null
  readonly genesisFile: string
  readonly certificateFile: string
}

const schema = z.object({
  node: z.string(),
  cluster: z.string(),
  data: z.string(),
  genesis: z.string(),
  certificate: z.string(),
  listen: z.object({ api: z.string(), peer: z.string().optional() }),
  authority: z.object({ url: z.string() }).optional(),
})

/** Files that cannot be read, or are not valid, are left out: `baton config check` explains them. */
export function ownNodes(places: readonly string[] = PLACES): readonly OwnNode[] {
  return globSync([...places]).flatMap((file) => {
    try {
      const { node, cluster, data, genesis, certificate, listen, authority } = schema.parse(parse(readText(file)))
      const address = parseAddress(listen.api)
      if (address === null) return []
      const url = formatAddress(isWildcard(address.host) ? { ...address, host: '127.0.0.1' } : address)
      const absolute = (path: string) => resolve(dirname(file), path)
      return [
        {
          ...{ node, cluster, url, authorityUrl: authority?.url ?? null },
          listens: [listen.api, listen.peer ?? []].flat(),
          dataFolder: absolute(data),
          genesisFile: absolute(genesis),
          certificateFile: absolute(certificate),
        },
      ]
    } catch {
      return []
    }
  })
}

/** What this host shows about a node that does not answer. */
export function whySilent(own: OwnNode, now: number): readonly string[] {
  const found = [takenPort, fullDisk, expiredCertificate, ownStop].flatMap((look) => {
    try {
      return look(own, now) ?? []
    } catch {
      // Only the user of the node may be allowed to read its folder.
      return []
    }
  })
  return [...found, 'its log says why it has ended: journalctl -u baton']
}

/** A node that hangs has its ports itself. */
function takenPort({ listens }: OwnNode): string | null {
  const taken = listens.flatMap((address) => {
    const port = parseAddress(address)?.port
    const holder = port === undefined ? null : portHolder(port)
    return holder === null ? [] : `port ${port} is taken by ${holder}`
  })
  if (taken.length === 0) return null
  return `${taken.join(', ')}: unless that is the node itself, stop it or change [listen], then start the node`
}

function fullDisk({ dataFolder }: OwnNode): string | null {
  const { bavail, blocks, bsize } = statfsSync(dataFolder)
  const free = bavail * bsize
  if (!isShort({ free, size: blocks * bsize })) return null
  return `the disk of ${dataFolder} has only ${Math.floor(free / 1e6)} MB free: free space, then start the node`
}

function expiredCertificate({ certificateFile, dataFolder }: OwnNode, now: number): string | null {
  const certificate = peekFile(laterCertificateFile(certificateFile, dataFolder))
  if (certificate === null || certificate.expiresAt > now) return null
  const at = isoDate(certificate.expiresAt)
  return `its certificate expired at ${at}: have the owner sign a new one (baton node certify), and install it (baton key install)`
}

function ownStop({ dataFolder }: OwnNode): string | null {
  const stopped = readStopReason(dataFolder)
  return stopped === null ? null : `it has stopped itself: ${stopped.code}: ${stopped.why}`
}
