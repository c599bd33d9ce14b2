/** An operator of a cluster: the token, commands, and what the control plane has recorded. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import type { OperatorRole } from '@baton/shared/formats/statements/types'
import { AuthorityClient, type ToldEvent } from '../../../node-runtime/src/client/authority-client.ts'
import { signOperatorToken } from '../../../node-runtime/src/setup/identity/operator-token.ts'
import { ownerSigner } from '../../../node-runtime/src/setup/identity/owner-signer.ts'
import { batonWithin, type EndedCommand } from './command.ts'
import type { E2eNetwork } from './network.ts'

const TOKEN_MS = 3_600_000
const COMMAND_MS_MAX = 60_000

export async function tokenOf(
  { files }: Pick<E2eNetwork, 'files'>,
  cluster: string,
  role: OperatorRole,
): Promise<string> {
  const ownerKey = files.owners.find((owner) => owner.cluster === cluster)!.keyFile
  const issuedAt = Date.now()
  const request = { cluster, name: 'Ann', role, issuedAt, expiresAt: issuedAt + TOKEN_MS }
  return (await signOperatorToken(files.genesis, request, await ownerSigner({ ownerKey }))).token
}

/** Runs a command of `baton` as the owner of the cluster. */
export async function operate(network: E2eNetwork, cluster: string, ...command: string[]): Promise<EndedCommand> {
  const tokenFile = join(network.folder, `${cluster}.token`)
  writeFileSync(tokenFile, await tokenOf(network, cluster, 'owner'), { mode: 0o600 })
  return batonWithin(COMMAND_MS_MAX, ...command, '--authority-url', network.authorityUrl, '--token', tokenFile)
}

export async function askArbiter<Answer>(
  network: E2eNetwork,
  cluster: string,
  ask: (arbiter: AuthorityClient) => Promise<Answer>,
): Promise<Answer> {
  const token = await tokenOf(network, cluster, 'viewer')
  const arbiter = new AuthorityClient({ url: network.authorityUrl, network: network.files.genesis.network, token })
  return ask(arbiter).finally(() => arbiter.close())
}

/** Returns a function that reads the events which the control plane records for the cluster from now on. */
export async function watchEvents(network: E2eNetwork, cluster: string): Promise<() => Promise<RegistryEvent[]>> {
  const after = (seq: number) =>
    askArbiter(network, cluster, async (arbiter) => {
      const all: ToldEvent[] = []
      for (;;) {
        const page = await arbiter.events(cluster, all.at(-1)?.seq ?? seq)
        if (page.length === 0) return all
        all.push(...page)
      }
    })
  const last = (await after(0)).at(-1)?.seq ?? 0
  return async () => (await after(last)).map(({ event }) => event)
}
