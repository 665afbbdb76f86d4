/** A script that runs instance-services.ts on the loopback of a systemd host with a release. */
import { readFileSync } from 'node:fs'

import { HOME } from '../../provision/commands/host-layout.ts'

const PORT = 8169
export const STAND_IN = `http://127.0.0.1:${PORT}`
export const INSTALL_STAND_IN = `cat > /root/stand-in.mts <<'END'
${readFileSync(new URL('./instance-services.ts', import.meta.url), 'utf8')}
await new InstanceServices().start(${PORT})
END
cat > /etc/systemd/system/stand-in.service <<'END'
[Unit]
Before=aws-login.service
[Service]
ExecStart=${HOME}/current/bin/node /root/stand-in.mts
ExecStartPost=/bin/sh -c 'until ss -ltn | grep -q :${PORT}; do sleep 0.1; done'
[Install]
WantedBy=multi-user.target
END
systemctl enable --now stand-in`
