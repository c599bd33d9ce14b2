/** What `npm test`, `.ci/run` and `.ci/full` consist of. `test/README.md` describes each section. */
import { matchesGlob } from 'node:path'
import { sourceFiles } from '../tidy/source-files.ts'
import { findSlowMeans } from './slow.ts'
import type { ToolName } from './tools.ts'

/** In `.ci/full`, each command and each file is a unit with its own result. The part is a name that selects them. */
export interface Part {
  readonly name: string
  readonly needs?: readonly ToolName[]
  /** Run first, one after another. */
  readonly commands?: readonly string[]
  /** Test files for vitest. */
  readonly files?: readonly string[]
  /**
   * In `.ci/full`. `alone`: its units measure times, or fill all cores. `beside-any`: they have their own ports and folders.
   * Of all other parts, one unit runs at a time, because they use the ports of the manual, or build in the checkout.
   */
  readonly runs?: 'alone' | 'beside-any' | undefined
}

export interface Section extends Part {
  /** The time limit, without installations. It is meant for a hang, and leaves room for a busy machine. */
  readonly minutesMax: number
  /** It has only files, which need no machine of their own. Such sections run in one call of vitest, whose start and end leave a core idle. */
  readonly sharesCall?: true
}

/** The time limit of one unit of `.ci/full`. */
export const UNIT_MINUTES_MAX = 25
/** A further unit of `.ci/full` starts after a time in which this share of the processors was idle. */
export const SIDE_BY_SIDE = { unitsMax: 4, idleShareMin: 0.4, windowMs: 6_000 } as const
/** In a command of `.ci/full`, this word stands for the seed. */
export const SEED = 'SEED'

const SOURCES = sourceFiles('test', /\.test\.ts$/)
export const TEST_FILES = SOURCES.map(({ path }) => path).sort()

/** Slow, and rarely broken: only `.ci/full` runs them. */
const RARE = files(
  'unit/adapters/peer-links/silence',
  'unit/adapters/sqlite/power-cuts.property',
  'unit/application/{bounded,processes}',
  'unit/backup/{folders,restore}',
  'unit/checks/{full,keys}',
  'unit/client/silent-node',
  'unit/split/{busy,delivery,network,scenes,slow,staying}',
  'unit/cli/init.property',
  'unit/daemon/{certificate-watch,snapshots/past-blocks}',
  'unit/drill/report',
  'unit/engines/exec-engine',
  'unit/relay/paths',
  'unit/cli/{majority-network,operators,other-parties,owner-rotate-offline,proving,rules,submit}',
  'unit/cli/submit/one-transaction',
  'unit/client/lying-node.property',
  'unit/daemon/arbiter/*.property',
  'unit/node/{first-start,lost-disks,named-blocks,narrow-links,old-disks,planned-switchover,restart-times,twins}',
  'unit/released/released-retention',
  'unit/retention/archive-commands',
  'worker/adversary/**/*',
  'worker/owner-rotation',
)
const RARE_E2E = files('e2e/{bundles,reading,sample-project}')
/** They wait for real timers, derive keys from passphrases or handle large data, which their imports do not show. `npm test` leaves them to `.ci/run`. */
const HEAVY = files(
  'unit/adapters/identity/load-identity',
  'unit/adapters/sqlite/{locked,redo,seat-store}',
  'unit/application/test-chain',
  'unit/backup/{damaged-redo,series,split-state}',
  'unit/cli/{kubernetes,submit/earlier-progress,submit/given-up}',
  'unit/copies/{folders,state-copy}',
  'unit/identity/signer-command',
  'unit/{cli/submit,identity}/owner-key',
  'unit/consensus/lock-travels',
  'unit/control-plane/platforms',
  'unit/daemon/{arbiter/arbiter-node,start-on-full-disk,transaction-index}',
  'unit/daemon/snapshots/{state,state-view}',
  'unit/demo/input',
  'unit/engines/{horcrux-shards,shares}',
  'unit/input/{lines,sights,workbook}',
  'unit/ledger/version-4',
  'unit/released/released-{chain,changes,check,keys,ledger,shares}',
  'unit/retention/{archive,node,roll-forward,standing-chain,stored}',
)

const UNIT = without(files('{unit,contract}/**/*'), RARE)
const WORKER = without(files('worker/**/*'), RARE)
const E2E = without(files('e2e/*'), RARE_E2E)

/** With another seed or more repetitions, these prove something new. */
const RANDOM = SOURCES.filter(({ text }) => /\b(seedOr|times|expectOnlyWholeSignatures)\(/.test(text)).map(
  ({ path }) => path,
)

const SCRIPTS = sourceFiles('.', /\.sh$|^\.ci\/\w+$/).map(({ path }) => path)

const BENCH = 'node test/bench/main.ts --without-dalek --only'
const SOAK = 'node test/soak/main.ts --no-shrink'

export const NPM_TEST: readonly Section[] = [
  { name: 'tidy', minutesMax: 5, sharesCall: true, files: files('tidy/**/*') },
  {
    name: 'unit',
    minutesMax: 10,
    sharesCall: true,
    files: [...without(UNIT, HEAVY).filter((file) => findSlowMeans(file).length === 0), ...files('scenario/**/*')],
  },
  // Each of these files starts workerd or a network of processes, so only a few run here.
  { name: 'worker', minutesMax: 5, sharesCall: true, files: files('worker/mastership', 'worker/directory') },
  { name: 'e2e', minutesMax: 5, files: files('e2e/operator-trouble') },
]

export const LANDING: readonly Section[] = [
  { name: 'test', minutesMax: 20, commands: ['npm test'] },
  {
    name: 'check',
    minutesMax: 5,
    needs: ['knip'],
    commands: ['npm run --silent check', 'knip --config test/checks/knip.jsonc', 'wrangler deploy --dry-run'],
  },
  {
    name: 'more-unit',
    minutesMax: 15,
    sharesCall: true,
    needs: ['strace', 'softhsm', 'opensc'],
    files: without(UNIT, filesOf(NPM_TEST)),
  },
  { name: 'more-worker', minutesMax: 10, sharesCall: true, files: without(WORKER, filesOf(NPM_TEST)) },
  {
    name: 'verifier',
    minutesMax: 8,
    needs: ['cargo'],
    commands: ['node test/verifier/main.ts --seed 1 --cases 30000'],
    files: long('verifier'),
  },
  { name: 'more-e2e', minutesMax: 15, needs: ['cargo', 'strace'], files: without(E2E, filesOf(NPM_TEST)) },
  { name: 'shellcheck', minutesMax: 2, needs: ['shellcheck'], commands: [`shellcheck ${SCRIPTS.join(' ')}`] },
  { name: 'corpus', minutesMax: 10, commands: ['node test/sim/main.ts --first 1 --seeds 20'] },
  { name: 'traces', minutesMax: 5, sharesCall: true, files: files('model/*') },
  { name: 'rolling-upgrade', minutesMax: 12, files: long('rolling-upgrade*') },
  { name: 'short-soak', minutesMax: 8, needs: ['iproute2'], commands: [`${SOAK} test/soak/scripts/short.txt`] },
  { name: 'cometbft', minutesMax: 6, needs: ['cometbft-0.38'], files: long('cometbft-lock') },
  { name: 'pages', minutesMax: 6, needs: ['chromium'], files: files('console/pages') },
]

export const FULL = fullParts()

function fullParts(): readonly Part[] {
  const landing = filesOf(LANDING)
  const [hangs, votes] = [long('cometbft-hangs'), long('cometbft-votes', 'cometbft-results')]
  const hosts = long('cometbft-shares', 'cometbft-move', 'cometbft-fork', 'cometbft-no-key', 'cometbft-steps')
  // These make one node slower than the others, which needs free processors.
  const [slowNodes, slowValidators] = [long('slow'), long('cometbft-placement')]
  const java = long('java-*', 'generated-clients')
  const versions = ['cometbft-0.38', 'cometbft-0.39', 'cometbft-0.40', 'cometbft-1.0'] as const
  const soakNeeds = ['iproute2', 'nftables', 'cometbft-0.38', 'softhsm'] as const
  const named: readonly Part[] = [
    {
      name: 'properties',
      needs: ['strace'],
      files: [...new Set([...RARE, ...without(RANDOM, [...files('tidy/**/*'), ...java, ...long('raft-store')])])],
    },
    {
      name: 'simulator',
      runs: 'alone',
      commands: [
        `node test/sim/main.ts --no-corpus --first ${SEED} --seeds 60`,
        `node test/sim/main.ts --no-corpus --first ${SEED} --seeds 1000`,
        `node test/sim/main.ts --validator --no-corpus --first ${SEED} --seeds 60`,
        `node test/sim/main.ts --restoring --no-corpus --first ${SEED} --seeds 1000`,
        'node test/sim/main.ts --links --every 5',
        `node test/sim/diagnosis/main.ts --first ${SEED} --seeds 200`,
        'node test/sim/diagnosis/main.ts --mutants',
      ],
    },
    {
      name: 'mutants',
      runs: 'alone',
      commands: [1, 2, 3, 4, 5, 6].map((part) => `node test/sim/main.ts --mutants --part ${part}/6 --seeds 400`),
    },
    { name: 'fuzz', runs: 'beside-any', commands: [`node test/fuzz/main.ts --seed ${SEED}`] },
    { name: 'signatures', needs: ['cargo'], commands: [`node test/verifier/main.ts --seed ${SEED} --cases 1000000`] },
    { name: 'model', runs: 'beside-any', commands: [`node test/model/main.ts --seed ${SEED}`] },
    { name: 'speed', runs: 'alone', commands: [`${BENCH} against-release`, `${BENCH} rate-against-release`] },
    {
      name: 'soak',
      runs: 'beside-any',
      needs: soakNeeds,
      commands: [
        'remedies',
        'hsm',
        'two-disks',
        'old-data',
        'two-causes',
        'one-backup',
        'new-hosts',
        'unrepeatable',
        'no-session',
        'left-behind',
        'full-donor',
        'other-archive',
        'rotation',
        'only-the-log',
        'dropping-peer',
        'snapshots',
        'old-plane',
        'wrong-beside-archive',
      ].map((name) => `${SOAK} test/soak/scripts/${name}.txt`),
      files: long('remedies'),
    },
    {
      // A drawn script may let a new node execute the whole chain within the time of one command, which needs free processors.
      name: 'soak-seeds',
      runs: 'alone',
      needs: soakNeeds,
      commands: [`${SOAK} --seed ${SEED}`, `${SOAK} --seed ${SEED} --validator --lines 8`],
    },
    { name: 'console', runs: 'beside-any', needs: ['chromium'], files: without(files('console/*'), landing) },
    {
      name: 'engines',
      runs: 'beside-any',
      needs: [...versions, 'etcd', 'go'],
      files: long('engines', 'exec-engine', 'scripts', 'engine-log', 'raft-store'),
    },
    {
      name: 'validators',
      runs: 'beside-any',
      needs: versions,
      files: without(long('*cometbft*'), [...landing, ...hangs, ...votes, ...hosts, ...slowValidators]),
    },
    { name: 'validators', runs: 'alone', needs: versions, files: slowValidators },
    { name: 'faults', runs: 'alone', files: slowNodes },
    { name: 'hosts', runs: 'beside-any', needs: [...versions, 'softhsm'], files: hosts },
    { name: 'cosmos', runs: 'beside-any', needs: ['cometbft-0.38', 'sdkd'], files: long('cosmos-sdk') },
    { name: 'hangs', runs: 'beside-any', needs: versions, files: hangs },
    { name: 'votes', runs: 'beside-any', needs: versions, files: votes },
    {
      name: 'ledger',
      runs: 'beside-any',
      files: [
        ...files('e2e/{bundles,reading}'),
        ...long(
          'activation*',
          'applications',
          'way-out',
          'released-scripts',
          'unknown-rules',
          'snapshot',
          'earlier-blocks',
          'retention',
        ),
      ],
    },
    { name: 'demo', runs: 'alone', files: without(long('demo-*', 'packaged-demo'), long('*cometbft*')) },
    { name: 'stranger', runs: 'alone', needs: ['node-18'], files: long('stranger') },
    { name: 'developers', needs: ['chromium'], files: [...long('developer-*'), ...files('e2e/sample-project')] },
    {
      name: 'manual',
      needs: ['curl', 'promtool', 'systemd-analyze', 'java', 'python-cryptography', 'go'],
      commands: ['node test/monitoring/promtool.ts'],
      files: long(
        'manual',
        'firewalls',
        'one-machine',
        'samples',
        'systemd-unit',
        'control-plane',
        'jurisdiction',
        'deployment-trial',
        'own-consensus',
      ),
    },
    {
      name: 'release',
      needs: [
        'micromamba',
        'rustup',
        'systemd-nspawn',
        'debian-root',
        'rpm',
        'umoci',
        'bubblewrap',
        'syft',
        'faketime',
        'ssh-keygen',
        'java',
        'maven',
      ],
      files: long('release-*'),
    },
    { name: 'founding', needs: ['softhsm', 'opensc'], files: long('founding') },
    {
      name: 'closed',
      runs: 'beside-any',
      needs: ['iproute2', 'curl', 'haproxy', 'promtool', 'java', 'maven'],
      files: long('closed'),
    },
    { name: 'members', runs: 'beside-any', files: long('members*') },
    { name: 'languages', needs: ['java', 'python-cryptography', 'nginx'], files: long('languages', 'subscribe*') },
    { name: 'java', needs: ['java', 'maven', 'python-cryptography'], files: java },
    // They assert which side of a split goes on. A node that gets no processor for a second loses its place, and that changes the side.
    { name: 'sites', runs: 'alone', needs: ['iproute2', 'socat'], files: long('sites', 'silent-names') },
    {
      name: 'kubernetes',
      // It seems idle between its scenes, so other units would start beside it. But each of its writes must end in time.
      runs: 'alone',
      needs: ['micromamba', 'kubernetes', 'etcd', 'promtool', 'iproute2', 'cometbft-0.38'],
      commands: ['node test/kubernetes/main.ts'],
    },
    { name: 'drills', runs: 'beside-any', files: long('drill*') },
    {
      name: 'restarts',
      runs: 'beside-any',
      needs: ['iproute2'],
      files: long('restarts*', 'roll', 'old-disk', 'mixed-versions', 'stopped-upgrade'),
    },
    {
      name: 'operations',
      runs: 'beside-any',
      needs: ['haproxy'],
      files: without(
        long('*-keys', '*operators', 'join', 'lost-host', 'recovery', 'spare', 'backup*', 'home', 'policies*'),
        long('members*'),
      ),
    },
  ]
  const faults: Part = {
    name: 'faults',
    runs: 'beside-any',
    files: without(long('*'), [...landing, ...filesOf(named)]),
  }
  return [...named, faults]
}

/** Makes one section of those that share a call. */
export function joined(sections: readonly Section[]): readonly Section[] {
  const sharing = sections.filter(({ sharesCall }) => sharesCall)
  const name = sharing.map((section) => section.name).join(', ')
  const minutesMax = sharing.reduce((sum, section) => sum + section.minutesMax, 0)
  const needs = sharing.flatMap((section) => section.needs ?? [])
  return sections.flatMap((section) => {
    if (section === sharing[0]) return { name, minutesMax, needs, files: filesOf(sharing) }
    return section.sharesCall ? [] : section
  })
}

export function filesOf(sections: readonly Part[]): readonly string[] {
  return sections.flatMap((section) => section.files ?? [])
}

/** @param patterns below `test/`, without `.test.ts`. One that matches no file throws, so that a renamed file does not change its section unseen. */
function files(...patterns: readonly string[]): readonly string[] {
  return patterns.flatMap((pattern) => {
    const found = TEST_FILES.filter((file) => matchesGlob(file, `test/${pattern}.test.ts`))
    if (found.length === 0)
      throw new Error(`test/checks/sections.ts names test/${pattern}.test.ts, which does not exist`)
    return found
  })
}

function long(...patterns: readonly string[]): readonly string[] {
  return files(...patterns.map((pattern) => `e2e/long/${pattern}`))
}

function without(all: readonly string[], others: readonly string[]): readonly string[] {
  return all.filter((file) => !others.includes(file))
}
