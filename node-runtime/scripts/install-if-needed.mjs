// Runs before `npm start` and `npm test`, under any Node from version 18 on, so it is plain JavaScript without
// dependencies. Runs `npm ci` when node_modules differs from the lockfile. npm puts node_modules/.bin first in PATH
// before it starts a script and resolves `node` only then. So the script that follows this one runs under the Node 26
// that was just installed.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

/** What identifies an installed package. Versions of npm differ in which other fields of the lockfile they copy. */
const IDENTITY = ['version', 'integrity', 'link']
/** The oldest Node that can take the place of the one in `test/toolchain`. */
const OLDEST_NODE = { major: 26, minor: 10 }
const CHECK_REGISTRY = 'check the network and `npm config get registry`, then give the same command again'

/** Returns what is wrong and what to do, or null if workerd and the signals of the demo work on this system. */
export function whyUnsupported({ platform, arch, hasGlibc }) {
  const what = (system) => `a checkout runs on Linux with glibc and on macOS, on x64 or arm64; this is ${system}`
  const debian = 'use a Debian image, such as node:26-slim'
  if (platform === 'win32') return [what('Windows'), 'clone the repository inside WSL 2, and give the command there']
  if (platform === 'linux' && !hasGlibc) return [what('Linux without glibc, such as Alpine'), debian]
  const fits = ['linux', 'darwin'].includes(platform) && ['x64', 'arm64'].includes(arch)
  return fits ? null : [what(`${platform} on ${arch}`), `${debian}, on one of these processors`]
}

/**
 * Returns why `root/node_modules` is not an installation of `root/package-lock.json`, or null when it is. npm writes a
 * copy of the installed lockfile to `node_modules/.package-lock.json` last, so a missing copy means an interrupted
 * installation.
 */
export function whyInstall(root) {
  const installed = readPackages(join(root, 'node_modules', '.package-lock.json'))
  if (installed === null) return 'nothing is installed yet'
  const wanted = readPackages(join(root, 'package-lock.json'))
  if (wanted === null) throw new Error(`${join(root, 'package-lock.json')} is missing or is not JSON`)
  for (const [path, entry] of Object.entries(wanted)) {
    // The copy has no entry for the root. Packages for other platforms are optional and are not installed.
    if (path === '') continue
    const present = installed[path]
    if (present === undefined && entry.optional === true && !isToolOfThisSystem(entry)) continue
    if (present === undefined || IDENTITY.some((field) => present[field] !== entry[field]))
      return `${path} differs from package-lock.json`
  }
  const surplus = Object.keys(installed).find((path) => wanted[path] === undefined)
  return surplus === undefined ? null : `${surplus} is not in package-lock.json`
}

/** The native part of a development tool is optional only for npm: the tool does not start without it. */
function isToolOfThisSystem({ dev, os = [], cpu = [], libc = ['glibc'] }) {
  return dev === true && os.includes(process.platform) && cpu.includes(process.arch) && libc.includes('glibc')
}

/**
 * Points `node_modules/.bin/node` at the Node of this project or, if its download has failed, at the running one. npm's own link is not reliable:
 * the packages of all systems name the same command. Returns false if neither Node can run the sources.
 */
export function linkNode(root, running = process) {
  const link = join(root, 'node_modules/.bin/node')
  const own = ['node', 'node-bin']
    .map((prefix) => join(root, 'node_modules', `${prefix}-${process.platform}-${process.arch}`, 'bin/node'))
    .find(existsSync)
  const [major, minor] = running.versions.node.split('.').map(Number)
  const isOld = major < OLDEST_NODE.major || (major === OLDEST_NODE.major && minor < OLDEST_NODE.minor)
  if (own === undefined && isOld) return existsSync(link)
  if (existsSync(link) && realpathSync(link) === realpathSync(own ?? running.execPath)) return true
  mkdirSync(dirname(link), { recursive: true })
  rmSync(link, { force: true })
  symlinkSync(own === undefined ? running.execPath : relative(dirname(link), own), link)
  return true
}

function readPackages(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8')).packages ?? null
  } catch {
    return null
  }
}

function install(root) {
  const hasGlibc = process.report.getReport().header.glibcVersionRuntime !== undefined
  const unsupported = whyUnsupported({ platform: process.platform, arch: process.arch, hasGlibc })
  if (unsupported !== null) fail(...unsupported)
  const why = whyInstall(root) ?? (linkNode(root) ? null : 'the Node 26 of this project is not installed')
  if (why === null) return
  console.log(`baton: ${why}; running \`npm ci\` once (half a minute)`)
  runNpm(root, process.execPath, 'ci')
  if (!linkNode(root)) {
    fail(
      `the Node 26 of this project could not be downloaded, and Node ${process.versions.node} cannot run the sources`,
      `install Node ${OLDEST_NODE.major}.${OLDEST_NODE.minor} or newer, or ${CHECK_REGISTRY}`,
    )
  }
  // npm leaves out an optional package that asks for a newer Node than the one that runs npm.
  if (whyInstall(root) !== null) runNpm(root, join(root, 'node_modules/.bin/node'), 'install', '--no-save')
  linkNode(root)
  const still = whyInstall(root)
  if (still !== null) fail(`\`npm ci\` finished, but ${still}`, CHECK_REGISTRY)
  // Under such a Node, npx has taken a wrangler that is too old for this Worker.
  if (process.argv[2] === '--for-wrangler' && Number.parseInt(process.versions.node, 10) < 22)
    fail('the project is installed now', 'give the same command again')
}

function runNpm(root, node, ...words) {
  // npm names its own entry point to its scripts. Using it runs the same npm, whatever PATH holds.
  const npm = process.env.npm_execpath
  // Without `--loglevel=error`, npm complains that the packages want a newer Node than the one that installs them.
  // `--include` overrides NODE_ENV=production and the setting `omit`.
  const args = [...words, '--loglevel=error', '--include=dev', '--include=optional']
  const run = npm?.endsWith('.js')
    ? spawnSync(node, [npm, ...args], { cwd: root, stdio: 'inherit' })
    : spawnSync('npm', args, { cwd: root, stdio: 'inherit' })
  if (run.status === 0) return
  const outcome = run.error
    ? `could not start: ${run.error.message}`
    : run.status === null
      ? `was stopped by ${run.signal}`
      : `failed with exit status ${run.status}`
  fail(
    `\`npm ${words[0]}\` ${outcome}`,
    `the first run needs the package registry: read the npm lines above, ${CHECK_REGISTRY}`,
  )
}

function fail(what, remedy) {
  console.error(`baton: ${what}\n  what to do: ${remedy}`)
  process.exit(1)
}

if (process.argv[1] !== undefined && realpathSync(process.argv[1]) === realpathSync(fileURLToPath(import.meta.url)))
  install(join(dirname(fileURLToPath(import.meta.url)), '..', '..'))
