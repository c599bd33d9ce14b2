/** Commands with which companies become members, and cease to be. */
import type { Command } from 'commander'
import { URL_HELP } from '../../client/node-urls.ts'
import { clusterTerms } from '../create/commands.ts'
import {
  collect,
  externalKeyOptions,
  lazy,
  OWNER_KEY_OPTION,
  type ParsedOptions,
  period,
  signerHelp,
} from '../options.ts'

export const HEADING = 'Join and leave a network:'

const GENESIS = ['--genesis <file>', 'genesis document of the network', 'genesis.json'] as const
const OUT = ['--out <file>', 'file to write; an existing file is never overwritten'] as const
const JSON_OBJECT = ['--json', 'print one JSON object'] as const
const FINGERPRINT = ['--fingerprint <digits>', 'of the change, as `baton member show` has printed it'] as const

export type Options = ParsedOptions<typeof addCommands>

export function addCommands(program: Command) {
  const member = program.command('member').description('describe your member, list the members, and change them')
  const create = addCreate(member)
  const list = member
    .command('list')
    .description('list voters, observers and former members, their changes, and open changes with who has signed')
    .option('--url <address>', URL_HELP, collect)
    .option('--genesis <file>', 'verify the members from this genesis document')
    .option(...JSON_OBJECT)
  list.action(lazy(async () => (await import('./member-list.ts')).memberList))
  const propose = addPropose(member)
  const signing = addSigning(member)
  const configure = member
    .command('configure')
    .description(
      "write genesis, certificate and configuration of a newcomer's node, beside the key that the host has made",
    )
    .argument('<file>', 'the change that has admitted the member')
    .requiredOption(...FINGERPRINT)
    .requiredOption('--data <folder>', 'folder of the node, which has its key as node.key.json')
    .requiredOption('--authority-url <url>', 'address of the control plane')
    .option(...JSON_OBJECT)
  configure.action(lazy(async () => (await import('./member-configure.ts')).memberConfigure))
  return { create, list, propose, ...signing, configure }
}

function addCreate(member: Command) {
  const create = member
    .command('create')
    .description('write the public file of your member: its keys, sites and addresses, signed with its owner key')
    .requiredOption('--network <name>', 'name of the network, the same for all members')
    .requiredOption('--cluster <name>', 'name of your member')
    .requiredOption(
      '--node <name,site,address,key>',
      'a node, with HOST or HOST:PORT and the public key that its host has made. Repeat it: first the first master, then the preferred standby',
      collect,
    )
    .requiredOption('--out <file>', 'file to write; an existing file is never overwritten')
    .option('--majority', 'a majority of these nodes decides which one is master, not the control plane; permanent')
    .option(...OWNER_KEY_OPTION)
  const command = externalKeyOptions(clusterTerms(create), '--owner-key').option('--json', 'print one JSON object')
  command.action(lazy(async () => (await import('./member-create.ts')).memberCreate))
  return command
}

function addPropose(member: Command) {
  const propose = member
    .command('propose')
    .description('write the next change of the members for the owners to sign, after a dry run; needs no key')
  const load = () => import('./member-propose.ts')
  const memberFile = ['<file>', 'file written by `baton member create`'] as const
  const name = ['<member>', 'name of the member'] as const
  proposing(propose.command('admit'))
    .description('admit a newcomer as an observer, which gets all blocks and does not vote')
    .argument(...memberFile)
    .action(lazy(async () => (await load()).proposeAdmission))
  proposing(propose.command('promote'))
    .description('let an observer vote, as soon as a node of its member file has caught up')
    .argument(...memberFile)
    .action(lazy(async () => (await load()).proposePromotion))
  proposing(propose.command('leave'))
    .description('let a member or an observer leave for good; its own owner must sign too')
    .argument(...name)
    .action(lazy(async () => (await load()).proposeLeaving))
  proposing(propose.command('eject'))
    .description('remove a member or an observer for good, without its consent')
    .argument(...name)
    .action(lazy(async () => (await load()).proposeEjection))
  const ownerKey = proposing(propose.command('owner-key'))
    .description('replace the lost owner key of a member, after a waiting time in which that key can object')
    .argument(...name)
    .requiredOption('--key <key>', 'public key of its new owner key, or a PEM file with it')
    .addOption(period('--window <time>', 'how long certificates of the lost key count after the replacement', '30d'))
  ownerKey.action(lazy(async () => (await load()).proposeOwnerKey))
  return { ownerKey }
}

export type ProposeOptions = ParsedOptions<typeof proposing>

/** Options of a command that writes a change for the owners to sign. */
export function proposing(command: Command) {
  return command
    .requiredOption(...OUT)
    .option('--expires <when>', 'when the change lapses: a period, or a time such as 2026-11-30T02:00:00Z', '30d')
    .option('--url <address>', URL_HELP, collect)
    .option(...GENESIS)
    .option(...JSON_OBJECT)
}

function addSigning(member: Command) {
  const copies = [
    '<files...>',
    'copies of one change, written by `baton member propose` or `baton member sign`',
  ] as const
  const show = member
    .command('show')
    .description('check a change against genesis, and show it in plain words with its fingerprint; needs no network')
    .argument(...copies)
    .option(...GENESIS)
    .option(...JSON_OBJECT)
  show.action(lazy(async () => (await import('./member-show.ts')).memberShow))
  const sign = member
    .command('sign')
    .description('sign a change as an owner, and write a copy with your signature; needs no network')
    .argument('<file>', 'the change, perhaps with signatures of other owners')
    .requiredOption(...FINGERPRINT)
    .requiredOption(...OUT)
    .option(...GENESIS)
    .option(...OWNER_KEY_OPTION)
    .option('--signer-command <command>', signerHelp('--owner-key'))
    .option(...JSON_OBJECT)
  sign.action(lazy(async () => (await import('./member-sign.ts')).memberSign))
  const submit = member
    .command('submit')
    .description('send signatures to the chain, which makes the change when they are enough; needs no key')
    .argument(...copies)
    .option('--url <address>', URL_HELP, collect)
    .option(...GENESIS)
    .option('--dry-run', 'show what the change does to the quorum and to the loss of each site, and send nothing')
    .option(...JSON_OBJECT)
  submit.action(lazy(async () => (await import('./member-submit.ts')).memberSubmit))
  return { show, sign, submit }
}
