/** Commands that write to the chain and read it. */
import type { Command } from 'commander'
import { URL_HELP } from '../../client/node-urls.ts'
import { DOUBT_KINDS } from '../../ledger-tools/input/doubt.ts'
import { acceptOption, skipOption } from '../../ledger-tools/submit/reading-options.ts'
import { ENCODING_OPTION, encodingOption } from '../encoding-option.ts'
import { parseHeights } from '../give-up.ts'
import { collect, externalKeyOptions, lazy, type ParsedOptions, wholeNumber, wholeNumberFromZero } from '../options.ts'

export const HEADING = 'Use the chain:'

const GENESIS_OPTION = ['--genesis <file>', 'genesis document: the answer is then proven from it'] as const
const SAVE_OPTION = ['--save <file>', 'with --genesis: new file for the proof, which `baton verify` checks'] as const
const ARCHIVE_OPTION = ['--archive <folder>', 'with --genesis: read old blocks from this archive'] as const
const ARCHIVE_CHANGES_OPTION = [
  '--owner-changes <file>',
  'with --archive, from `baton owner changes`: refuses what was rolled back, or only former members have signed',
] as const
const APPLICATION_OPTION = [
  '--application <file>',
  "module of the network's own application, to prove its queries",
] as const

const READING_KEY_OPTION = [
  '--reading-key <file>',
  'private key that opens sealed records; repeat it for keys that were replaced',
] as const

export type Options = ParsedOptions<typeof addCommands>

export function addCommands(program: Command) {
  return {
    submit: addSubmit(program),
    query: addQuery(program),
    account: addAccount(program),
    did: addDid(program),
    reader: addReader(program),
    block: addBlock(program),
    export: addExport(program),
    verify: addVerify(program),
  }
}

function addSubmit(program: Command) {
  const command = externalKeyOptions(program.command('submit'), '--key')
    .description(
      'submit transactions and wait until each is acknowledged; one JSON object per line, a JSON list, or the rows of a table',
    )
    .argument('<file>', 'JSONL, JSON, CSV or XLSX file, or - for standard input')
    .option('--url <address>', URL_HELP, collect)
    .option('--key <file>', 'private key that signs the actions: JWK, PEM, or an owner key with a passphrase')
    .option('--record <key>', 'for tables: write each row as a record under this key, with columns in braces')
    .option('--mapping <file>', 'for tables: JSON file that says how a row becomes an action')
    .option('--sheet <name>', 'for workbooks: the sheet (default: the one that has the columns)')
    .option(
      '--header-line <line>',
      'for tables: the line with the names of the columns; 0 for none',
      wholeNumberFromZero,
    )
    .option('--skip <lines>', 'for tables: rows to leave out, such as 7,20-22 or hidden', skipOption)
    .option('--trim', 'for tables: remove spaces around cells, and invisible characters')
    .option('--accept <doubts>', `sign as written despite these doubts: ${DOUBT_KINDS.join(', ')}`, acceptOption)
    .option('--no-references', 'also make payments without a reference, which the ledger cannot tell from a repeat')
    .option('--count <payments>', 'refuse the file unless it has this many payments', wholeNumber)
    .option('--total <amount>', 'refuse the file unless its payments add up to this, written like its amounts')
    .option('--seal-for <reader>', 'seal every record, so that only this account opens it; can be repeated', collect)
    .option('--archive <folder>', 'to resume a run whose blocks the nodes have dropped: an archive that has them')
    .option(
      '--genesis <file>',
      'for sealing and --archive: genesis document, from which keys and blocks are proven',
      'genesis.json',
    )
    .option(...APPLICATION_OPTION)
    .option('--preview', 'show what would be signed and what is wrong; needs no key and no network')
    .option('--concurrency <count>', 'maximum number of transactions in flight', wholeNumber, 64)
    .option(
      '--per-transaction <count>',
      'maximum number of lines that share a transaction; 1 gives each its own',
      wholeNumber,
      1_000,
    )
    .option(...ENCODING_OPTION, encodingOption)
    .option('--resume <file>', 'progress file (default: FILE.progress; none for standard input)')
    .option('--restart', 'discard the progress file and submit every line again, also those that were executed')
    .option('--yes', 'confirm that payments which were made before are made again')
    .option('--retry-for <seconds>', 'how long to retry each transaction', wholeNumber, 60)
    .option('--json', 'print one JSON object for each line')
  command.action(lazy(async () => (await import('./submit.ts')).submit))
  return command
}

function addQuery(program: Command) {
  const command = program
    .command('query')
    .description(
      'read records, balances and transactions; the kinds are record, history, signatures or recovery KEY; account, guardian, minter or key ACCOUNT; transaction or proposal ID; asset MEMBER/NAME; signature ACCOUNT/KEY; reference PAYER/REFERENCE; balance ACCOUNT/MEMBER/NAME; namespace or setting NAME; the lists are records PREFIX and holdings ACCOUNT',
    )
    .argument('<kind>', 'what to read, such as record')
    .argument('<key>', 'which one, such as the key of the record')
    .option('--url <address>', URL_HELP, collect)
    .option(...GENESIS_OPTION)
    .option(...SAVE_OPTION)
    .option(...ARCHIVE_OPTION)
    .option(...ARCHIVE_CHANGES_OPTION)
    .option('--after <key>', 'for lists: continue after this key, which is `next` of the page before')
    .option('--count <entries>', 'for lists: the size of the page (default and most: 100)', wholeNumber)
    .option('--min-height <height>', 'with --genesis: refuse a state from before this height', wholeNumber)
    .option('--max-age <duration>', 'with --genesis: refuse a state that is older, such as 30s')
    .option(...APPLICATION_OPTION)
    .option(...READING_KEY_OPTION, collect)
    .option('--json', 'print the whole answer; without --genesis, with the proof that the node gives')
  command.action(lazy(async () => (await import('./query.ts')).query))
  return command
}

function addAccount(program: Command) {
  const account = program
    .command('account')
    .description('show an account, and help a client whose key is lost or stolen')
  const about = (name: string, description: string, json = 'print one JSON object') =>
    account
      .command(name)
      .description(description)
      .argument('<account>', 'baton1…, or a public key')
      .option('--url <address>', URL_HELP, collect)
      .option('--json', json)
  const signing = (...named: Parameters<typeof about>) => externalKeyOptions(about(...named), '--key')
  const guardian = ['--key <file>', "private key of an agent of the account's guardian"] as const
  about('show', 'show who can freeze an account, what it holds, and who can move that').action(
    lazy(async () => (await import('./account-show.ts')).accountShow),
  )
  const freeze = signing('freeze', 'stop a key at once: it signs and approves nothing any more')
    .option(...guardian)
    .option('--successor <account>', 'also admit this new key, and name it as the one to which holdings can move')
  freeze.action(lazy(async () => (await import('./account-freeze.ts')).accountFreeze))
  signing('unfreeze', 'let a frozen key sign again; only if nobody else has had it')
    .option(...guardian)
    .action(lazy(async () => (await import('./account-unfreeze.ts')).accountUnfreeze))
  const move = signing(
    'move',
    'approve that balances and records of a frozen key move to its successor; each moves with its last approval',
    'print one JSON object for each balance and record',
  )
    .requiredOption('--to <account>', 'the successor, as the client has named it')
    .option('--key <file>', 'private key that the assets or records name, or of an agent of a member that they name')
    .option('--asset <name>', 'only this asset; can be repeated (default: all that the account holds)', collect)
    .option('--record <key>', 'only this record; can be repeated', collect)
  move.action(lazy(async () => (await import('./account-move.ts')).accountMove))
  return { freeze, move }
}

function addDid(program: Command) {
  const did = program.command('did').description('identities (did:baton) and verifiable credentials')
  const commands = () => import('./did.ts')
  const about = (name: string, description: string) =>
    did
      .command(name)
      .description(description)
      .option('--genesis <file>', 'genesis document, from which everything is proven', 'genesis.json')
      .option('--url <address>', URL_HELP, collect)
      .option('--json', 'print one JSON object')
  const signing = (name: string, description: string, key = 'a controller') =>
    externalKeyOptions(about(name, description).option('--key <file>', `private key of ${key}`), '--key')
  const reading = (name: string, description: string, at: string) =>
    about(name, description)
      .option('--at <time>', `${at}, such as 2026-11-30T02:00:00Z, or 2h for two hours ago`)
      .option('--min-height <height>', 'refuse a state from before this height', wholeNumber)
      .option('--max-age <duration>', 'refuse a state that is older (default: 60s)')
  const argument = ['<did>', 'did:baton:NETWORK:MEMBER:NAME'] as const
  const keys = [
    '--signing-key <key>',
    'account, public key or PEM file that signs for the DID; can be repeated',
  ] as const
  const controller = 'account or member:NAME that can change the DID; can be repeated'
  const issuer = ['--issuer <did>', 'the DID of the issuer'] as const
  const number = ['--number <number>', 'number of the credential, from 0 to 131071'] as const

  const create = signing('create', 'create a DID in the namespace of a member', 'an agent of the member')
    .argument(...argument)
    .requiredOption(...keys, collect)
    .option('--controller <party>', `${controller} (default: the member)`, collect)
  create.action(lazy(async () => (await commands()).create))
  const resolve = reading('resolve', 'print the proven DID document with its metadata', 'the version of this time')
    .argument(...argument)
    .option('--version-id <number>', 'this version', wholeNumber)
    .option('--jwk', 'give the keys as JsonWebKey, in place of Multikey')
  resolve.action(lazy(async () => (await commands()).resolve))
  signing('rotate', 'replace the keys of a DID; credentials of a key that is left out no longer verify')
    .argument(...argument)
    .requiredOption(...keys, collect)
    .option('--controller <party>', `${controller} (default: as before)`, collect)
    .action(lazy(async () => (await commands()).rotate))
  const deactivate = signing('deactivate', 'end a DID for good')
    .argument(...argument)
    .option('--yes', 'do not ask')
  deactivate.action(lazy(async () => (await commands()).deactivate))
  const issue = signing(
    'issue',
    'sign a verifiable credential; nothing is written to the ledger',
    'a signing key of the issuer',
  )
    .argument('<file>', 'JSON with credentialSubject, and perhaps type, validFrom and validUntil')
    .requiredOption(...issuer)
    .requiredOption(...number, wholeNumberFromZero)
    .requiredOption('--out <file>', 'new file for the credential')
    .option('--status-url <url>', 'where you publish the file of `baton did status-list` (default: a DID URL)')
  issue.action(lazy(async () => (await commands()).issue))
  const verify = reading(
    'verify',
    'check a verifiable credential, also for a revocation',
    'check key and validity as of this time',
  )
    .argument('<file>', 'the credential, a JWT')
    .requiredOption('--issuer <did>', 'the DID that you trust for such claims')
  verify.action(lazy(async () => (await commands()).verify))
  const revoke = signing('revoke', 'revoke a verifiable credential')
    .requiredOption(...issuer)
    .requiredOption(...number, wholeNumberFromZero)
  revoke.action(lazy(async () => (await commands()).revoke))
  const statusList = signing(
    'status-list',
    'sign the list of revocations, for verifiers other than Baton',
    'a signing key of the issuer',
  )
    .requiredOption(...issuer)
    .requiredOption('--out <file>', 'file for your web server; an earlier list in it is replaced')
    .option('--status-url <url>', 'address of that file, as given to `baton did issue`')
    .option('--valid-for <duration>', 'how long verifiers may rely on it (default: 1h)')
    .option(
      '--min-height <height>',
      'refuse a state from before this height, such as that of a revocation',
      wholeNumber,
    )
  statusList.action(lazy(async () => (await commands()).statusList))
  return { create, resolve, deactivate, issue, verify, revoke, statusList }
}

function addReader(program: Command) {
  const reader = program.command('reader').description('reading keys, and who can open a sealed record')
  const commands = () => import('./reader.ts')
  const about = (name: string, description: string) =>
    reader
      .command(name)
      .description(description)
      .option('--genesis <file>', 'genesis document, from which everything is proven', 'genesis.json')
      .option('--url <address>', URL_HELP, collect)
      .option(...APPLICATION_OPTION)
      .option('--json', 'print one JSON object')
  const signing = (name: string, description: string, key: string) =>
    externalKeyOptions(about(name, description).option('--key <file>', `private key of ${key}`), '--key')
  const record = ['<record>', 'key of the record'] as const

  const create = reader
    .command('create')
    .description('create a reading key')
    .requiredOption('--out <file>', 'new file for the private key')
    .option('--json', 'print one JSON object')
  create.action(lazy(async () => (await commands()).create))
  const publish = signing('publish', 'publish the reading key of an account, or replace it', 'the account')
    .argument('<file>', 'the reading key')
    .option('--label <word>', 'publish it for the reader ACCOUNT/WORD')
  publish.action(lazy(async () => (await commands()).publish))
  const show = about('show', 'prove the present reading key of a reader').argument(
    '<reader>',
    'ACCOUNT or ACCOUNT/LABEL',
  )
  show.action(lazy(async () => (await commands()).show))
  const reseal = signing(
    'reseal',
    'write the text of a sealed record again, for other readers or for their new keys',
    'a writer of the record',
  )
    .argument(...record)
    .requiredOption(...READING_KEY_OPTION, collect)
    .option('--all', 'every record whose key begins so, and that the reading key opens; run it again to resume')
    .option('--add <reader>', 'a further reader; can be repeated', collect)
    .option('--remove <reader>', 'a reader that the new version leaves out; can be repeated', collect)
  reseal.action(lazy(async () => (await commands()).reseal))
  const disclose = about(
    'disclose',
    'write the text of one sealed record with its proof, for somebody who is no reader',
  )
    .argument(...record)
    .requiredOption(...READING_KEY_OPTION, collect)
    .option('--record-version <number>', 'this version (default: the present one)', wholeNumber)
    .option('--archive <folder>', 'read the blocks that the nodes have dropped from this archive')
    .requiredOption('--out <file>', 'new file, which `baton verify` checks')
  disclose.action(lazy(async () => (await commands()).disclose))
  return { create, publish, show, reseal, disclose }
}

function addBlock(program: Command): void {
  program
    .command('block')
    .description('show a block')
    .argument('<height>', 'height of the block, or latest')
    .option('--url <address>', URL_HELP, collect)
    .option(...GENESIS_OPTION)
    .option(...SAVE_OPTION)
    .option(...ARCHIVE_OPTION)
    .option(...ARCHIVE_CHANGES_OPTION)
    .option('--json', 'print the whole block')
    .action(lazy(async () => (await import('./block.ts')).block))
}

function addExport(program: Command) {
  const command = program
    .command('export')
    .description('write records, effects, transactions or blocks to a file; oldest first')
    .argument(
      '<what>',
      'records (every version that was written), effects (every action that took effect), transactions (also refused ones) or blocks',
    )
    .option('--from <height>', 'first block', wholeNumber, 1)
    .option('--to <height>', 'last block (default: the last one that there is)', wholeNumber)
    .option('--format <name>', 'csv, for spreadsheets too, or jsonl', 'csv')
    .option('--out <file>', 'new file (default: standard output)')
    .option('--key <text>', 'only records whose keys begin with this text')
    .option('--sender <public-key>', 'only what this key has signed')
    .option('--account <public-key>', 'only what came to or left this account, or names it')
    .option('--genesis <file>', 'genesis document: every block is then verified with it')
    .option(...ARCHIVE_OPTION)
    .option(...ARCHIVE_CHANGES_OPTION)
    .option(...READING_KEY_OPTION, collect)
    .option('--url <address>', URL_HELP, collect)
  command.action(lazy(async () => (await import('./export.ts')).exportChain))
  return command
}

function addVerify(program: Command) {
  const command = program
    .command('verify')
    .description(
      'check a saved proof, a disclosed record, the report of a drill, an archive, a backup or a data folder; needs only genesis, and no node',
    )
    .argument(
      '<path>',
      'backup or data folder of a node; an archive, or one of its files; a report of `baton drill`; or a file that `baton query --save`, `baton block --save`, `baton reader disclose` or the console has saved',
    )
    .option('--genesis <file>', 'genesis document, from a source that you trust', 'genesis.json')
    .option(...APPLICATION_OPTION)
    .option('--owner-changes <file>', 'from `baton owner changes`: refuses what only former members have signed')
    .option('--at <height>', 'for a folder: also print the result at this height, to compare two nodes', wholeNumber)
    .option('--from <height>', 'for an archive: the first block that it must have (default: 1)', wholeNumber)
    .option('--to <height>', 'for an archive: the last block that it must have (default: its last one)', wholeNumber)
    .option(
      '--execute',
      'for a folder: execute every block again; runs the modules in it that the members have agreed on',
    )
    .option(
      '--list <heights>',
      'for a folder or an archive: only print the transactions of these blocks as JSON lines, such as 120-480 or 120-',
      parseHeights,
    )
    .option('--archive <folder>', 'for --execute: an archive with the blocks that the folder lacks')
    .option('--json', 'print JSON')
  command.action(lazy(async () => (await import('./verify.ts')).verify))
  return command
}
