/** The programs that tests need besides npm's packages, and how a check installs them on Debian. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { cometbftProgram, INSTALL_COMETBFT } from '../../node-runtime/src/trial/local-network/cometbft/program.ts'
import { runCommand } from './command.ts'
import { failed, type Outcome } from './outcome.ts'

/** Outside the checkout, so that a new clone builds nothing again. */
const CACHE = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'baton-checks')
const INSTALL_MS_MAX = 600_000
const VERSION_MS_MAX = 60_000
const APT_GET = 'apt-get -qq -o DPkg::Lock::Timeout=120'

interface Tool {
  /** Each is a path, or a name that is looked for in PATH. */
  readonly programs: readonly string[]
  /** Runs in an empty folder. */
  readonly script: string
  /** What that folder becomes when the script has succeeded. Null: the script installs for the whole machine. */
  readonly folder: string | null
  /** The first program counts as missing if its `--version` names an earlier one. */
  readonly oldest?: string
}

const TOOLS = {
  'cometbft-0.38': cometbft(INSTALL_COMETBFT, cometbftProgram() ?? undefined),
  'cometbft-0.39': cometbft(INSTALL_COMETBFT.replace(/@.*/, '@v0.39.4'), process.env.COMETBFT_039),
  'cometbft-0.40': cometbft(INSTALL_COMETBFT.replace(/@.*/, '@v0.40.1'), process.env.COMETBFT_040),
  'cometbft-1.0': cometbft(INSTALL_COMETBFT.replace(/@.*/, '@v1.0.1'), process.env.COMETBFT_1),
  sdkd: kept('sdkd-0.53.9', 'v1/sdkd', `'${join(import.meta.dirname, '../support/engines/sdkd/build.sh')}'`),
  etcd: unpacked(['etcd', 'etcdctl'], 'etcd-server etcd-client'),
  nginx: unpacked(['nginx'], 'nginx'),
  promtool: unpacked(['promtool'], 'prometheus'),
  kubernetes: {
    programs: ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kubectl'],
    script:
      'micromamba create -y -p "$PWD/usr" --override-channels -c conda-forge kubernetes-server=1.34 kubernetes-client=1.34',
    folder: join(CACHE, 'kubernetes'),
  },
  cargo: byHand('cargo', '1.100', 'Rust', 'for example with `rustup default stable` and `rustup update`'),
  chromium: installed(process.env.CHROMIUM ?? 'chromium', 'chromium'),
  iproute2: installed('ip', 'iproute2'),
  nftables: installed('nft', 'nftables'),
  curl: installed('curl', 'curl'),
  haproxy: installed('haproxy', 'haproxy'),
  shellcheck: installed('shellcheck', 'shellcheck'),
  java: byHand('javac', '25', 'a JDK', 'for example Temurin, or openjdk of conda-forge'),
  maven: byHand('mvn', '3.10', 'Maven', 'from the archive of Apache'),
  'python-cryptography': pythonPackage('cryptography'),
  softhsm: installed('softhsm2-util', 'softhsm2'),
  opensc: installed('pkcs11-tool', 'opensc'),
  strace: installed('strace', 'strace'),
  socat: installed('socat', 'socat'),
  'systemd-analyze': installed('systemd-analyze', 'systemd'),
  'systemd-nspawn': installed('systemd-nspawn', 'systemd-container'),
  rpm: installed('rpm', 'rpm'),
  umoci: installed('umoci', 'umoci'),
  bubblewrap: installed('bwrap', 'bubblewrap'),
  faketime: installed('faketime', 'faketime'),
  'ssh-keygen': installed('ssh-keygen', 'openssh-client'),
  micromamba: {
    programs: ['micromamba'],
    script: 'echo "install micromamba, as the manual of mamba says"; false',
    folder: null,
  },
  go: { programs: ['go'], script: 'echo "install Go 1.27, as its manual says"; false', folder: null },
  rustup: { programs: ['rustup'], script: 'echo "install rustup, as the manual of Rust says"; false', folder: null },
  syft: kept('syft', 'env/bin/syft', 'micromamba create -y -p "$PWD/env" --override-channels -c conda-forge syft'),
  // A host with systemd, apt and the libraries that a release needs, and without Node. It comes from the mirror of this machine.
  'debian-root': kept(
    'debian-root-libatomic',
    'root',
    `${installed('mmdebstrap', 'mmdebstrap').script}
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
    chmod 755 . && mmdebstrap --quiet --variant=apt --include=systemd,systemd-sysv,dbus,libatomic1 bookworm root "$mirror"`,
  ),
  // Not a dependency, because `npm start` would have to install it.
  knip: kept('knip-6.63.0', 'node_modules/.bin/knip', 'npm install --prefix . knip@6.63.0'),
  // The oldest Node that the README promises, with the npm that it came with.
  'node-18': kept('node-18', 'node_modules', `npm install --prefix . node-linux-${process.arch}@18.0.0 npm@8.6.0`),
} satisfies Record<string, Tool>

export type ToolName = keyof typeof TOOLS

/** The variables by which tests find the tools. */
export function toolEnvironment(): Record<'PATH' | 'PYTHONPATH' | `COMETBFT${'' | '_039' | '_040' | '_1'}`, string> {
  const cached = [TOOLS.etcd, TOOLS.promtool].map(({ folder }) => join(folder!, 'usr/bin'))
  return {
    // kubectl must fit the API server.
    PATH: [
      join(TOOLS.kubernetes.folder, 'usr/bin'),
      process.env.PATH,
      ...cached,
      join(TOOLS.nginx.folder!, 'usr/sbin'),
      dirname(TOOLS.knip.programs[0]!),
      join(homedir(), '.cargo/bin'),
    ].join(delimiter),
    PYTHONPATH: [TOOLS['python-cryptography'].folder, process.env.PYTHONPATH ?? []].flat().join(delimiter),
    COMETBFT: TOOLS['cometbft-0.38'].programs[0]!,
    COMETBFT_039: TOOLS['cometbft-0.39'].programs[0]!,
    COMETBFT_040: TOOLS['cometbft-0.40'].programs[0]!,
    COMETBFT_1: TOOLS['cometbft-1.0'].programs[0]!,
  }
}

/** Of a tool that is not in PATH. */
export function toolPath(name: 'sdkd' | 'syft' | 'node-18' | 'debian-root'): string {
  return TOOLS[name].programs[0]!
}

export function missingPrograms(name: ToolName): readonly string[] {
  const folders = toolEnvironment().PATH.split(delimiter)
  const exists = (program: string) =>
    program.includes('/') ? existsSync(program) : folders.some((folder) => existsSync(join(folder, program)))
  const { programs, oldest }: Tool = TOOLS[name]
  const isOld = (program: string) => oldest !== undefined && program === programs[0] && isOlder(program, oldest)
  return programs.filter((program) => !exists(program) || isOld(program))
}

/** Also true of a program that names no version, such as rustup's `cargo` without a toolchain. */
function isOlder(program: string, oldest: string): boolean {
  const env = { ...process.env, ...toolEnvironment(), RUSTUP_AUTO_INSTALL: '0' }
  const { stdout } = spawnSync(program, ['--version'], { env, encoding: 'utf8', timeout: VERSION_MS_MAX })
  const version = / (\d+(\.\d+)*)/.exec(stdout ?? '')?.[1] ?? '0'
  return version.localeCompare(oldest, 'en', { numeric: true }) < 0
}

export async function install(name: ToolName): Promise<Outcome> {
  const { script, folder } = TOOLS[name]
  mkdirSync(CACHE, { recursive: true })
  // An interrupted installation must not look like a finished one.
  const cwd = mkdtempSync(join(CACHE, 'unfinished-'))
  try {
    const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' }
    const { problem, output } = await runCommand(['sh', '-ec', script], {
      cwd,
      env,
      limitMs: INSTALL_MS_MAX,
      shown: false,
    })
    if (problem !== null) return failed(`install ${name}`, `${output}\n\`${script}\` ${problem}`)
    if (folder !== null && !existsSync(folder)) renameSync(cwd, folder)
  } finally {
    rmSync(cwd, { recursive: true, force: true })
  }
  const missing = missingPrograms(name)
  if (missing.length > 0) return failed(`install ${name}`, `${missing.join(' and ')} is missing after \`${script}\``)
  return { passed: 0, failures: [] }
}

/** @param given a program that the machine has already */
function cometbft(goInstall: string, given: string | undefined): Tool {
  const folder = join(CACHE, `cometbft-${goInstall.split('@v')[1]}`)
  return { programs: [given ?? join(folder, 'cometbft')], script: `GOBIN="$PWD" ${goInstall}`, folder }
}

/** For packages whose installation would start a server. */
function unpacked(programs: readonly string[], packages: string): Tool {
  const script = `${APT_GET} update; ${APT_GET} download ${packages}; for deb in *.deb; do dpkg -x "$deb" .; rm "$deb"; done`
  return { programs, script, folder: join(CACHE, programs[0]!) }
}

/** @param result what the script leaves in its folder */
function kept(name: string, result: string, script: string): Tool {
  return { programs: [join(CACHE, name, result)], script, folder: join(CACHE, name) }
}

/** A package with native code fits only the Python that has installed it. */
function pythonPackage(name: string): Tool {
  const oldest = '3.15'
  const folder = join(CACHE, `python-${oldest}-${name}`)
  const python = byHand('python3', oldest, 'Python', 'with pip, for example from conda-forge')
  const script = `python3 -c 'import pip, sys; sys.exit(sys.version_info < (${oldest.replace('.', ', ')}))' || { ${python.script}; }
    python3 -m pip install --target . ${name}`
  return { programs: ['python3', join(folder, name, '__init__.py')], script, folder, oldest }
}

/** For a toolchain whose package in Debian is too old. A check does not replace the toolchains of a machine, so it only says what to install. */
function byHand(program: string, oldest: string, what: string, how: string): Tool {
  const script = `echo '${program} is missing or too old. Install ${what} in version ${oldest} or later, ${how}, and put it first in PATH'; false`
  return { programs: [program], script, folder: null, oldest }
}

function installed(program: string, debianPackage: string): Tool {
  const script = `${APT_GET} update; ${APT_GET} install -y --no-install-recommends ${debianPackage}`
  return { programs: [program], script, folder: null }
}
