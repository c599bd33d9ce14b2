/** Commands that sign with the key of an owner, most of them on an offline machine (ID1–ID3, ID8). */

import { type Command, Option, type OptionValues } from 'commander'
import { URL_HELP } from '../../client/node-urls.ts'
import { GIVE_UP } from '../give-up.ts'
import { proposing } from '../members/commands.ts'
import {
  collect,
  duration,
  externalKeyOptions,
  lazy,
  OWNER_KEY_OPTION,
  type ParsedOptions,
  period,
  signerHelp,
  takingJoinToken,
  wholeNumber,
  wholeNumberFromZero,
} from '../options.ts'

/** For what can never be undone. */
const DRY_RUN = ['--dry-run', 'show what would end, and change nothing'] as const
const YES = ['--yes', 'do not ask for confirmation; needed without a terminal'] as const

const LEDGER_URL_HELP =
  'API address of a node, for the change on the ledger (default: $BATON_URL, the context, or the masters)'

export const HEADING = 'Sign as the owner of a cluster:'

export type Options = ParsedOptions<typeof addCommands>

export function addCommands(program: Command) {
  return {
    node: addNode(program),
    token: addToken(program),
    operator: addOperator(program),
    owner: addOwner(program),
    authority: addAuthority(program),
    rules: addRules(program),
    application: addApplication(program),
    policy: addPolicy(program),
  }
}

function addNode(program: Command) {
  const node = program.command('node').description('list, replace, certify and revoke nodes')
  const list = node
    .command('list')
    .description('list the nodes of the network with role, site, state and expiry of the certificate')
    .option('--genesis <file>', 'genesis document of the network', 'genesis.json')
    .requiredOption('--authority-url <url>', 'address of the control plane')
    .option(
      '--token <file>',
      'file with an operator token of any cluster (default: $BATON_OPERATOR_TOKEN_FILE, or the context)',
    )
    .option('--cluster <name>', 'only this cluster')
    .option('--json', 'print one JSON object for each node')
  list.action(lazy(async () => (await import('./node-list.ts')).nodeList))
  const certify = signed(node.command('certify'))
    .description('sign a certificate for a node, with a new key, another site or a longer validity')
    .requiredOption('--out <file>', 'file to write; an existing file is never overwritten')
    .option('--certificate <file>', 'current certificate of the node: its values apply unless an option replaces them')
    .option('--cluster <name>', 'cluster of the node')
    .option('--node <name>', 'name of the node')
    .option('--site <name>', 'site of the node')
    .option('--key <key>', 'public key of the node')
    .addOption(period('--valid-for <time>', 'how long the certificate is valid', '1y'))
    .addOption(period('--renew-for <time>', 'how long the node may renew it', '5y'))
    .option('--json', 'print one JSON object')
  certify.action(lazy(async () => (await import('./node-certify.ts')).nodeCertify))
  const replace = signed(node.command('replace'))
    .description(
      'replace a lost host; ends its key, and writes the file with which a new host joins under the same name',
    )
    .argument('<node>', 'name of the lost node')
    .requiredOption('--cluster <name>', 'cluster of the owner')
    .requiredOption('--out <file>', 'new secret file, for `baton join --token-file` on the new host')
    .option(
      '--host <name>',
      'the new host, needed for an arbiter node; HOST:PORT for other ports than those from 7100 on',
    )
    .option(
      '--config <file>',
      'for an arbiter node: the TOML file of a node that remains, in its folder or a copy of it',
    )
    .option(
      '--daemon <name>',
      "where a validator's daemons run apart: that of the lost node, as in `cometbft init --daemons`",
    )
    .option('--site <name>', 'site of the new host (default: that of the lost one)')
    .option('--reason <text>', 'reason, which is public', 'the host was replaced')
    .option('--authority-url <url>', 'address of the control plane (default: $BATON_AUTHORITY_URL, or the context)')
    .option(
      '--url <address>',
      'for an arbiter node: API address of a node that remains; repeat it for each (default: from --config)',
      collect,
    )
    .option('--force', 'also if the node still runs, as on a compromised host')
    .option(...GIVE_UP)
    .option(...DRY_RUN)
    .option(...YES)
    .option('--json', 'print one JSON object')
  replace.action(lazy(async () => (await import('./node-replace.ts')).nodeReplace))
  const revoke = revoking(node.command('revoke'))
    .description(
      'revoke the key of a node permanently; with --join-token, revoke a join token and all nodes that joined with it',
    )
    .argument('[node]', 'name of the node')
    .option('--key <key>', 'public key of the node (default: the one that the control plane lists)')
    .option('--certificate <file>', 'certificate of the node, in place of its public key')
    .option('--join-token <id>', 'id of a join token, instead of a node')
    .option(...GIVE_UP)
  revoke.action(lazy(async () => (await import('./node-revoke.ts')).nodeRevoke))
  const replaceKey = announcing(node.command('replace-key'), 'the change')
    .description('give an arbiter node a new key, after its disk or key was lost or stolen')
    .argument('<node>', 'name of the node in genesis')
    .requiredOption('--key <key>', 'new public key of the node, as `baton key rotate` prints it on its host')
  replaceKey.action(lazy(async () => (await import('./node-replace-key.ts')).nodeReplaceKey))
  const send = node
    .command('send')
    .description(
      'send what an owner has signed offline: a revocation, a new key of an owner or an arbiter node, or new keys of the authority',
    )
    .argument(
      '<file>',
      'file written by `baton node revoke --out`, `node replace-key --out`, `owner rotate-key` or `authority sign`',
    )
    .option('--genesis <file>', 'genesis document of the network', 'genesis.json')
    .requiredOption('--authority-url <url>', 'address of the control plane')
    .option('--json', 'print one JSON object')
    .option('--out <file>', 'for a new owner key: file that later commands need as --owner-changes')
    .option('--url <address>', `for a new owner key: ${LEDGER_URL_HELP}`, collect)
    .option(...DRY_RUN)
    .option(...YES)
  send.action(lazy(async () => (await import('./node-send.ts')).noticeSend))
  return { list, certify, replace, revoke, replaceKey, send }
}

function addToken(program: Command) {
  const token = program.command('token').description('create and show join tokens')
  const create = signed(token.command('create'))
    .description('create a join token, offline; anyone who has it can add nodes to the cluster until it expires')
    .requiredOption('--cluster <name>', 'cluster that the nodes join')
    .requiredOption('--authority-url <url>', 'address of the control plane')
    .option('--site <name>', 'site that the nodes must be at (default: any)')
    .option('--node <name>', 'name that the node must have (default: any new name)')
    .option('--uses <count>', 'how many nodes may join with the token', wholeNumber, 1)
    .addOption(period('--expires <time>', 'how long the token is valid: 30m, 1h, 2d', '1h'))
    .addOption(period('--renew-for <time>', 'how long the nodes may renew their certificates', '5y'))
    .option('--out <file>', 'new file for the token, with mode 0600 (default: standard output)')
    .option('--json', 'print one JSON object')
  create.action(lazy(async () => (await import('./token-create.ts')).tokenCreate))
  takingJoinToken(token.command('show'))
    .description('show the content of a join token, without its secret')
    .option('--json', 'print one JSON object')
    .action(lazy(async () => (await import('./token-show.ts')).tokenShow))
  return { create }
}

function addOperator(program: Command) {
  const operator = program.command('operator').description('create and revoke operator tokens')
  const create = signed(operator.command('create'))
    .description(
      'create the token and the context of an operator or a program, offline, with the owner key of a cluster',
    )
    .requiredOption('--cluster <name>', 'cluster that the token is for')
    .requiredOption('--role <role>', 'client (only the API of the nodes), viewer, operator or owner')
    .requiredOption('--name <text>', 'person or program that uses the token; the event log shows this name')
    .requiredOption('--expires <when>', 'period such as 30d, or a time such as 2026-11-30T02:00:00Z')
    .requiredOption(
      '--out <file>',
      'new file for the token, such as NAME.token; the context is written beside it, as NAME.context.json',
    )
    .option(
      '--url <address>',
      'for the context: API address of a node; repeat it for more (default: those of the founding)',
      collect,
    )
    .option('--authority-url <url>', 'for the context: address of the control plane (default: that of the founding)')
    .option('--json', 'print one JSON object')
  create.action(lazy(async () => (await import('./operator-create.ts')).operatorCreate))
  revoking(operator.command('revoke'))
    .description('revoke an operator token permanently')
    .argument('<id>', 'id of the token, as `baton operator create` and the event log show it')
    .action(lazy(async () => (await import('./operator-revoke.ts')).operatorRevoke))
  return { create }
}

function addOwner(program: Command) {
  const owner = program.command('owner').description('replace the key of an owner')
  const changes = addOwnerChanges(owner)
  const object = addClaimEnds(owner)
  const rotateKey = signed(owner.command('rotate-key'))
    .option('--new-signer-command <command>', signerHelp('--new-owner-key'))
    .option('--new-public-key <key>', 'with --new-signer-command: its public key, or a PEM file with it')
    .description(
      'replace the key --owner-key, at once on the ledger; for all else both keys are valid until --window ends; after a crash, run the same command again',
    )
    .requiredOption('--cluster <name>', 'cluster of this owner')
    .option('--new-owner-key <file>', 'new key, a file written by `baton key create --passphrase`')
    .option(
      '--authority-url <url>',
      'address of the control plane, which records the change (default: none; work offline, for `baton node send`)',
    )
    .addOption(period('--window <time>', 'how long the old key stays valid beside the new one: 10m, 2d, 1y', '30d'))
    .requiredOption(
      '--out <file>',
      'file that later commands need as --owner-changes; an existing file is extended. Offline: a new file for `baton node send`',
    )
    .option('--url <address>', LEDGER_URL_HELP, collect)
    .option(
      '--minter-until <height>',
      'offline: last height at which the ledger takes the change, at most 100,000 ahead; needed where transactions of format 1 are refused',
      wholeNumber,
    )
    .option('--dry-run', 'show what would be done, and change nothing')
    .option('--json', 'print one JSON object')
  rotateKey.action(lazy(async () => (await import('./owner-rotate-key.ts')).ownerRotateKey))
  return { changes, object, rotateKey }
}

function addClaimEnds(owner: Command) {
  const ending = (name: string) =>
    externalKeyOptions(owner.command(name).option(...OWNER_KEY_OPTION), '--owner-key')
      .requiredOption('--cluster <name>', 'cluster of this owner')
      .option('--url <address>', URL_HELP, collect)
      .option('--genesis <file>', 'genesis document of the network', 'genesis.json')
      .option('--json', 'print one JSON object')
  const object = ending('object').description('keep your owner key, which the other members have declared lost')
  object.action(lazy(async () => (await import('./owner-object.ts')).ownerObject))
  ending('take-over')
    .description(
      'replace a lost owner key by the new one that the other members have agreed on, after the waiting time',
    )
    .action(lazy(async () => (await import('./owner-take-over.ts')).ownerTakeOver))
  return object
}

function addOwnerChanges(owner: Command) {
  const command = owner
    .command('changes')
    .description(
      'write all key changes and revocations that owners have signed since genesis, for commands on an offline machine',
    )
    .option('--genesis <file>', 'genesis document of the network', 'genesis.json')
    .requiredOption('--authority-url <url>', 'address of the control plane')
    .requiredOption('--out <file>', 'file to write; an existing file is never overwritten')
    .option('--json', 'print one JSON object')
  command.action(lazy(async () => (await import('./owner-changes.ts')).ownerChanges))
  return command
}

function addAuthority(program: Command) {
  const authority = program
    .command('authority')
    .description('replace the keys of the authority, which signs the grants')
  const propose = authority
    .command('propose')
    .description('write a proposal of valid authority keys, for the owners to sign')
    .option('--genesis <file>', 'genesis document of the network', 'genesis.json')
    .requiredOption('--sequence <number>', 'number of this change: 1 for the first, then one more each time', Number)
    .requiredOption('--keys <keys>', 'public keys that are valid from now on, separated by commas', (text) =>
      text.split(','),
    )
    .option('--retire <keys>', 'public keys that may sign no new grants, separated by commas', (text) =>
      text.split(','),
    )
    .option(
      '--authority-url <url>',
      'address of the control plane, which knows the present members, and the last grants of the keys to retire',
    )
    .option('--owner-changes <file>', 'without --authority-url: the changes of the members, from `baton owner changes`')
    .requiredOption('--out <file>', 'file to write; an existing file is never overwritten')
    .option('--json', 'print one JSON object')
  propose.action(lazy(async () => (await import('./authority.ts')).authorityPropose))
  const sign = signed(authority.command('sign'))
    .description(
      'sign a proposal as the owner of a cluster; it takes effect once the owners of more than two thirds of the clusters have signed',
    )
    .argument('<file>', 'file written by `baton authority propose`')
    .requiredOption('--cluster <name>', 'cluster of this owner')
    .requiredOption('--out <file>', 'file to write; an existing file is never overwritten')
    .option('--json', 'print one JSON object')
  sign.action(lazy(async () => (await import('./authority.ts')).authoritySign))
  return { propose, sign }
}

function addRules(program: Command) {
  const rules = program
    .command('rules')
    .description('show the version of the ledger rules that the chain follows, and vote for a new one')
  const show = rules
    .command('show', { isDefault: true })
    .description('show the version in force, the newest one that the node knows, and the votes of the members')
    .option('--url <address>', URL_HELP, collect)
    .option('--json', 'print one JSON object')
  show.action(lazy(async () => (await import('./rules-show.ts')).rulesShow))
  const vote = signed(rules.command('vote'))
    .description(
      'vote as the owner of a cluster; the version begins when more than two thirds of the members have voted for the same height',
    )
    .argument('<version>', 'new version of the ledger rules', wholeNumber)
    .requiredOption('--at <height>', 'first height with this version, the same for all members', wholeNumber)
    .option('--url <address>', URL_HELP, collect)
    .option(
      '--dry-run',
      'check the height and the nodes, say what the version means for clients, and send nothing; needs no key',
    )
    .option('--yes', 'vote although some nodes do not answer, or although the height is close')
    .option('--json', 'print one JSON object')
  vote.action(lazy(async () => (await import('./rules-vote.ts')).rulesVote))
  return { show, vote }
}

function addApplication(program: Command) {
  const group = program
    .command('application')
    .description('change the module of the application: show, try, install, vote')
  const config = ['--config <file>', 'the TOML file of the node'] as const
  const show = group
    .command('show', { isDefault: true })
    .description('show the module in force, the votes of the members, and which nodes have each module')
    .option('--url <address>', URL_HELP, collect)
    .option('--json', 'print one JSON object')
  show.action(lazy(async () => (await import('./application-show.ts')).applicationShow))
  const tryOut = group
    .command('try')
    .description('execute the latest blocks of a node with a module, and show what differs; the node can run meanwhile')
    .argument('<file>', 'the module')
    .requiredOption(...config)
    .option('--blocks <count>', 'how many of the latest blocks', wholeNumber, 5_000)
    .option('--json', 'print one JSON object')
  tryOut.action(lazy(async () => (await import('./application-try.ts')).applicationTry))
  const install = group
    .command('install')
    .description('copy modules into the data folder of a node; a running node loads them within a second')
    .argument('<files...>', 'the modules')
    .requiredOption(...config)
    .option('--json', 'print one JSON object')
  install.action(lazy(async () => (await import('./application-install.ts')).applicationInstall))
  const vote = signed(group.command('vote'))
    .description(
      'vote as the owner of a cluster; a module begins when more than two thirds of the members have voted for it and the same height',
    )
    .argument('<file>', 'the module')
    .requiredOption('--at <height>', 'first height with this module, the same for all members', wholeNumber)
    .option('--url <address>', URL_HELP, collect)
    .option('--yes', 'vote although some nodes lack the module or do not answer, or although the height is close')
    .option('--json', 'print one JSON object')
  vote.action(lazy(async () => (await import('./application-vote.ts')).applicationVote))
  return { show, try: tryOut, install, vote }
}

function addPolicy(program: Command) {
  const policy = program.command('policy').description('show and change the policies of clusters and of the network')
  const asking = <Args extends unknown[], Given extends OptionValues>(command: Command<Args, Given>) =>
    command
      .option('--authority-url <url>', 'address of the control plane (default: $BATON_AUTHORITY_URL)')
      .option('--url <address>', 'API address of a node of the cluster, in place of the control plane', collect)
      .option('--json', 'print JSON')
  const dryRun = ['--dry-run', 'show what would change, and change nothing'] as const
  const show = asking(policy.command('show', { isDefault: true }))
    .description('show the policies in force, and the nodes that lack them')
    .option('--genesis <file>', 'genesis document of the network', 'genesis.json')
    .option('--cluster <name>', 'only this cluster')
  show.action(lazy(async () => (await import('./policy-show.ts')).policyShow))
  const change = asking(signed(policy.command('change')))
    .description('change the policy of your cluster while it runs; what no option names stays as it is')
    .requiredOption('--cluster <name>', 'cluster of the owner')
    .requiredOption('--reason <text>', 'reason, which is public')
    .addOption(new Option('--preset <name>', 'timing between the hosts').choices(['fast', 'lan', 'metro', 'wan']))
    .option('--heartbeat-ms <ms>', 'time between heartbeats, in place of that of the preset', wholeNumber)
    .option('--suspect-after-ms <ms>', 'silence after which a master is suspected', wholeNumber)
    .option('--master-ttl-ms <ms>', 'silence after which the arbiter gives a master up', wholeNumber)
    .addOption(
      new Option('--durability <kind>', 'whether a master goes on without a standby').choices([
        'preferred',
        'required',
      ]),
    )
    .option('--standbys <n>', 'standbys that must have a log entry on disk', wholeNumberFromZero)
    .addOption(new Option('--recovery <kind>', 'who lets the cluster recover').choices(['automatic', 'operator']))
    .option('--recover-after <time>', 'silence of the whole sync set before a recovery, such as 30s', duration)
    .option('--settle-time <time>', 'wait before an unforced switch back, such as 5m', duration)
    .option('--switches-per-hour <n>', 'unforced switches away from a living master', wholeNumber)
    .addOption(new Option('--bars-end <kind>', 'what ends the quarantine of a node').choices(['verified', 'operator']))
    .option('--free-places', 'let replaced policies and revocations of expired tokens free their slots')
    .option('--out <file>', 'file for the signed policy; without an address, it is sent later with `baton policy send`')
    .option(...dryRun)
  change.action(lazy(async () => (await import('./policy-change.ts')).policyChange))
  const propose = proposing(policy.command('propose'))
    .description(
      'write a change of the policy of the network, which the owners sign with `baton member sign`; needs no key',
    )
    .option('--heartbeat-block <time>', 'how often an idle chain makes a block, such as 30s', duration)
    .option('--preferred-site <name>', 'where the chain continues in a split, if both sides could')
    .option('--no-preferred-site', 'prefer no site any more')
    .option('--audit <file>', 'JSON with the whole policy for errors of masters; what it leaves out has its default')
    .option(
      '--owner-key-wait <time>',
      'how long an owner can object to a claim that its key is lost, such as 7d',
      duration,
    )
  propose.action(lazy(async () => (await import('./policy-propose.ts')).policyPropose))
  const send = asking(policy.command('send'))
    .description('check and send a policy that was signed on an offline machine')
    .argument('<file>', 'file written by `baton policy change --out`')
    .option('--genesis <file>', 'genesis document of the network', 'genesis.json')
    .option(...dryRun)
  send.action(lazy(async () => (await import('./policy-send.ts')).policySend))
  return { show, change, propose, send }
}

export type NoticeOptions = ParsedOptions<typeof revoking>

function revoking(command: Command) {
  return announcing(command, 'the revocation')
}

/** Options of a command that makes a permanent statement of an owner. */
function announcing(command: Command, what: string) {
  return signed(command)
    .requiredOption('--cluster <name>', 'cluster of the owner')
    .requiredOption('--reason <text>', 'reason, which is public')
    .option('--authority-url <url>', `address of the control plane, to send ${what} at once`)
    .option('--url <address>', `API address of a node, to send ${what} without a control plane`, collect)
    .option('--out <file>', `file for ${what}, to be sent later with \`baton node send\``)
    .option(...DRY_RUN)
    .option(...YES)
    .option('--json', 'print one JSON object')
}

/** Options of every command that signs with the key of an owner. */
function signed(command: Command) {
  return command
    .option('--genesis <file>', 'genesis document of the network', 'genesis.json')
    .option(...OWNER_KEY_OPTION)
    .option('--signer-command <command>', signerHelp('--owner-key'))
    .option(
      '--owner-changes <file>',
      'file written by `baton owner rotate-key` or `baton owner changes`; needed if the owner key is newer than genesis',
    )
}
