/** Commands that write to the chain and read it. */
import type { Command } from 'commander'
import { DOUBT_KINDS } from '../../input/doubt.ts'
import { guarded } from '../../program/command-io.ts'
import { ENCODING_OPTION, encodingOption } from '../encoding-option.ts'
import { collect, URL_HELP } from '../node-urls.ts'
import { wholeNumber, wholeNumberFromZero } from '../options.ts'
import { acceptOption, skipOption } from './submit/reading-options.ts'

export const HEADING = 'Use the chain:'

export function addCommands(program: Command): void {
  addSubmit(program)
  addQuery(program)
  addBlock(program)
  addExport(program)
}

function addSubmit(program: Command): void {
  program
    .command('submit')
    .description(
      'submit transactions and wait until each is acknowledged; one JSON object per line, a JSON list, or the rows of a table',
    )
    .argument('<file>', 'JSONL, JSON, CSV or XLSX file, or - for standard input')
    .option('--url <address>', URL_HELP, collect)
    .option('--key <file>', 'private key that signs the actions (JWK or PEM)')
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
    .action(guarded(async (file, options) => (await import('./submit.ts')).submit(file, options)))
}

function addQuery(program: Command): void {
  program
    .command('query')
    .description(
      'read the ledger: record, history or signatures KEY; account, minter or key PUBLIC-KEY; transaction or proposal ID; asset MEMBER/NAME; signature ACCOUNT/KEY; balance PUBLIC-KEY/MEMBER/NAME; namespace or setting NAME',
    )
    .argument('<kind>', 'what to read, such as record')
    .argument('<key>', 'which one, such as the key of the record')
    .option('--url <address>', URL_HELP, collect)
    .option('--json', 'print the whole answer, with its proof')
    .action(guarded(async (kind, key, options) => (await import('./query.ts')).query(kind, key, options)))
}

function addBlock(program: Command): void {
  program
    .command('block')
    .description('show a block')
    .argument('<height>', 'height of the block, or latest')
    .option('--url <address>', URL_HELP, collect)
    .option('--json', 'print the whole block')
    .action(guarded(async (height, options) => (await import('./block.ts')).block(height, options)))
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
    .action(guarded(async (what, options) => (await import('./export.ts')).exportChain(what, options)))
}
