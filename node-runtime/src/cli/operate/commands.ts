/** Commands of operators, which act on a running cluster through its arbiter (ID7). */
import { type Command, InvalidArgumentError } from 'commander'
import { guarded, list } from '../../program/command-io.ts'
import { collect } from '../node-urls.ts'
import { addNode, addOperatorTokens } from '../owner/commands.ts'

/** The first word of each command that this file registers. */
export const OPERATIONS = [
  'operator',
  'switchover',
  'failover',
  'pause',
  'resume',
  'evict',
  'clear',
  'node',
  'events',
  'explain',
  'recovery',
  'restore',
]

type Exit = Parameters<Command['exitOverride']>[0]

export function addOperations(program: Command, exit: Exit): void {
  addOperatorTokens(program.command('operator').description('create and revoke operator tokens').exitOverride(exit))
  addSwitches(program)
  addNodeActs(program)
  const node = program
    .command('node')
    .description('manage nodes: list, certify, revoke, evict, clear')
    .exitOverride(exit)
  addNode(node)
  addNodeActs(node)
  addPause(program)
  addLooks(program)
  addRecovery(
    program
      .command('recovery')
      .description('recover a cluster that has lost its master and its standby')
      .exitOverride(exit),
  )
  addRestore(
    program.command('restore').description('restore a cluster whose registry is an old copy').exitOverride(exit),
  )
}

function asOperator(command: Command): Command {
  return command
    .option('--authority-url <url>', 'address of the control plane (default: $BATON_AUTHORITY_URL)')
    .option('--token <file>', 'file with the operator token (default: $BATON_OPERATOR_TOKEN_FILE)')
    .option('--json', 'print JSON')
}

function asAct(command: Command): Command {
  return asOperator(command)
    .option('--reason <text>', 'reason for the event log')
    .option('--dry-run', 'show what would happen, and change nothing')
}

const YES = ['--yes', 'do not ask for confirmation'] as const

function addSwitches(program: Command): void {
  asAct(program.command('switchover'))
    .description('switch to another master as planned: no request fails, and no node is barred')
    .argument('<cluster>')
    .option('--to <node>', 'new master, a node of the sync set (default: the best)')
    .option('--at <time>', 'time, or delay such as 2h (default: now)')
    .option('--cancel', 'cancel the planned switchover')
    .option('--no-wait', 'do not wait for the new master')
    .action(guarded(async (cluster, options) => (await import('./switches.ts')).switchover(cluster, options)))
  asAct(program.command('failover'))
    .description('replace the master and bar it from election; it stays master until another node can take over')
    .argument('<cluster>')
    .option('--no-wait', 'do not wait for the new master')
    .option(...YES)
    .action(guarded(async (cluster, options) => (await import('./switches.ts')).failover(cluster, options)))
}

function addNodeActs(parent: Command): void {
  asAct(parent.command('evict'))
    .description('remove a node from the sync set, and bar it from election until an operator clears it')
    .argument('<node>')
    .option(...YES)
    .action(guarded(async (node, options) => (await import('./switches.ts')).evict(node, options)))
  asAct(parent.command('clear'))
    .description('lift the bar on a node, so that it can be elected again')
    .argument('<node>')
    .option(...YES)
    .action(guarded(async (node, options) => (await import('./switches.ts')).clear(node, options)))
}

function addPause(program: Command): void {
  asAct(program.command('pause'))
    .description('prevent any change of master for a limited time, also when the master fails')
    .argument('<cluster>')
    .requiredOption('--for <span>', 'length of the pause, such as 90s, 15m or 2h; at most 7d')
    .action(guarded(async (cluster, options) => (await import('./standing.ts')).pause(cluster, options)))
  asAct(program.command('resume'))
    .description('end a pause')
    .argument('<cluster>')
    .action(guarded(async (cluster, options) => (await import('./standing.ts')).resume(cluster, options)))
}

function addLooks(program: Command): void {
  asOperator(program.command('explain'))
    .description('show whether the cluster could fail over now, to which node, and what is missing')
    .argument('<cluster>')
    .action(guarded(async (cluster, options) => (await import('../inspect/explain.ts')).explain(cluster, options)))
  asOperator(program.command('events'))
    .description('show the event log of a cluster, oldest event first')
    .argument('<cluster>')
    .option('--follow', 'wait for new events and show them')
    .option('--after <number>', 'show only events after this number', number)
    .option(
      '--kind <kinds>',
      'show only events of these kinds, separated by commas, such as granted,switchover-done',
      list,
    )
    .option('--last <count>', 'show only this many events, the newest ones', number)
    .action(guarded(async (cluster, options) => (await import('../inspect/events.ts')).events(cluster, options)))
}

function addRecovery(recovery: Command): void {
  asAct(recovery.command('confirm-fenced'))
    .description('confirm that the hosts of the lost master and standby are switched off or disconnected')
    .argument('<cluster>')
    .option(...YES)
    .action(guarded(async (cluster, options) => (await import('./standing.ts')).confirmFenced(cluster, options)))
  asAct(recovery.command('allow-data-loss'))
    .description('let a node take over once, although it lacks records of the lost nodes')
    .argument('<node>')
    .option(...YES)
    .action(guarded(async (node, options) => (await import('./standing.ts')).allowDataLoss(node, options)))
  asAct(recovery.command('end'))
    .description('end a recovery that cannot finish by itself; the cluster votes at once')
    .argument('<cluster>')
    .option(...YES)
    .action(guarded(async (cluster, options) => (await import('./standing.ts')).endRecovery(cluster, options)))
}

function addRestore(restore: Command): void {
  asAct(restore.command('freeze'))
    .description('freeze the registry: no other node can take over until the generation is raised')
    .argument('<cluster>')
    .option(...YES)
    .action(guarded(async (cluster, options) => (await import('./standing.ts')).freeze(cluster, options)))
  asAct(restore.command('raise-generation'))
    .description('start a new generation of the registry from the records of the nodes')
    .argument('<cluster>')
    .option('--to <generation>', 'new generation (default: one more than recorded)', number)
    .option(
      '--bar <node>',
      'bar this node again (if it was evicted, use `baton evict` first); repeat it for more nodes',
      collect,
    )
    .option('--order <node>', 'order the replacement of this node again; repeat it for more nodes', collect)
    .option(...YES)
    .action(guarded(async (cluster, options) => (await import('./standing.ts')).raiseGeneration(cluster, options)))
  asAct(restore.command('accept-incomplete'))
    .description('do not wait for nodes that have not shown their records')
    .argument('<cluster>')
    .option(...YES)
    .action(guarded(async (cluster, options) => (await import('./standing.ts')).acceptIncomplete(cluster, options)))
}

function number(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('It must be a whole number.')
  return Number(text)
}
