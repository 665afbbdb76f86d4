/** Makes docs/ports.md. The rows of the companions come from their descriptions. */
import { parseClusterFile } from '../provision/cluster-file/cluster-file.ts'
import { COMPANIONS, companionPorts } from '../provision/cluster-file/companions/list.ts'

const OPEN_TO = {
  nobody: 'nobody; it is on loopback',
  nodes: 'the nodes',
  clients: 'clients',
  monitoring: '`monitoring.from`',
}

export function portsPage(): string {
  const everything: unknown = Object.assign(
    { name: 'any', nodes: [{ id: 1, address: '192.0.2.1' }] },
    ...COMPANIONS.map(({ keys }) => keys),
  )
  const rows = companionPorts(parseClusterFile(JSON.stringify(everything), '/cluster.yaml'))
    .toSorted((a, b) => a.port - b.port)
    .map(({ port, use, openTo, key }) => {
      const who =
        typeof openTo === 'string' ? OPEN_TO[openTo] : `\`${openTo.key}\`; by default it is on loopback`
      return `| ${port} | ${use} | ${who} | ${key === undefined ? '' : `\`${key.join('.')}\``} |`
    })
  return `# Ports

On AWS, \`npm run deploy\` opens these TCP ports, to those in \`aws.sshFrom\` and \`aws.clientsFrom\`. On your own machines, brokerkit
changes no firewall, so open them yourself. \`doctor\` reports blocked broker and quorum ports.

| port | purpose | open it to | configured by |
| --- | --- | --- | --- |
| 22 | SSH | operators and their CI job | \`ssh.port\` |
| 2379, 2380 | the quorum | the nodes | |
| 9091 \\* | replication, with security | the nodes | |
| 9092 \\* | clients; replication without security | clients, and the nodes | more: \`listeners\` |
| 9093 | \`self-test\` | the nodes | |
| 9404 \\* | the broker's metrics | \`monitoring.from\` | \`metrics.listener\` |
${rows.join('\n')}

\\* Each extra broker of a node adds 1000 to these ports, and to those under \`listeners\`. A node with 8 cores runs two brokers, so it also needs
10091, 10092 and 10404.

The ports for metrics listen only with the key [\`monitoring\`](monitoring.md). \`ui\` reaches the web UI through SSH.

The nodes themselves connect to the [bucket](bucket.md), the channels of [alerts](alerts.md), key services, the issuer of OAuth tokens, and the
systems of [connectors](connectors/on-hosts.md), if \`cluster.yaml\` names them.
`
}
