/** Records brokers in plain text, with records, groups, transactions and settings of every kind. */
import { appendFileSync, cpSync } from 'node:fs'
import path from 'node:path'

import { freePorts } from '../../support/free-ports.ts'
import { startBroker } from '../../support/start-broker.ts'
import { startCluster } from '../../support/start-cluster.ts'
import { WireClient } from '../../support/wire-client.ts'
import { fill } from '../stored/fill.ts'
import { viewOf } from '../stored/view.ts'
import { keep, PLACE } from './output.ts'
import { LOCAL, provision, startQuorum, storeQuorum } from './programs.ts'

/** Keeps samples small, and has logs compacted soon. */
const SMALL = {
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.num.partitions': '2',
  'log.cleaner.backoff.ms': '200',
  // Sessions are long, so that members are still in their groups when a test opens the sample.
  'group.consumer.max.session.timeout.ms': '1800000',
  'group.consumer.session.timeout.ms': '1800000',
}
const ONE_REPLICA = {
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
}

/** Fills a cluster, and returns what clients see of it. Then `end` stops the brokers. */
async function use(
  bootstrap: readonly string[],
  replicationFactor: number,
  end: () => Promise<unknown>,
): Promise<object> {
  const client = new WireClient(bootstrap)
  try {
    const remembered = await fill(client, replicationFactor)
    return { remembered, view: await viewOf(client) }
  } finally {
    await client.close()
    await end()
  }
}

/** One broker with a metadata file, as `kill -9` leaves it. */
export async function recordBroker(): Promise<void> {
  const overrides = { ...SMALL, ...ONE_REPLICA, 'log.dirs': `${PLACE}/logs,${PLACE}/more-logs` }
  const broker = await startBroker({ folder: PLACE, overrides })
  keep('broker', await use([broker.address], 1, () => broker.end('SIGKILL')))
}

/** The cluster that `npm run provision` makes on one machine, after a stop. */
export async function recordLocalCluster(): Promise<void> {
  const port = await freePorts(3)
  provision('--port', String(port))
  provision('stop')
  for (const id of [1, 2, 3])
    appendFileSync(
      path.join(LOCAL, `broker${id}/server.properties`),
      Object.entries(SMALL)
        .map(([key, value]) => `${key}=${value}\n`)
        .join(''),
    )
  provision()
  const bootstrap = [0, 1, 2].map((index) => `127.0.0.1:${port + index}`)
  const seen = await use(bootstrap, 3, async () => provision('stop'))
  keep('local-cluster', { ...seen, port })
}

/** Three brokers with etcd, like those on hosts: the keys in the quorum, a backup, and the brokers' folders. */
export async function recordQuorum(): Promise<void> {
  const quorum = await startQuorum()
  const cluster = await startCluster({ quorum: quorum.connect, overrides: SMALL })
  try {
    const seen = await use(cluster.bootstrap, 3, async () => {
      await storeQuorum(quorum, cluster.broker(1).folder)
      for (const id of cluster.ids) await cluster.shutdown(id)
    })
    cpSync(cluster.folder, path.join(PLACE, 'brokers'), { recursive: true, preserveTimestamps: true })
    keep('quorum', seen)
  } finally {
    await cluster.stop()
    await quorum.stop()
  }
}
