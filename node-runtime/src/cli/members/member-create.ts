import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { memberLines } from '../../operator/network/founding/describe.ts'
import { isHost } from '../../operator/network/host-option.ts'
import { priorityAt } from '../../operator/network/layouts.ts'
import { type MemberPlan, signMemberFile } from '../../operator/network/member-file.ts'
import { refuseExisting } from '../../platform/files/whole-output.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { bareHost, formatAddress, parseAddress } from '../../platform/sockets/address.ts'
import { KEY_OPTIONS, signingKeyOf } from '../../setup/identity/key-options.ts'
import { publicKeyOption } from '../../setup/identity/public-file.ts'
import { clusterTermsOf } from '../create/genesis-options.ts'
import type { Options } from './commands.ts'

const PEER_PORT = 7100

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID when the file exists, IDENTITY_INVALID, PASSPHRASE_WRONG, SIGNER_FAILED */
export async function memberCreate(options: Options['create']): Promise<void> {
  const { network, cluster, out } = options
  const arbiter = options.majority === true ? 'majority' : 'edge'
  const plan: MemberPlan = { network, cluster, arbiter, nodes: options.node.map(nodeIn), ...clusterTermsOf(options) }
  refuseExisting(out)
  const owner = await signingKeyOf({ ...options, key: options.ownerKey }, { ...KEY_OPTIONS, key: '--owner-key' })
  const member = await signMemberFile(plan, owner, Date.now())
  writeNewFile(out, `${JSON.stringify(member, null, 2)}\n`)
  if (options.json) return printJson({ file: resolve(out), ...member })
  print(memberLines(member).join('\n'))
  print(
    `\n${out} written. It has no secret. Send it to whoever runs \`baton network assemble\` or \`baton member propose\`, and keep a copy.`,
  )
}

function nodeIn(text: string, at: number): MemberPlan['nodes'][number] {
  const [node = '', site = '', place = '', ...rest] = text.split(',').map((part) => part.trim())
  const refused = (why: string) =>
    new BatonError('BAD_REQUEST', `--node ${node}: ${why}`, {
      remedy: 'for example: --node c1-n1,x,c1-n1.x.example.org:7100,PUBLIC-KEY',
    })
  if (rest.length === 0) throw refused('it needs name, site, address and public key, separated by commas')
  const address = parseAddress(place) ?? { host: bareHost(place), port: PEER_PORT }
  if (!isHost(address.host)) throw refused(`"${place}" is no HOST or HOST:PORT at which other hosts can reach a node`)
  const key = publicKeyOption(`--node ${node} with the key`, rest.join(','))
  return { node, site, address: formatAddress(address), priority: priorityAt(at), key }
}
