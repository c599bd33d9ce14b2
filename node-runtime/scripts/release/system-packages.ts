/** deb and rpm, which nfpm writes: the files below /usr/lib/baton, a user and a systemd unit. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { controlPlaneUnit } from '../../src/operator/control-plane/folder.ts'
import { packagedBackupUnits, packagedUnit } from '../../src/platform/program/systemd-unit.ts'
import { type Build, type Entry, foldersOf, modeOf, stage } from './files.ts'
import { type Architecture, nfpm } from './inputs.ts'
import { NEWEST } from './libc.ts'
import { INSTALLED, installed, type Part, type Parts } from './parts.ts'
import { run } from './run.ts'

type Name = keyof Parts

const PACKAGES: Readonly<
  Record<Name, { readonly summary: string; readonly unit: string; readonly installed: string }>
> = {
  baton: {
    summary: 'High availability for permissioned blockchains: the node and the command',
    unit: packagedUnit(),
    installed: `[ -e /var/lib/baton ] || mkdir -m 755 /var/lib/baton
if [ -e /usr/local/bin/baton ]; then
  echo 'baton: /usr/local/bin/baton hides the command of this package. If npm has installed it: npm uninstall -g @baton/node' >&2
fi`,
  },
  'baton-control-plane': {
    summary: 'The control plane of Baton on a host of your own, and the demo',
    unit: controlPlaneUnit(null),
    installed: '',
  },
}

export function writeSystemPackage(
  format: 'deb' | 'rpm',
  name: Name,
  { files }: Part,
  arch: Architecture,
  build: Build,
): void {
  const { summary, unit } = PACKAGES[name]
  const entries: Entry[] = [
    ...installed(files),
    { path: `usr/lib/systemd/system/${name}.service`, text: unit },
    ...Object.entries(backupUnitsOf(name)).map(([file, text]) => ({ path: `usr/lib/systemd/system/${file}`, text })),
    { path: `usr/lib/sysusers.d/${name}.conf`, text: `u ${name} - "Baton"\n` },
    { path: `usr/share/doc/${name}/copyright`, link: `../../../lib/baton/legal/${name}.licenses.txt` },
  ]
  const root = stage(entries, build)
  // rpm makes a folder that no package lists with the umask, and leaves it behind.
  const folders = foldersOf(entries).filter((path) => path.startsWith(INSTALLED) || path === `usr/share/doc/${name}`)
  const mtime = new Date(build.time * 1_000).toISOString()
  const scripts = scriptsOf(name)
  const config = {
    name,
    arch: arch.name,
    version: build.version,
    release: '1',
    mtime,
    section: 'net',
    maintainer: 'The Baton authors',
    license: 'Apache-2.0',
    description: summary,
    depends: dependencies(format, name, build),
    scripts: Object.fromEntries(Object.keys(scripts).map((script) => [script, script])),
    deb: { compression: `gzip:${build.level}` },
    rpm: { compression: `gzip:${build.level}`, buildhost: 'localhost' },
    contents: [
      ...folders.map((path) => ({ dst: `/${path}`, type: 'dir', file_info: { mode: 0o755, mtime } })),
      ...entries.map((entry) =>
        'link' in entry
          ? { dst: `/${entry.path}`, src: entry.link, type: 'symlink', file_info: { mode: 0o777, mtime } }
          : { dst: `/${entry.path}`, src: join(root, entry.path), file_info: { mode: modeOf(entry), mtime } },
      ),
    ],
    disable_globbing: true,
  }
  const texts = { ...scripts, 'nfpm.json': JSON.stringify(config) }
  const cwd = stage(
    Object.entries(texts).map(([path, text]) => ({ path, text })),
    build,
  )
  const env = { TZ: 'UTC', SOURCE_DATE_EPOCH: String(build.time), TMPDIR: build.work }
  run(nfpm(), ['package', '--config', 'nfpm.json', '--packager', format, '--target', build.out], { cwd, env })
  rmSync(root, { recursive: true })
}

function backupUnitsOf(name: Name): Readonly<Record<string, string>> {
  return name === 'baton' ? packagedBackupUnits() : {}
}

function dependencies(format: 'deb' | 'rpm', name: Name, { version }: Build): string[] {
  if (name !== 'baton') return [format === 'deb' ? `baton (= ${version}-1)` : `baton = ${version}-1`]
  return format === 'deb'
    ? [`libc6 (>= ${NEWEST.GLIBC})`, 'libstdc++6', 'libatomic1', 'systemd | passwd']
    : [
        `libc.so.6(GLIBC_${NEWEST.GLIBC})(64bit)`,
        'libstdc++.so.6()(64bit)',
        'libatomic.so.1()(64bit)',
        '/usr/sbin/useradd',
      ]
}

/**
 * PKG7: a package never starts or restarts a service, because an automatic update could then stop all nodes of a cluster at once. No script deletes
 * data or a user. dpkg says `remove`, and rpm counts the versions that remain.
 */
function scriptsOf(name: Name): Readonly<Record<string, string>> {
  const script = (body: string) => `#!/bin/sh\nset -e\n${body}\n`
  const units = [...Object.keys(backupUnitsOf(name)), name].join(' ')
  return {
    postinstall: script(`if command -v systemd-sysusers >/dev/null; then
  systemd-sysusers ${name}.conf
elif ! getent passwd ${name} >/dev/null; then
  useradd --system --user-group --no-create-home --home-dir / --shell /usr/sbin/nologin ${name}
fi
${PACKAGES[name].installed}
if [ -f /etc/systemd/system/${name}.service ]; then
  echo '${name}: /etc/systemd/system/${name}.service stays in use, in place of the unit of this package' >&2
fi
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  if systemctl --quiet is-active ${name}; then
    echo '${name}: the earlier version still runs. When the cluster can bear it: systemctl restart ${name}'
  fi
fi`),
    preremove: script(`case "$1" in remove | 0)
  if [ -d /run/systemd/system ]; then systemctl stop ${units}; fi
  if command -v systemctl >/dev/null; then systemctl --quiet --no-reload disable ${units} || true; fi
esac`),
    postremove: script('if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi'),
  }
}
