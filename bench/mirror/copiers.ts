/** Starts a process that copies one topic. */
import os from 'node:os'
import process from 'node:process'

import { KAFKAS_JVM } from '../../tests/connect/support/java-worker.ts'
import { mirrorMaker } from '../../tests/setup/engines.ts'
import type { Move, Program } from '../../tests/support/moving-in.ts'
import { needed } from '../connect/cases.ts'

export const COPIERS = { ours: startOurs, MirrorMaker: startMirrorMaker }
export type Side = keyof typeof COPIERS

/** The option of mirror.service. The variable is for profiles. */
const NODE_FLAGS = ['--max-semi-space-size=8', ...(process.env['MIRROR_NODE_FLAGS']?.split(' ') ?? [])]
const TOPIC_KINDS = [
  '',
  'checkpoints.topic.',
  'heartbeats.topic.',
  'offset-syncs.topic.',
  'offset.storage.',
  'status.storage.',
  'config.storage.',
]

let starts = 0

function startOurs(move: Move, topic: string): Promise<Program> {
  move.settings['topics'] = topic
  return move.startMirror(1, NODE_FLAGS)
}

async function startMirrorMaker(move: Move, topic: string, compression: string): Promise<Program> {
  const { java, classPath, pluginPath } = await needed(mirrorMaker)
  // With a new name for the source, it does not wait for the session of its killed predecessor.
  const source = `source${++starts}`
  const file = move.file('mirror-maker', {
    clusters: `${source},target`,
    [`${source}.bootstrap.servers`]: move.kafka.address,
    'target.bootstrap.servers': move.ours.bootstrap.join(),
    [`${source}->target.enabled`]: 'true',
    topics: topic,
    'replication.policy.class': 'org.apache.kafka.connect.mirror.IdentityReplicationPolicy',
    'tasks.max': String(os.availableParallelism()),
    'target.producer.batch.size': '262144',
    'target.producer.compression.type': compression,
    'emit.heartbeats.enabled': 'false',
    'sync.topic.acls.enabled': 'false',
    'sync.group.offsets.enabled': 'true',
    'plugin.discovery': 'service_load',
    ...Object.fromEntries(TOPIC_KINDS.map((kind) => [`${kind}replication.factor`, '1'])),
  })
  const main = 'org.apache.kafka.connect.mirror.MirrorMaker'
  return move.run(java, [
    ...KAFKAS_JVM,
    '-cp',
    `${classPath}:${pluginPath}/jars/*`,
    main,
    file,
    '--clusters',
    'target',
  ])
}
