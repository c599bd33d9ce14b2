/** The systemd unit of a daemon that runs apart from its signer. */

export const DAEMON_UNIT = 'chain.service'

export function daemonUnit(program: string, node: string): string {
  const state = `chain/${node}`
  const folder = `/var/lib/${state}`
  return `# Copy the folder of this file to ${folder}, then run there, as root:
#   systemd-sysusers --inline 'u chain - "Daemon of the chain"'
#   chown -R chain: ${folder}
#   cp ${folder}/${DAEMON_UNIT} /etc/systemd/system/
#   systemctl daemon-reload && systemctl enable --now chain
[Unit]
Description=Daemon of the chain, for which the Baton node ${node} signs
Wants=network-online.target
After=network-online.target
# The daemon ends when it finds no signer within 3 s, so it must be started again without a limit.
StartLimitIntervalSec=0

[Service]
Type=exec
User=chain
ExecStart=${JSON.stringify(program).replaceAll('%', '%%')} start --home ${folder}
Environment=HOME=${folder}
Restart=always
RestartSec=1
LimitNOFILE=65536
StateDirectory=${state}
StateDirectoryMode=0750
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
NoNewPrivileges=yes

[Install]
WantedBy=multi-user.target
`
}
