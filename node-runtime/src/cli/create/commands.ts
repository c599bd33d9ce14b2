/** `baton control-plane`: deploy a control plane, or run one. */
import { type Command, Option } from 'commander'
import { guarded } from '../../program/command-io.ts'

export function addControlPlane(program: Command, exit: Parameters<Command['exitOverride']>[0]): void {
  const group = program
    .command('control-plane')
    .description('deploy the control plane, check it, or run one on a host of your own')
    .exitOverride(exit)
  group
    .command('write')
    .description('write the folder that `wrangler deploy` takes, or bring an existing one to this version of Baton')
    .argument('<folder>')
    .option('--genesis <file>', 'genesis document of the network (default: the one in the folder)')
    .option('--authority-url <url>', 'address at which the nodes reach the control plane; needed for a new folder')
    .option('--name <name>', 'name of a Worker that exists already, so that it keeps its registries')
    .option('--json', 'print one JSON object')
    .action(guarded(async (folder, options) => (await import('./control-plane-write.ts')).write(folder, options)))
  group
    .command('check')
    .description('check version, genesis, key, clock and registries of a control plane')
    .argument('<url>', 'address of the control plane')
    .option('--genesis <file>', 'genesis document of the network', 'genesis.json')
    .option('--json', 'print one JSON object for each finding')
    .action(guarded(async (url, options) => (await import('./control-plane-check.ts')).check(url, options)))
  group
    .command('run')
    .description('run the control plane on this host; needs no account')
    .argument('[folder]', 'folder written by `baton network init` or `baton control-plane write`', '.')
    .requiredOption('--authority-key <file>', 'private key of the authority, written by `baton network init`')
    .option('--data <folder>', 'folder for the registries (default: data in the folder)')
    .option('--listen <address>', 'host:port for the nodes', '127.0.0.1:8787')
    .option('--certificate <file>', 'TLS certificate with its chain, PEM (default: plain HTTP, for a proxy in front)')
    .option('--certificate-key <file>', 'private key of the TLS certificate, PEM')
    .option(
      '--client-address-header <name>',
      'header in which the proxy in front names the client, such as X-Forwarded-For',
    )
    .addOption(
      new Option(
        '--wait',
        'wait for a port that is not free yet, however long it takes; without it, give up after 5 s',
      ).env('BATON_WAIT'),
    )
    .option('--alert-webhook <url>', 'address to which alerts are posted')
    .option('--alert-secret <file>', 'file with the secret that signs them, at least 16 characters')
    .action(guarded(async (folder, options) => (await import('./control-plane-run.ts')).run(folder, options)))
  group
    .command('backup')
    .description('copy the registries of `baton control-plane run` while it runs')
    .argument('<data>', 'folder that it has as --data')
    .requiredOption('--out <folder>', 'new folder for the copy')
    .option('--json', 'print one JSON object')
    .action(guarded(async (data, options) => (await import('./control-plane-backup.ts')).backup(data, options)))
}
