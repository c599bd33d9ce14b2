import { FINAL_STATUSES } from './exit-status.ts'

export interface UnitOptions {
  /** The name of the unit without `.service`, and of the user that it runs as. */
  readonly name: string
  readonly user: string
  readonly description: string
  /** Command line for the shell, without single quotes. A program without a path must be in /usr/local/bin or /usr/bin. */
  readonly start: string
  /** Absolute, below /var/lib. The only folder that the service may write to. */
  readonly folder: string
  /** Why a stop may take a moment. */
  readonly stop: string
  readonly stopSeconds?: number
  /** Those on which it listens, as far as they are known. */
  readonly ports?: readonly number[]
  /** Lines that come before the steps to install it by hand. */
  readonly first?: readonly string[]
  /** Only for a unit that a deb or rpm installs: a pattern for the file without which it does not start. */
  readonly needs?: string | undefined
}

/** The folder below which systemd keeps the state of services. */
const STATE = '/var/lib/'

const RUN = 'baton run --stop-wait 60s --config'

const NODE = {
  // Above the wait for the turn and the node's own limits, with an engine of the kind `exec`.
  stopSeconds: 220,
  name: 'baton',
  user: 'baton',
  stop: 'On SIGTERM, the node waits until its cluster can lose it. A master then switches to its standby.',
} as const

/** A systemd unit for one node whose folder is under /var/lib/baton. */
export function systemdUnit(network: string, node: string): string {
  const folder = `${STATE}baton/${node}`
  const description = `Baton node ${node} of network ${network}`
  return unitText({ ...NODE, description, start: `${RUN} ${folder}/baton.toml`, folder })
}

/** The unit of the deb and the rpm. It runs the one node whose folder is under /var/lib/baton, and gives that folder to its user at the first start. */
export function packagedUnit(): string {
  const needs = `${STATE}baton/*/baton.toml`
  const start = `/usr/bin/${RUN} ${needs}`
  return unitText({ ...NODE, description: 'Baton node', start, folder: `${STATE}baton`, needs })
}

export const BACKUP_MAX_AGE = '2d'
/** BK9: how the timer of the packages and the job of the manifests call `baton backup`. */
export const DAILY_BACKUP = ['--keep', '3', '--max-age', BACKUP_MAX_AGE] as const

/** The units of the deb and the rpm that back the node up, by their names. */
export function packagedBackupUnits(): Readonly<Record<string, string>> {
  const [config, folder] = [`${STATE}baton/*/baton.toml`, `${STATE}baton-backups`]
  return {
    'baton-backup.service': `# An upgrade replaces this file. Change it with: systemctl edit baton-backup
[Unit]
Description=Backup of the Baton node
AssertPathExistsGlob=${config}
# Mount another disk or a share there.
RequiresMountsFor=${folder}
After=baton.service

[Service]
Type=oneshot
User=${NODE.user}
Environment="BACKUP_OPTIONS=${DAILY_BACKUP.join(' ')}"
ExecStart=/bin/sh -c 'exec /usr/bin/baton backup --config ${config} --out ${folder} $$BACKUP_OPTIONS'
SyslogIdentifier=baton-backup
# A run that hangs must not keep the next one from starting.
TimeoutStartSec=20h
Nice=10
StateDirectory=baton baton-backups
StateDirectoryMode=0750
UMask=0077
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
PrivateNetwork=yes
CapabilityBoundingSet=
NoNewPrivileges=yes
`,
    'baton-backup.timer': `# An upgrade replaces this file. Change it with: systemctl edit baton-backup.timer
[Unit]
Description=Daily backup of the Baton node

[Timer]
OnCalendar=daily
# The nodes of a cluster do not all copy at once.
RandomizedDelaySec=4h
Persistent=true

[Install]
WantedBy=timers.target
`,
  }
}

/** A systemd unit for a command of Baton that runs until it is stopped. It ends with the statuses of `EXIT_STATUS`. */
export function unitText({
  name,
  user,
  description,
  start,
  folder,
  stop,
  stopSeconds = 30,
  ports = [],
  first = [],
  needs,
}: UnitOptions): string {
  const capabilities = ports.some((port) => port < 1_024)
    ? 'CAP_NET_BIND_SERVICE\nAmbientCapabilities=CAP_NET_BIND_SERVICE'
    : ''
  const byHand = `# systemd looks for \`node\` and \`baton\` in /usr/local/bin and /usr/bin. If they are elsewhere, link them there.
${first.map((line) => `# ${line}\n`).join('')}# Copy the folder of this file to ${folder}, then run there, as root:
#   systemd-sysusers --inline 'u ${user} - "Baton"'
#   chown -R ${user}: ${folder}
#   cp ${folder}/${name}.service /etc/systemd/system/
#   systemctl daemon-reload && systemctl enable --now ${name}`
  const packaged = `# An upgrade replaces this file. Change it with: systemctl edit ${name}`
  return `${needs === undefined ? byHand : packaged}
[Unit]
Description=${description}${needs === undefined ? '' : `\nAssertPathExistsGlob=${needs}`}
Wants=network-online.target
After=network-online.target
# No limit on restarts: the cause of a failure may be gone at the next start.
StartLimitIntervalSec=0

[Service]
Type=exec
User=${user}
# Through a shell: SELinux would leave a script below a lib folder in the domain of systemd, where Node cannot run.
ExecStart=/bin/sh -c 'exec ${start}'
SyslogIdentifier=${name}
# Reads certificates and tokens at once.
ExecReload=/bin/sh -c 'kill -HUP $MAINPID'
# Wait for a port or an address that is not free yet, however long it takes.
Environment=BATON_WAIT=1
# ${stop}
TimeoutStopSec=${stopSeconds}
# Only the main process gets SIGTERM. It ends the processes that it has started, in their order.
KillMode=mixed
Restart=on-failure
RestartSec=1
# SIGHUP can end Node before Baton runs, and systemd calls that a clean end.
RestartForceExitStatus=SIGHUP
# An operator must act first: wrong command line, identity in use elsewhere, wrong configuration.
RestartPreventExitStatus=${FINAL_STATUSES.join(' ')}
LimitNOFILE=65536

# The service writes only to this folder. For another one, such as a data folder on its own disk: ReadWritePaths=FOLDER
StateDirectory=${folder.slice(STATE.length)}
StateDirectoryMode=0750
UMask=0077
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
# A port below 1024 needs CAP_NET_BIND_SERVICE here and in AmbientCapabilities=.
CapabilityBoundingSet=${capabilities}
NoNewPrivileges=yes
LockPersonality=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
ProtectProc=invisible
RemoveIPC=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service landlock_create_ruleset landlock_add_rule landlock_restrict_self
SystemCallFilter=~@privileged
SystemCallErrorNumber=EPERM

[Install]
WantedBy=multi-user.target
`
}
