/** Commands that create a network and its control plane. */
import { JURISDICTIONS, LOCATION_HINTS } from '@baton/shared/base/cloudflare-places'
import { type Command, Option, type OptionValues } from 'commander'
import { list } from '../../platform/program/command-io.ts'
import { EXIT_USAGE } from '../../platform/program/exit-status.ts'
import { ENGINES } from '../../trial/demo/options.ts'
import { ENCODING_OPTION, encodingOption } from '../encoding-option.ts'
import { lazy, type ParsedOptions, wholeNumber, withSources } from '../options.ts'

export const HEADING = 'Create a network:'

const SITE_HELP = 'where the control plane runs: a site of the nodes, or outside, as at Cloudflare'

export type Options = ParsedOptions<typeof addCommands>

export function addCommands(program: Command) {
  return {
    demo: addDemo(program),
    network: addNetwork(program),
    controlPlane: addControlPlane(program),
    relay: addRelay(program),
    kubernetes: addKubernetes(program),
  }
}

/** `baton demo`: what `npm start` runs. */
function addDemo(program: Command): void {
  program
    .command('demo')
    .description('run a whole network on this machine: four clusters of three nodes at two sites')
    .option('--once', 'run the scenario, check the result and exit, with status 0 only if the verdict is true')
    .option('--json', 'with --once: print the result as one JSON object on the last line')
    .option('--keep', 'keep the data folder')
    .option(
      '--majority <clusters>',
      'clusters, separated by commas, or all: a majority of their own nodes decides which node is master',
      list,
    )
    .addOption(
      new Option('--engine <kind>', 'also run a chain of this kind, whose validators are the clusters').choices(
        ENGINES,
      ),
    )
    .option(
      '--input <file>',
      'file with the transactions, one JSON action per line or a JSON list; - for standard input',
    )
    .option(...ENCODING_OPTION, encodingOption)
    .addOption(
      new Option('--case <name>', 'with --once: run only this case; repeat it for more cases').argParser(
        (name: string, earlier: string[] | undefined) => [...(earlier ?? []), name],
      ),
    )
    .action(lazy(async () => (await import('./demo.ts')).demo))
}

function addNetwork(program: Command) {
  const network = program.command('network').description('create a network')
  const planned = network
    .command('init')
    .description(
      'make a whole network here, for a trial or a single operator; it makes all private keys, so it is not for members that do not trust each other: they use `baton member create`',
    )
    .requiredOption('--network <name>', 'name of the network')
    .requiredOption('--out <folder>', 'folder to write into')
    .option(
      '--authority-url <url>',
      'address of the control plane (default: none for a single cluster that is its own arbiter; else, for nodes on this machine, http://127.0.0.1:8787)',
    )
    .option('--layout <name>', 'two-company, four-company or custom', 'two-company')
    .option('--clusters <names>', 'names of the clusters, separated by commas (default: c1,c2,…)', list)
    .option('--sites <names>', 'names of the sites, separated by commas (default: x,y or w,x,y,z)', list)
    .option('--nodes-per-cluster <count>', 'number of nodes in each cluster', wholeNumber, 3)
    .option('--host <name>', 'host name of all nodes, or a template such as {node}.{site}.example.org', '127.0.0.1')
    .option('--base-port <port>', 'first port; each node uses two', wholeNumber, 7100)
    .option('--application <file>', "module of the network's own application; genesis names it, and each node gets it")
    .option(
      '--majority <clusters>',
      'clusters, separated by commas, or all: a majority of their own nodes decides which node is master, not the control plane; permanent',
      list,
    )
    .option(
      '--dial-only <clusters>',
      'clusters, separated by commas, or all: other members cannot connect to their nodes',
      list,
    )
    .option('--relays <addresses>', 'host:port of the relays that all nodes use, separated by commas', list)
  const init = whereabouts(networkTerms(clusterTerms(planned))).option('--json', 'print the result as one JSON object')
  init.action(lazy(async () => (await import('./network-init.ts')).networkInit))
  const run = network
    .command('run')
    .description('run the control plane and all nodes of a network on this machine, to try it; Ctrl-C stops them')
    .argument('<folder>', 'folder written by `baton network init`')
    .option('--no-control-plane', 'run only the nodes')
  run.action(lazy(async () => (await import('./network-run.ts')).networkRun))
  network
    .command('firewall')
    .description('print the connections that the firewalls of a member must allow')
    .argument('[config]', 'configuration of one of its nodes', 'baton.toml')
    .option('--json', 'print one JSON object')
    .action(lazy(async () => (await import('./network-firewall.ts')).networkFirewall))
  const check = withSources(network.command('check'))
    .description(
      'go through every loss of one host, two hosts, a site, a link between sites, a relay and the control plane; fail if a single loss stops the chain. On real hosts, also check what must hold before going live',
    )
    .argument(
      '[folder]',
      'folder written by `baton network init` or `baton network assemble` (default: the running network)',
    )
    .option(
      '--control-plane-site <site>',
      'calculate with the control plane at this site, or outside (default: where it is said to run)',
    )
    .option('--relay-apart', 'assume that all nodes have a relay at a third place, so that links go around a cut')
    .option('--json', 'print one JSON object with all losses')
  check.action(lazy(async () => (await import('./network-check.ts')).networkCheck))
  return { init, run, check, ...addFounding(network) }
}

function addFounding(network: Command) {
  const folder = ['<folder>', 'folder written by `baton network assemble`'] as const
  const assemble = networkTerms(network.command('assemble'))
    .description('make genesis from the public files of the members; each call makes another network')
    .argument('<files...>', 'files written by `baton member create`, in any order')
    .requiredOption('--out <folder>', 'folder to write into')
    .requiredOption('--authority-url <url>', 'address of the control plane')
    .requiredOption('--authority-public-key <key>', 'public key of the control plane, from whoever will run it')
    .option('--application <file>', "module of the network's own application; genesis gets its name and its hash")
    .option('--json', 'print one JSON object')
  assemble.action(lazy(async () => (await import('./network-assemble.ts')).networkAssemble))
  const review = network
    .command('review')
    .description('check genesis against your member file, and show what you agree to, with the fingerprint')
    .argument(...folder)
    .requiredOption('--member <file>', 'your own copy of the file that `baton member create` wrote')
    .option('--json', 'print one JSON object')
  review.action(lazy(async () => (await import('./network-review.ts')).networkReview))
  const configure = network
    .command('configure')
    .description(
      "write genesis, certificate and configuration of this host's node, beside the key that the host has made",
    )
    .argument(...folder)
    .requiredOption('--fingerprint <digits>', 'the fingerprint that the members have compared')
    .requiredOption('--data <folder>', 'folder of the node, which has its key as node.key.json')
    .option('--json', 'print one JSON object')
  configure.action(lazy(async () => (await import('./network-configure.ts')).networkConfigure))
  return { assemble, review, configure }
}

/** Options for the policy of a cluster. */
export function clusterTerms<Args extends unknown[], Given extends OptionValues>(command: Command<Args, Given>) {
  return command
    .option('--preset <name>', 'timing between the hosts: fast, lan, metro or wan', 'lan')
    .option(
      '--durability <kind>',
      'a master without a standby continues alone (preferred) or waits for one (required) (default: preferred; for the only member of a network, required)',
    )
    .option(
      '--policy <file>',
      'JSON file with single values of the policy, such as {"syncReplicas": 2}; they replace those of other options',
    )
}

/** Options for the policies of the whole network. */
function networkTerms<Args extends unknown[], Given extends OptionValues>(command: Command<Args, Given>) {
  return command
    .option('--preferred-site <site>', 'where the chain continues when the sites lose each other')
    .option('--control-plane-site <site>', `${SITE_HELP} (default: unknown)`)
    .option(
      '--audit <file>',
      'JSON file with the limits for errors of a master: windowMs, threshold, weights, missedInARow',
    )
    .option('--settings <file>', 'JSON file with settings of the ledger, such as {"unknown-keys": 1}')
}

function whereabouts<Args extends unknown[], Given extends OptionValues>(command: Command<Args, Given>) {
  return command
    .addOption(
      new Option('--location <hint>', 'at Cloudflare: region of the registries; permanent').choices(LOCATION_HINTS),
    )
    .addOption(
      new Option('--jurisdiction <name>', 'at Cloudflare: keep the registries within it; permanent').choices(
        JURISDICTIONS,
      ),
    )
}

function addControlPlane(program: Command) {
  const group = program
    .command('control-plane')
    .description('deploy the control plane, check it, or run one on a host of your own')
  const write = whereabouts(group.command('write'))
    .description('write the folder that `wrangler deploy` takes, or bring an existing one to this version of Baton')
    .argument('<folder>')
    .option('--genesis <file>', 'genesis document of the network (default: the one in the folder)')
    .option('--authority-url <url>', 'address at which the nodes reach the control plane; needed for a new folder')
    .option('--name <name>', 'name of a Worker that exists already, so that it keeps its registries')
    .option('--site <site>', `${SITE_HELP} (default: as in the folder, or in the founding)`)
    .option('--authority-key <file>', 'private key of the authority: also write it as the file of secrets for a deploy')
    .option('--json', 'print one JSON object')
  write.action(lazy(async () => (await import('./control-plane-write.ts')).write))
  const check = whereabouts(group.command('check'))
    .description('check version, genesis, key, clock and registries of a control plane, and try what nodes need')
    .argument('[url]', 'address of the control plane')
    .option('--genesis <file>', 'genesis document of the network', 'genesis.json')
    .option(
      '--trial',
      'instead, deploy a throwaway control plane to your Cloudflare account, fail a cluster over with it, and delete it',
    )
    .option('--preset <name>', 'with --trial: timing of that cluster', 'lan')
    .option('--yes', 'with --trial: do not ask for confirmation')
    .option('--json', 'print one JSON object for each finding')
  check.hook('preAction', () => {
    if ((check.args.length === 0) !== (check.opts().trial === true))
      check.error('error: give either the address of a control plane or --trial', { exitCode: EXIT_USAGE })
  })
  check.action(lazy(async () => (await import('./control-plane-check.ts')).check))
  const run = group
    .command('run')
    .description('run the control plane on this host; needs no account')
    .argument('[folder]', 'folder written by `baton network init` or `baton control-plane write`', '.')
    .requiredOption(
      '--authority-key <file>',
      'private key of the authority, written by `baton key create` or `baton network init`',
    )
    .option('--data <folder>', 'folder for the registries (default: data in the folder)')
    .option(
      '--listen <address>',
      'host:port for the nodes (default: 127.0.0.1:8787, or 0.0.0.0:8787 if it uses tls.pem in the folder)',
    )
    .option(
      '--certificate <file>',
      'TLS certificate with its chain, PEM (default: tls.pem in the folder; else plain HTTP, for a proxy in front)',
    )
    .option('--certificate-key <file>', 'private key of the TLS certificate, PEM (default: tls.key in the folder)')
    .option(
      '--client-address-header <name>',
      'header in which the proxy in front names the client, such as X-Forwarded-For',
    )
    .addOption(waitOption())
    .option('--alert-webhook <url>', 'address to which alerts are posted')
    .option('--alert-secret <file>', 'file with the secret that signs them, at least 16 characters')
  run.action(lazy(async () => (await import('./control-plane-run.ts')).run))
  const backup = group
    .command('backup')
    .description('copy the registries of `baton control-plane run` while it runs')
    .argument('<data>', 'folder that it has as --data')
    .requiredOption('--out <folder>', 'new folder for the copy')
    .option('--json', 'print one JSON object')
  backup.action(lazy(async () => (await import('./control-plane-backup.ts')).backup))
  return { write, check, run, backup }
}

function addRelay(program: Command) {
  const group = program.command('relay').description('join the links of nodes that cannot connect to each other')
  const ofRelay = (command: Command) =>
    command
      .requiredOption('--listen <address>', 'host:port for the nodes, such as 0.0.0.0:7400')
      .option('--genesis <file>', 'genesis document of the network', 'genesis.json')
      .option('--monitor <address>', 'host:port for /health and /metrics, without TLS')
  const run = ofRelay(group.command('run'))
    .description('run a relay on this host; it needs no key, and cannot read what it passes on')
    .option('--data <folder>', 'folder for what it learns about revoked keys and members', 'relay-data')
    .addOption(waitOption())
  run.action(lazy(async () => (await import('./relay.ts')).relayRun))
  const write = ofRelay(group.command('write'))
    .description('write the folder of a relay, with its systemd unit, to be copied to its host')
    .argument('<folder>')
  write.action(lazy(async () => (await import('./relay.ts')).relayWrite))
  return { run, write }
}

function addKubernetes(program: Command) {
  const group = program.command('kubernetes').description('run nodes, a validator or a control plane in Kubernetes')
  const write = group
    .command('write')
    .description('turn the folders of nodes, and that of an own control plane, into manifests')
    .argument('<folders...>')
    .requiredOption('--namespace <name>', 'namespace of all objects')
    .requiredOption('--out <folder>', 'new folder for the manifests')
    .option('--image <image>', 'image of the nodes (default: baton, with the version of this command)')
    .option(
      '--site-label <label>',
      'label of the hosts by which a pod is pinned to its site',
      'topology.kubernetes.io/zone',
    )
    .option(
      '--zones <pairs>',
      'value of that label for each site, such as x=eu-1a,y=eu-1b (default: the name of the site)',
      list,
    )
    .option('--storage <size>', 'volume of each node', '100Gi')
    .option('--storage-class <name>', 'class of local or block volumes (default: that of the cluster)')
    .option('--memory <size>', 'memory of each node (default: 1Gi; 8Gi with the daemon of a chain)')
    .option('--cpu <count>', 'processors that each node requests', '1')
    .option(
      '--api-server <networks>',
      'from where the API server reaches pods, such as 10.0.0.0/28; the network policy lets it ask the nodes for `baton roll`',
      list,
    )
    .option('--openshift', 'leave user and group of the pods to OpenShift')
    .option('--authority-ca <file>', "private certificate authority of the control plane's certificate, PEM")
    .option('--authority-key <file>', 'control plane: private key of the authority')
    .option(
      '--control-plane-image <image>',
      'control plane: its image (default: baton-control-plane, with the version of this command)',
    )
    .option(
      '--certificate <file>',
      'control plane: TLS certificate with its chain, PEM (default: plain HTTP, for an Ingress in front)',
    )
    .option('--certificate-key <file>', 'control plane: private key of the TLS certificate, PEM')
    .option('--client-address-header <name>', 'control plane: header in which the Ingress names the client')
    .option('--json', 'print one JSON object')
  write.action(lazy(async () => (await import('./kubernetes-write.ts')).write))
  group
    .command('prepare')
    .description(
      "copy the settings and programs of a validator's daemon into its volume; the pod runs this before each start",
    )
    .argument('<from>')
    .argument('<home>')
    .action(lazy(async () => (await import('./kubernetes-prepare.ts')).prepare))
  return { write }
}

function waitOption() {
  const description = 'wait for a port that is not free yet, however long it takes; without it, give up after 5 s'
  return new Option('--wait', description).env('BATON_WAIT')
}
