/** How `--help` looks: commands by what they are for, required options first, defaults as one would type them, examples. */
import { Command, type CommandUnknownOpts, Help, type HelpConfiguration, type Option } from 'commander'

/** `baton --help` begins with these commands, which an operator needs. It only names the others. */
const FIRST = 'demo run join status explain console switchover failover can-stop roll backup rebuild'.split(' ')
/** What users of etcd, Patroni, kubectl and systemd would type, and what does that here. */
const ELSEWHERE: Readonly<Record<string, string>> = {
  'restart reload upgrade rollout': 'baton roll restarts the nodes of a cluster one by one',
  'reinit resync recover reset':
    'baton rebuild gets the data of a node again, from its peers or with --from from a backup',
  version: 'baton --version',
  'list ls ps get health endpoint topology top info': 'baton status',
  'describe why history': 'baton explain CLUSTER, or baton events',
  'logs log': 'baton events shows the log of a cluster; journalctl -u baton shows that of a node',
  'move-leader promote drain': 'baton switchover',
  'cordon maintenance': 'baton pause, or baton evict for one node',
  uncordon: 'baton resume, or baton clear for one node',
  'snapshot save dump': 'baton backup',
  'start serve': 'baton run',
  stop: 'baton can-stop, and then systemctl stop baton',
  'init create bootstrap': 'baton network init, baton cometbft init or baton engine init',
  'add replace remove delete': 'baton token create with baton join, baton node replace, or baton node revoke',
  'edit-config show-config': 'baton policy show, or baton policy change',
  'put write': 'baton submit',
  defrag: 'baton compact',
}
/** Options that many commands share come last, in this order. */
const SHARED = ['reason', 'dry-run', 'yes', 'authority-url', 'token', 'json', 'help']
/** They choose the key that signs. */
const SIGNING = ['owner-key', 'signer-command', 'public-key', 'owner-changes']

/** For commands with an argument or a format that their options do not explain. */
const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
  'member create': [
    'baton member create --network trade --cluster c1 --node c1-n1,x,c1-n1.x.example.org,KEY --node c1-n2,y,c1-n2.y.example.org,KEY --owner-key owner.json --out c1.member.json',
  ],
  'network init': [
    'baton network init --network trade --out trade --authority-url https://baton.example.org --host {node}.{site}.example.org',
  ],
  'token create': [
    'baton token create --cluster c1 --site x --expires 1h --authority-url https://baton.example.org --owner-key c1.key.pem',
  ],
  join: ['baton join --token-file c1.token --data /var/lib/baton/c1-n4 --node c1-n4 --host c1-n4.x.example.org'],
  'engine init': [
    'baton engine init --name m1 --hosts a.example.org,b.example.org,c.example.org -- /opt/store/bin/store --id 1',
  ],
  switchover: ['baton switchover c1 --to c1-n2', 'baton switchover c1 --at 2026-11-30T02:00:00Z'],
  'kubernetes write': [
    'baton kubernetes write trade/nodes/c1-* --namespace baton --zones x=eu-1a,y=eu-1b --out manifests',
  ],
  roll: [
    `baton roll c1 --command 'ssh "$BATON_HOST" sudo systemctl restart baton'`,
    'baton roll c1 --namespace baton --image IMAGE',
  ],
  drill: [
    'baton drill c1 --hold 10m --key ann.key.json',
    "baton drill --site x --token c1.token --token c2.token --key ann.key.json --stop './power.sh off' --start './power.sh on'",
  ],
  pause: ["baton pause c1 --for 2h --reason 'firewall'"],
  'policy change': [
    "baton policy change --cluster c1 --durability required --standbys 2 --reason 'third site' --dry-run",
  ],
  'rules vote': ['baton rules vote 4 --at 50000 --owner-key owners/c1.key.pem'],
  submit: [
    'baton submit receivables.jsonl --key client.json --url host1:7101,host2:7101',
    "baton submit receivables.csv --record 'receivable/{Invoice no.}' --preview",
  ],
  query: [
    'baton query record receivable/AR-2026-00001',
    'baton query transaction ID',
    'baton query balance PUBLIC-KEY/c1/eur',
    'baton query record receivable/AR-2026-00001 --genesis genesis.json --save proof.json',
  ],
  rebuild: ['baton rebuild --config baton.toml --from /mnt/backups/c1-n1-monday'],
  'node replace': ['baton node replace c1-n2 --owner-key c1.key.pem --out c1-n2.token'],
  backup: ['baton backup --config baton.toml --out /mnt/backups/c1-n1-monday'],
  verify: [
    'baton verify proof.json --genesis genesis.json',
    'baton verify /mnt/backups/c1-n1-monday --genesis genesis.json',
  ],
  block: ['baton block latest --json'],
  export: [
    'baton export records --key receivable/ --out receivables.csv',
    'baton export effects --account ACCOUNT --genesis genesis.json --out statement.csv',
    'baton export transactions --from 1001 --to 2000 --format jsonl',
  ],
}

export const HELP: HelpConfiguration = {
  subcommandTerm: (command) => command.name(),
  // What follows a semicolon is for the help of the command itself.
  subcommandDescription: (command) => command.description().split(';')[0]!,
  optionDescription,
  formatHelp: (command, help) =>
    command.parent === null ? rootHelp(command, help) : Help.prototype.formatHelp.call(help, command, help),
  groupItems: (_, visible) => {
    const groups = new Map<string, typeof visible>()
    for (const item of visible.filter(isNoHelpCommand).sort((a, b) => rank(a) - rank(b))) {
      const heading = headingOf(item)
      groups.set(heading, [...(groups.get(heading) ?? []), item])
    }
    return groups
  },
}

/** Undefined unless another tool has a command of this name. */
export function insteadOf(word: string): string | undefined {
  return Object.entries(ELSEWHERE).find(([words]) => words.split(' ').includes(word))?.[1]
}

/** To be called when all commands exist. */
export function addExamples(program: Command): void {
  program.addHelpText('after', '\n`baton COMMAND --help` describes a command. `baton --version` prints the version.')
  for (const [path, lines] of Object.entries(EXAMPLES)) {
    const command = path
      .split(' ')
      .reduce<CommandUnknownOpts | undefined>(
        (parent, word) => parent?.commands.find((each) => each.name() === word),
        program,
      )
    command?.addHelpText(
      'after',
      `\n${lines.length === 1 ? 'Example' : 'Examples'}:\n${lines.map((line) => `  ${line}`).join('\n')}`,
    )
  }
}

function rootHelp(program: CommandUnknownOpts, help: Help): string {
  const commands = help.visibleCommands(program).filter(isNoHelpCommand)
  const width = Math.max(...FIRST.map(({ length }) => length))
  const item = (term: string, text: string) => help.formatItem(term, width, text, help)
  const first = FIRST.flatMap((name) => commands.filter((command) => command.name() === name))
  const others = commands.filter((command) => !first.includes(command))
  const groups = [
    first.map((command) => item(command.name(), help.subcommandDescription(command))).join('\n'),
    [...Map.groupBy(others, (command) => command.helpGroup())]
      .map(([heading, all]) =>
        help.boxWrap(`${heading} ${all.map((command) => command.name()).join(', ')}`, help.helpWidth ?? 80),
      )
      .join('\n'),
  ]
  const about = help.boxWrap(program.description(), help.helpWidth ?? 80)
  return `${['Usage: baton COMMAND [options]', about, ...groups].join('\n\n')}\n`
}

/** `baton help COMMAND` works, but `--help` is named already. */
function isNoHelpCommand(item: CommandUnknownOpts | Option): boolean {
  return !(item instanceof Command && item.name() === 'help')
}

function headingOf(item: Command | Option): string {
  if (!(item instanceof Command)) return SIGNING.includes(item.name()) ? 'Signing:' : 'Options:'
  return item.helpGroup() || 'Commands:'
}

/** Commands keep the order in which they are declared. */
function rank(item: Command | Option): number {
  if (item instanceof Command) return 0
  return item.mandatory ? -1 : SHARED.indexOf(item.name()) + 1
}

function optionDescription({
  description,
  mandatory,
  required,
  defaultValue,
  defaultValueDescription,
  envVar,
}: Option): string {
  const notes = [
    ...(mandatory ? ['required'] : []),
    ...(required && defaultValue !== undefined ? [`default: ${defaultValueDescription ?? defaultValue}`] : []),
    ...(envVar === undefined ? [] : [`or set ${envVar}`]),
  ]
  return notes.length === 0 ? description : `${description} (${notes.join(', ')})`
}
