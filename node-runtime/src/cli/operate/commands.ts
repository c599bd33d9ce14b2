/** Commands of operators, which change a running cluster through its arbiter (ID7). */

import type { Span } from '@baton/shared/core/chain/retention/inventory'
import { type Command, Option } from 'commander'
import { list } from '../../platform/program/command-io.ts'
import { GIVE_UP } from '../give-up.ts'
import { asOperator, collect, externalKeyOptions, lazy, type ParsedOptions, period, withSources } from '../options.ts'

const YES = ['--yes', 'do not ask for confirmation'] as const

export const HEADING = 'Operate a cluster:'

export type Options = ParsedOptions<typeof addCommands>

export function addCommands(program: Command) {
  return {
    switchover: addSwitchover(program),
    failover: addFailover(program),
    roll: addRoll(program),
    drill: addDrill(program),
    pause: addPause(program),
    resume: addResume(program),
    evictAndClear: addEvictAndClear(program),
    recovery: addRecovery(program),
  }
}

function addSwitchover(program: Command) {
  const command = asOperation(program.command('switchover'))
    .description('switch to another master as planned: no request fails, and no node is quarantined')
    .argument('<cluster>')
    .option('--to <node>', 'new master, a node of the sync set (default: the best)')
    .option('--at <time>', 'time, or delay such as 2h (default: now)')
    .option('--cancel', 'cancel the planned switchover')
    .option('--no-wait', 'do not wait for the new master')
  command.action(lazy(async () => (await import('./switchover.ts')).switchover))
  return command
}

function addFailover(program: Command) {
  const command = asOperation(program.command('failover'))
    .description('replace the master and quarantine it; it stays master until another node can take over')
    .argument('<cluster>')
    .option('--no-wait', 'do not wait for the new master')
    .option(...YES)
  command.action(lazy(async () => (await import('./failover.ts')).failover))
  return command
}

function addRoll(program: Command) {
  const onHosts = <Flags extends string>(flags: Flags, description: string) =>
    new Option(flags, description).conflicts('namespace')
  const inPods = <Flags extends string>(flags: Flags, description: string) =>
    new Option(flags, description).conflicts('command')
  const command = asOperation(program.command('roll'))
    .description('restart or upgrade the nodes of a cluster one at a time, the master last; stop at the first trouble')
    .argument('<cluster>')
    .addOption(onHosts('--command <command>', 'hosts: shell command that restarts the node $BATON_NODE on $BATON_HOST'))
    .addOption(onHosts('--to <version>', 'hosts: version that the command installs; nodes that run it are left alone'))
    .addOption(
      onHosts(
        '--url <address>',
        'hosts: API address of a node, if it needs a token or is not the registered one; repeat it for more',
      ).argParser(collect),
    )
    .option('--namespace <name>', 'Kubernetes: namespace of the StatefulSets')
    .addOption(inPods('--context <name>', 'Kubernetes: context of kubectl (default: the current one)'))
    .addOption(inPods('--image <image>', 'Kubernetes: new image; nodes that run it are left alone'))
    .option('--since <time>', 'leave nodes alone that have started after this time, to go on with an earlier run')
    .option('--first <node>', 'begin with this node, which is down or unhealthy')
    .option('--without <nodes>', 'nodes that are gone, separated by commas', list)
    .addOption(period('--hold <span>', 'how long all nodes must be well after each restart', '5s'))
    .addOption(period('--wait <span>', 'give up when one step takes longer', '10m'))
  command.action(lazy(async () => (await import('./roll.ts')).roll))
  return command
}

function addDrill(program: Command) {
  const command = externalKeyOptions(withSources(program.command('drill')), '--key')
    .description(
      'move clusters or a site to their standbys, run there, return, and write a signed report; with --stop, by a real crash',
    )
    .argument(
      '[clusters...]',
      'the clusters that take part (default with --site: all that the drill of the site affects)',
    )
    .option('--site <site>', 'leave this site')
    .option('--key <file>', 'client key that signs the probes and the report; not needed for --dry-run')
    .option('--genesis <file>', 'genesis document, from which the proofs are checked', 'genesis.json')
    .option('--application <file>', "module of the network's own application, to prove its queries")
    .option('--out <folder>', 'new folder for the report (default: drill-DATE-TIME)')
    .option('--hold <span>', 'how long to run on the standbys; at most 1d', '5m')
    .option('--max-outage <span>', 'give up when a probe waits longer', '15s')
    .option('--max-switch <span>', 'give up when a cluster needs longer to vote with its new master', '1m')
    .option('--max-return <span>', 'time for the network to become whole again, and for --stop; at most 1h', '10m')
    .option('--stop <command>', 'shell command that really stops the hosts of the nodes in $BATON_NODES')
    .option('--start <command>', 'shell command that starts them again; it may run more than once')
    .option('--despite <clusters>', 'other members, separated by commas, that may lack redundancy', list)
    .option('--finish <folder>', 'return the masters and write the report of a drill whose host was lost')
    .option('--reason <text>', 'reason for the report and the event log')
    .option('--dry-run', 'show the plan and what speaks against it, and change nothing')
    .option(...YES)
    .option('--json', 'print JSON')
  command.action(lazy(async () => (await import('./drill.ts')).drill))
  return command
}

function addPause(program: Command) {
  const command = asOperation(program.command('pause'))
    .description('prevent any change of master for a limited time, also when the master fails')
    .argument('<cluster>')
    .requiredOption('--for <span>', 'length of the pause, such as 90s, 15m or 2h; at most 7d')
  command.action(lazy(async () => (await import('./pause.ts')).pause))
  return command
}

function addResume(program: Command): void {
  asOperation(program.command('resume'))
    .description('end a pause')
    .argument('<cluster>')
    .action(lazy(async () => (await import('./resume.ts')).resume))
}

function addEvictAndClear(parent: Command): void {
  asOperation(parent.command('evict'))
    .description('remove a node from the sync set, and quarantine it until an operator clears it')
    .argument('<node>')
    .option(...YES)
    .action(lazy(async () => (await import('./evict.ts')).evict))
  asOperation(parent.command('clear'))
    .description('lift the quarantine of a node, so that it can be elected again, and forget its errors')
    .argument('<node>')
    .option(...YES)
    .action(lazy(async () => (await import('./clear.ts')).clear))
}

function addRecovery(program: Command): void {
  asOperation(program.command('fence'))
    .description('state that these hosts are switched off, so that no recovery or restore waits for them')
    .argument('<nodes...>')
    .option(...YES)
    .action(lazy(async () => (await import('./fence.ts')).fence))
  const recovery = program.command('recovery').description('recover a cluster that has lost nodes of its sync set')
  asOperation(recovery.command('continue'))
    .description('vote again with the logs and blocks that are here; what only lost disks had is rolled back')
    .argument('<cluster>')
    .option(...YES)
    .option(...GIVE_UP)
    .action(lazy(async () => (await import('./recovery-continue.ts')).continueWithout))
  const restore = program
    .command('restore')
    .description('restore a registry that is an old copy; to restore the backup of a node, use `baton rebuild --from`')
  asOperation(restore.command('freeze'))
    .description('freeze the registry: no other node can take over until the nodes have restored it')
    .argument('<cluster>')
    .option(...YES)
    .action(lazy(async () => (await import('./restore-freeze.ts')).freeze))
}

/** Only a dangerous operation has `--yes`. */
export type OperationOptions = ParsedOptions<typeof asOperation> & { readonly yes?: boolean; readonly giveUp?: Span }

function asOperation(command: Command) {
  return asOperator(command)
    .option('--reason <text>', 'reason for the event log')
    .option('--dry-run', 'show what would happen, and change nothing')
}
