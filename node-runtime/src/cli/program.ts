import { Command, type CommanderError, InvalidArgumentError, Option } from 'commander'
import { guarded, list } from '../program/command-io.ts'
import { EXIT_USAGE } from '../program/exit-status.ts'
import { VERSION } from '../program/version.ts'
import { addControlPlane } from './create/commands.ts'
import { ENCODING_OPTION, encodingOption } from './encoding-option.ts'
import { addExamples, HELP } from './help.ts'
import { collect, DEFAULT_URL, URL_HELP } from './node-urls.ts'
import { addOperations, OPERATIONS } from './operate/commands.ts'
import { addAuthority, addJoin, addOwner, addRules, addToken } from './owner/commands.ts'

const STATUS_URL_HELP = `API address of any node, host:port; several show only these nodes (default: $BATON_URL, the node of this host, or ${DEFAULT_URL})`

/** @param argv the arguments after the script name; the demo is loaded only when it or the help is requested */
export async function buildProgram(argv: readonly string[]): Promise<Command> {
  const program = new Command('baton')
    .description('High availability for permissioned blockchains: keeps the cluster of each member online.')
    .version(VERSION, '-V, --version')
    .showHelpAfterError('(see `baton --help`)')
    .configureHelp(HELP)
    .exitOverride(exitAsUsage)

  if (![...COMMANDS, ...OPERATIONS].includes(argv[0] ?? '')) {
    const { registerDemo } = await import('./create/demo.ts')
    registerDemo(program)
  }
  addNetwork(program)
  addControlPlane(program, exitAsUsage)
  addConfig(program)
  addKey(program)
  addToken(program, exitAsUsage, wholeNumber)
  addJoin(program, wholeNumber)
  addAuthority(program, exitAsUsage)
  addOwner(program, exitAsUsage, wholeNumber)
  addRun(program)
  addRebuild(program)
  addCometbft(program)
  addStatus(program)
  addConsole(program)
  addSubmit(program)
  addReads(program)
  addExport(program)
  addRules(program, exitAsUsage, wholeNumber)
  addOperations(program, exitAsUsage)
  addExamples(program)
  return program
}

/** Commands that do not load the demo. */
const COMMANDS = [
  ...['network', 'control-plane', 'config', 'key', 'token', 'join', 'authority', 'owner', 'run', 'status', 'submit'],
  ...['query', 'block', 'export', 'rebuild', 'cometbft', 'rules', 'console', '--version', '-V'],
]

function addNetwork(program: Command): void {
  const network = program.command('network').description('create a network').exitOverride(exitAsUsage)
  network
    .command('init')
    .description('write the genesis document, the keys, and one folder per node, to be copied to its host')
    .requiredOption('--network <name>', 'name of the network')
    .requiredOption('--out <folder>', 'folder to write into')
    .requiredOption('--authority-url <url>', 'address of the control plane')
    .option('--layout <name>', 'two-company, four-company or custom', 'two-company')
    .option('--clusters <names>', 'names of the clusters, separated by commas (default: c1,c2,…)', list)
    .option('--sites <names>', 'names of the sites, separated by commas (default: x,y or w,x,y,z)', list)
    .option('--nodes-per-cluster <count>', 'number of nodes in each cluster', wholeNumber, 3)
    .option('--host <name>', 'host name of all nodes, or a template such as {node}.{site}.example.org', '127.0.0.1')
    .option('--base-port <port>', 'first port; each node uses two', wholeNumber, 7100)
    .option(
      '--majority <clusters>',
      'clusters, separated by commas, or all: a majority of their own nodes decides which node is master, not the control plane; permanent',
      list,
    )
    .option('--preset <name>', 'timing between the hosts: lan, metro or wan', 'lan')
    .option(
      '--durability <kind>',
      'a master without a standby continues alone (preferred) or waits for one (required)',
      'preferred',
    )
    .option(
      '--audit <file>',
      'JSON file with the limits for errors of a master: windowMs, threshold, weights, missedInARow',
    )
    .option('--settings <file>', 'JSON file with settings of the ledger, such as {"unknown-keys": 0}')
    .option('--json', 'print the result as one JSON object')
    .action(guarded(async (options) => (await import('./create/network-init.ts')).networkInit(options)))
  network
    .command('run')
    .description('run the control plane and all nodes of a network on this machine, to try it; Ctrl-C stops them')
    .argument('<folder>', 'folder written by `baton network init`')
    .option('--no-control-plane', 'run only the nodes')
    .action(guarded(async (folder, options) => (await import('./create/network-run.ts')).networkRun(folder, options)))
}

function addConfig(program: Command): void {
  program
    .command('config')
    .description('check the configuration of a node')
    .command('check')
    .description('check a configuration and the files that it names, and list all problems')
    .argument('<file>', 'the TOML file of a node')
    .option('--json', 'print one JSON object')
    .action(guarded(async (file, options) => (await import('./run/config-check.ts')).configCheck(file, options)))
}

function addKey(program: Command): void {
  const key = program.command('key').description('create and replace keys').exitOverride(exitAsUsage)
  key
    .command('create')
    .description('create an Ed25519 key (file mode 0600) for signing transactions or, with --passphrase, for an owner')
    .requiredOption('--out <file>', 'file to write; an existing file is never overwritten')
    .option(
      '--passphrase',
      'encrypt the key; the passphrase is asked for, or read from the file in $BATON_PASSPHRASE_FILE',
    )
    .option('--json', 'print the public key as one JSON object')
    .action(guarded(async (options) => (await import('./run/key-create.ts')).keyCreate(options)))
  key
    .command('rotate')
    .description('create the next key of a node, for the owner to certify; the current key stays in use')
    .requiredOption('--config <file>', 'the TOML file of the node')
    .option('--json', 'print the public key as one JSON object')
    .action(guarded(async (options) => (await import('./run/key-rotate.ts')).keyRotate(options)))
  key
    .command('install')
    .description('install a new certificate and its key on a node; stop the node first')
    .requiredOption('--config <file>', 'the TOML file of the node')
    .requiredOption('--certificate <file>', 'file written by `baton node certify`')
    .option(
      '--notices <file>',
      'file written by `baton node replace-key` or `baton owner changes`; the node passes it on to the other nodes',
    )
    .option('--json', 'print one JSON object')
    .action(guarded(async (options) => (await import('./run/key-rotate.ts')).keyInstall(options)))
}

function addRun(program: Command): void {
  program
    .command('run')
    .description('run a node; SIGTERM stops it after another node has become master, a second SIGTERM stops it at once')
    .requiredOption('--config <file>', 'the TOML file of the node')
    .addOption(
      new Option(
        '--wait',
        'wait for a port or an address that is not free yet, however long it takes; without it, give up after 5 s',
      ).env('BATON_WAIT'),
    )
    .action(guarded(async (options) => (await import('./run/run.ts')).run(options)))
}

function addRebuild(program: Command): void {
  program
    .command('rebuild')
    .description('execute every block again on a node whose results differ from the network; stop the node first')
    .requiredOption('--config <file>', 'the TOML file of the node')
    .option('--yes', 'do not ask for confirmation')
    .option('--json', 'print one JSON object')
    .action(guarded(async (options) => (await import('./run/rebuild.ts')).rebuild(options)))
}

function addCometbft(program: Command): void {
  const group = program
    .command('cometbft')
    .description('bring a CometBFT validator under Baton, and back')
    .exitOverride(exitAsUsage)
  const shared = (command: Command) =>
    command
      .requiredOption('--config <file>', 'the TOML file of the node')
      .option('--yes', 'do not ask for confirmation')
      .option('--json', 'print one JSON object')
  shared(group.command('adopt'))
    .description('stop a validator between two blocks, and let the cluster sign for it')
    .argument('<home>', 'folder of the CometBFT node that has signed so far')
    .action(guarded(async (home, options) => (await import('./run/cometbft.ts')).adopt(home, options)))
  shared(group.command('release'))
    .description('give the key back to the CometBFT node; stop all nodes of the cluster first')
    .action(guarded(async (options) => (await import('./run/cometbft.ts')).release(options)))
  shared(group.command('confirm-fenced'))
    .description('let a cluster sign again that does not know all that its validator has signed')
    .action(guarded(async (options) => (await import('./run/cometbft.ts')).confirmFenced(options)))
}

function addStatus(program: Command): void {
  program
    .command('status')
    .description('show whether the chain moves, and role, epoch, height and health of all nodes of the network')
    .option('--url <address>', STATUS_URL_HELP, collect)
    .option('--watch', 'show it again every two seconds, until interrupted')
    .option('--json', 'print one JSON object for each node that was asked; the first one has all nodes under "network"')
    .action(guarded(async (options) => (await import('./inspect/status.ts')).status(options)))
}

function addSubmit(program: Command): void {
  program
    .command('submit')
    .description(
      'submit transactions and wait until each is acknowledged; one JSON object per line, a JSON list, or the rows of a CSV file',
    )
    .argument('<file>', 'JSONL, JSON or CSV file, or - for standard input')
    .option('--url <address>', URL_HELP, collect)
    .option('--key <file>', 'private key that signs the actions (JWK or PEM)')
    .option('--record <key>', 'for CSV: write each row as a record under this key, with columns in braces')
    .option('--mapping <file>', 'for CSV: JSON file that says how a row becomes an action')
    .option('--preview', 'show what would be signed and what is wrong; needs no key and no network')
    .option('--concurrency <count>', 'maximum number of transactions in flight', wholeNumber, 64)
    .option(
      '--per-transaction <count>',
      'maximum number of records that share a transaction; 1 gives each its own',
      wholeNumber,
      1_000,
    )
    .option(...ENCODING_OPTION, encodingOption)
    .option('--resume <file>', 'progress file (default: FILE.progress; none for standard input)')
    .option('--restart', 'discard the progress file and submit every line as a new transaction')
    .option('--retry-for <seconds>', 'how long to retry each transaction', wholeNumber, 60)
    .option('--json', 'print one JSON object for each line')
    .action(guarded(async (file, options) => (await import('./chain/submit.ts')).submit(file, options)))
}

function addReads(program: Command): void {
  program
    .command('query')
    .description(
      'read the ledger: record, history or signatures KEY; account, minter or key PUBLIC-KEY; transaction or proposal ID; asset MEMBER/NAME; balance PUBLIC-KEY/MEMBER/NAME; namespace or setting NAME',
    )
    .argument('<kind>', 'what to read, such as record')
    .argument('<key>', 'which one, such as the key of the record')
    .option('--url <address>', URL_HELP, collect)
    .option('--json', 'print the whole answer, with its proof')
    .action(guarded(async (kind, key, options) => (await import('./chain/query.ts')).query(kind, key, options)))
  program
    .command('block')
    .description('show a block')
    .argument('<height>', 'height of the block, or latest')
    .option('--url <address>', URL_HELP, collect)
    .option('--json', 'print the whole block')
    .action(guarded(async (height, options) => (await import('./chain/block.ts')).block(height, options)))
}

function addExport(program: Command): void {
  program
    .command('export')
    .description('write records, transactions or blocks to a file; oldest first, and also those that were refused')
    .argument('<what>', 'records (every version that was written), transactions or blocks')
    .option('--from <height>', 'first block', wholeNumber, 1)
    .option('--to <height>', 'last block (default: the last one that there is)', wholeNumber)
    .option('--format <name>', 'csv, for spreadsheets too, or jsonl', 'csv')
    .option('--out <file>', 'new file (default: standard output)')
    .option('--key <text>', 'only records whose keys begin with this text')
    .option('--sender <public-key>', 'only what this key has signed')
    .option('--account <public-key>', 'only transfers from this account, and what names it as receiver')
    .option('--genesis <file>', 'genesis document: every block is then verified with it')
    .option('--url <address>', URL_HELP, collect)
    .action(guarded(async (what, options) => (await import('./chain/export.ts')).exportChain(what, options)))
}

function addConsole(program: Command): void {
  program
    .command('console')
    .description('serve the web console on this machine; the operator tokens stay out of the browser')
    .option(
      '--url <address>',
      'API address of a node; repeat it for more (default: $BATON_URL, or what the control plane knows)',
      collect,
    )
    .option('--genesis <file>', 'genesis document from which proofs are checked (default: that of a node)')
    .option('--port <port>', 'port on 127.0.0.1 (default: a free one)', wholeNumber)
    .option('--authority-url <url>', 'address of the control plane (default: $BATON_AUTHORITY_URL)')
    .option(
      '--token <file>',
      'file with an operator token; repeat it for more clusters (default: $BATON_OPERATOR_TOKEN_FILE)',
      collect,
    )
    .action(guarded(async (options) => (await import('./inspect/console.ts')).runConsole(options)))
}

function exitAsUsage(error: CommanderError): never {
  process.exit(error.exitCode === 0 ? 0 : EXIT_USAGE)
}

function wholeNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text) || Number(text) === 0) throw new InvalidArgumentError('It must be a whole number from 1.')
  return Number(text)
}
