/** Commands that are typed on the host of a node. */
import { type Command, Option } from 'commander'
import { GIVE_UP } from '../give-up.ts'
import { collect, duration, lazy, type ParsedOptions, takingJoinToken, wholeNumber } from '../options.ts'
import { addRun } from './run-options.ts'

export const HEADING = 'Run a node:'

export type Options = ParsedOptions<typeof addCommands>

export function addCommands(program: Command) {
  return {
    join: addJoin(program),
    run: addRun(program),
    canStop: addCanStop(program),
    config: addConfig(program),
    key: addKey(program),
    backup: addBackup(program),
    archive: addArchive(program),
    compact: addCompact(program),
    rebuild: addRebuild(program),
    engine: addEngine(program),
    cometbft: addCometbft(program),
  }
}

function addJoin(program: Command) {
  const command = takingJoinToken(program.command('join'))
    .description('add this host to a running network as a new node; after a crash, run the same command again')
    .requiredOption('--data <folder>', 'folder for the key, certificate, configuration and data of the node')
    .requiredOption('--host <name>', 'name or address at which the other hosts reach this host')
    .option('--node <name>', 'name of the new node (default: the one in the token)')
    .option('--site <name>', 'site of this host (default: the one in the token)')
    .option('--base-port <port>', 'port for peers; the next port is for clients (default: 7100)', wholeNumber)
    .option(
      '--priority <number>',
      'among equally suitable nodes, the one with the highest priority becomes master',
      wholeNumber,
      50,
    )
    .option('--json', 'print one JSON object')
  command.action(lazy(async () => (await import('./join.ts')).join))
  return command
}

function addCanStop(program: Command) {
  const command = program
    .command('can-stop')
    .description(
      'fail unless the cluster can lose this node now; after a yes, its other nodes get a no until this one is back',
    )
    .option('--url <address>', 'API address of the node, host:port (default: $BATON_URL, or the node of this host)')
    .option('--wait <span>', 'wait this long for a yes, such as 90s or 10m', duration)
    .option('--look', 'only ask, and leave the turn to other nodes')
    .option('--json', 'print the answer of the node')
  command.action(lazy(async () => (await import('./can-stop.ts')).canStop))
  return command
}

function addConfig(program: Command) {
  const config = program.command('config').description('check the configuration of a node, or close its API')
  const file = ['[file]', 'the TOML file of a node', 'baton.toml'] as const
  config
    .command('check')
    .description('check a configuration and the files that it names, and list all problems')
    .argument(...file)
    .option('--json', 'print one JSON object')
    .action(lazy(async () => (await import('./config-check.ts')).configCheck))
  const secure = config
    .command('secure')
    .description('give the API of a node TLS and tokens, as a new node has them; it takes effect at the next start')
    .argument(...file)
    .option('--authority-url <url>', 'also change the address of the control plane to this one, with https://')
    .option('--json', 'print one JSON object')
  secure.action(lazy(async () => (await import('./config-secure.ts')).configSecure))
  return { secure }
}

function addKey(program: Command) {
  const key = program.command('key').description('create, show and replace keys')
  const create = key
    .command('create')
    .description(
      'create an Ed25519 key (file mode 0600) for a client, a node or the control plane or, with --passphrase, for an owner',
    )
    .requiredOption('--out <file>', 'file to write; an existing file is never overwritten')
    .option(
      '--passphrase',
      'encrypt the key; the passphrase is asked for, or read from the file in $BATON_PASSPHRASE_FILE',
    )
    .option('--json', 'print the public key as one JSON object')
  create.action(lazy(async () => (await import('./key-create.ts')).keyCreate))
  key
    .command('show')
    .description('print a key as an account with a checksum, and as a public key; needs no network')
    .argument('<key>', 'key file, also PEM with only the public key; account or public key')
    .option('--json', 'print one JSON object')
    .action(lazy(async () => (await import('./key-show.ts')).keyShow))
  const rotate = key
    .command('rotate')
    .description('create the next key of a node, for the owner to certify; the current key stays in use')
    .requiredOption('--config <file>', 'the TOML file of the node')
    .option('--json', 'print the public key as one JSON object')
  rotate.action(lazy(async () => (await import('./key-rotate.ts')).keyRotate))
  const install = key
    .command('install')
    .description('install a new certificate and its key on a node; stop the node first')
    .requiredOption('--config <file>', 'the TOML file of the node')
    .requiredOption('--certificate <file>', 'file written by `baton node certify`')
    .option(
      '--notices <file>',
      'file written by `baton node replace-key` or `baton owner changes`; the node passes it on to the other nodes',
    )
    .option('--json', 'print one JSON object')
  install.action(lazy(async () => (await import('./key-install.ts')).keyInstall))
  return { create, rotate, install }
}

function addBackup(program: Command) {
  const command = program
    .command('backup')
    .description('copy the data of a node, also while it runs; the copy has no private key')
    .argument('[data]', 'data folder of the node, in place of --config')
    .requiredOption('--out <folder>', 'new folder for the copy, or - for a verified tar file on standard output')
    .option('--keep <count>', 'add a verified copy to the folder of --out, and keep so many there', wholeNumber)
    .option('--max-age <duration>', 'from now on, the node raises an alert when its newest backup is older, such as 2d')
    .option('--config <file>', 'the TOML file of the node')
    .option('--incomplete', 'save what is left of a crashed node whose folder has lost its latest commits')
    .option('--json', 'print one JSON object')
  command.action(lazy(async () => (await import('./backup.ts')).backup))
  return command
}

function addArchive(program: Command) {
  const command = program
    .command('archive')
    .description('write the blocks of a backup, or of a stopped node, into an archive')
    .argument('<folder>', 'backup or data folder')
    .requiredOption('--out <folder>', 'the archive; files that it has are checked, and not written again')
    .option('--genesis <file>', 'genesis document', 'genesis.json')
    .option('--json', 'print one JSON object')
  command.action(lazy(async () => (await import('./archive.ts')).archive))
  return command
}

function addCompact(program: Command) {
  const command = program
    .command('compact')
    .description('give the room of dropped blocks back to the file system; stop the node first')
    .requiredOption('--config <file>', 'the TOML file of the node')
    .option('--json', 'print one JSON object')
  command.action(lazy(async () => (await import('./compact.ts')).compact))
  return command
}

function addRebuild(program: Command) {
  const command = program
    .command('rebuild')
    .description(
      "put a node's database aside, so that it gets the chain again from its peers or from a backup; stop the node first",
    )
    .requiredOption('--config <file>', 'the TOML file of the node')
    .option('--from <backup>', 'verify this backup of the node, and restore it')
    .option('--yes', 'do not ask for confirmation')
    .option(...GIVE_UP)
    .option('--json', 'print one JSON object')
  command.action(lazy(async () => (await import('./rebuild.ts')).rebuild))
  return command
}

const listOf = (text: string) => text.split(',').map((name) => name.trim())
const CONTROL_PLANE = ['--authority-url <url>', 'address of a control plane; needed only with two hosts'] as const

function presetOption() {
  return new Option('--preset <name>', 'timing between the hosts')
    .choices(['fast', 'lan', 'metro', 'wan'])
    .default('metro')
}

function addEngine(program: Command) {
  const init = program
    .command('engine')
    .description('put a member of your own consensus under Baton')
    .command('init')
    .description('write a cluster whose master runs your program, and keeps its write-ahead log')
    .argument('<program...>', 'the program and its arguments, after --')
    .requiredOption('--name <name>', 'name of the cluster, which the program gets in BATON_CLUSTER')
    .requiredOption(
      '--hosts <names>',
      'hosts, separated by commas; HOST:PORT for other ports than 7100 and 7101',
      listOf,
    )
    .option(
      '--probe <command>',
      'shell command that fails while the member does not work, or a standby could not take over',
    )
    .option('--out <folder>', 'folder to write into (default: the name)')
    .option(...CONTROL_PLANE)
    .addOption(presetOption())
    .option('--json', 'print one JSON object')
  init.action(lazy(async () => (await import('./engine-init.ts')).engineInit))
  return { init }
}

function addCometbft(program: Command) {
  const group = program.command('cometbft').description('bring a CometBFT validator under Baton, and back')
  const shared = (command: Command) =>
    command
      .requiredOption('--config <file>', 'the TOML file of the node')
      .option('--yes', 'do not ask for confirmation')
      .option('--json', 'print one JSON object')
  const init = group
    .command('init')
    .description('write a cluster for a validator: one folder for each host, with a CometBFT node of the same chain')
    .argument('<home>', 'folder of the validator; it is only read')
    .requiredOption('--program <name>', 'the daemon of the chain, such as gaiad or cometbft')
    .requiredOption(
      '--hosts <names>',
      "hosts, separated by commas, the validator's first; HOST:PORT for other ports than 7100 to 7104",
      listOf,
    )
    .option(
      '--key <file>',
      'for a validator with a remote signer: its priv_validator_key.json, or the softsign key of tmkms; for shares or an HSM, a file with its public key is enough',
    )
    .option(
      '--shares',
      'put the key on no host: each node gets a share, or a shard of Horcrux, with add-share (default from three hosts on)',
    )
    .option('--whole-key', 'put the whole key on every host, in place of shares')
    .option('--hsm <uri>', 'sign with the key in an HSM that this PKCS#11 URI names')
    .option(
      '--daemons <names>',
      'run the daemons on these hosts, one for each of --hosts, which then only sign; HOST:PORT for other ports than 7102 to 7105',
      listOf,
    )
    .option(
      '--trust-network',
      'with --daemons: only the signers can reach these addresses, and only the daemons can answer there',
    )
    .option('--out <folder>', 'folder to write into', 'cluster')
    .option(...CONTROL_PLANE)
    .addOption(presetOption())
    .option('--json', 'print one JSON object')
  init.action(lazy(async () => (await import('./cometbft-init.ts')).cometbftInit))
  const adopt = shared(group.command('adopt'))
    .description('stop a validator between two blocks, or take over from its stopped signer, and let the cluster sign')
    .argument('[home]', 'folder of the CometBFT node that has signed so far; not needed with --sign-state')
    .option(
      '--sign-state <file>',
      'state file of a stopped signer: Horcrux, tmkms or CometBFT; repeat it for each file of each cosigner',
      collect,
    )
  adopt.action(lazy(async () => (await import('./cometbft.ts')).adopt))
  const onNode = (name: string) =>
    group
      .command(name)
      .requiredOption('--config <file>', 'the TOML file of the node')
      .option('--json', 'print one JSON object')
  const stop = onNode('stop')
    .description('stop the CometBFT process of a node until `start`, as for a snapshot; the node runs on')
    .option('--force', 'also on the master, whose validator then misses blocks')
  stop.action(lazy(async () => (await import('./cometbft-process.ts')).stop))
  onNode('start')
    .description('let a node start its CometBFT process again after `stop`')
    .action(lazy(async () => (await import('./cometbft-process.ts')).start))
  onNode('restart')
    .description('end the CometBFT process of a running node, which starts it again; a master hands over if it can')
    .action(lazy(async () => (await import('./cometbft-process.ts')).restart))
  const split = group
    .command('split')
    .description("split a validator's key into shares, one file for each node; run it where the backup of the key is")
    .argument('<key>', 'the file with the whole key, such as priv_validator_key.json; it is only read')
    .requiredOption('--nodes <names>', 'all nodes of the cluster, separated by commas', listOf)
    .option('--threshold <n>', 'how many must sign (default: the smallest majority)', wholeNumber)
    .option('--out <folder>', 'folder to write into', 'shares')
    .option('--json', 'print one JSON object')
  split.action(lazy(async () => (await import('./cometbft-shares.ts')).split))
  const addShare = group
    .command('add-share')
    .description('give a node its share of the key, also while it runs; the file is then deleted')
    .argument('<file>', 'the file that split has written for this node, or the shard of one cosigner of Horcrux')
    .requiredOption('--config <file>', 'the TOML file of the node')
    .option('--json', 'print one JSON object')
  addShare.action(lazy(async () => (await import('./cometbft-shares.ts')).addShare))
  const release = shared(group.command('release'))
    .description('give the key back to the CometBFT node; stop all nodes of the cluster first')
    .option(
      '--signed-up-to <height[/round]>',
      'the last place that the validator can have signed, if this node does not know',
    )
    .option(
      '--fenced <nodes>',
      'nodes that are off for good and whose hosts do not answer, separated by commas',
      listOf,
    )
    .option(
      '--sign-state <file>',
      'what `state --json` has printed on another stopped node; needed for each unless this node has stopped last',
      collect,
    )
  release.action(lazy(async () => (await import('./cometbft.ts')).release))
  shared(group.command('confirm-fenced'))
    .description('let a cluster sign again that does not know all that its validator has signed')
    .option(
      '--signed-up-to <height[/round]>',
      'the last place that the validator can have signed, for a chain that has stalled',
    )
    .action(lazy(async () => (await import('./cometbft.ts')).confirmFenced))
  const state = group
    .command('state')
    .description('show what the validator has signed in each chain; the node may run, or be stopped')
    .requiredOption('--config <file>', 'the TOML file of the node')
    .option('--json', 'print one JSON object')
  state.action(lazy(async () => (await import('./cometbft-chains.ts')).state))
  const fork = group
    .command('fork')
    .description('let the validator sign in a chain with a new id, and keep the sign state of the old one')
    .requiredOption('--config <file>', 'the TOML file of the node')
    .requiredOption('--from <id>', 'the chain in which it has signed so far')
    .requiredOption('--to <id>', 'the chain whose genesis the daemon of this node has now')
    .option('--yes', 'do not ask for confirmation')
    .option('--json', 'print one JSON object')
  fork.action(lazy(async () => (await import('./cometbft-chains.ts')).fork))
  return { init, adopt, stop, split, addShare, release, state, fork }
}
