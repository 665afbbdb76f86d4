/**
 * UpdateFeatures, DescribeQuorum, and SASL requests to a listener without logins. No case changes a feature, because
 * later areas need all features.
 */
import { DescribeQuorum } from '../../../common/protocol/apis/describe-quorum.ts'
import { SaslAuthenticate } from '../../../common/protocol/apis/sasl-authenticate.ts'
import { SaslHandshake } from '../../../common/protocol/apis/sasl-handshake.ts'
import { UpdateFeatures } from '../../../common/protocol/apis/update-features.ts'
import { type Area, ask, type Step } from '../case.ts'

const UPGRADE = 1
const SAFE_DOWNGRADE = 2
const UNSAFE_DOWNGRADE = 3
const METADATA = '__cluster_metadata'

type Update = readonly [feature: string, level: number, upgradeType: number]

function update(updates: readonly Update[], version = 2, validateOnly = true): Step {
  const featureUpdates = updates.map(([feature, maxVersionLevel, upgradeType]) => ({
    feature,
    maxVersionLevel,
    upgradeType,
  }))
  return ask(UpdateFeatures, version, { timeoutMs: 10_000, featureUpdates, validateOnly })
}

function describe(topics: readonly (readonly [name: string, ...partitions: number[]])[], version = 2): Step {
  return ask(DescribeQuorum, version, {
    topics: topics.map(([topicName, ...partitions]) => ({
      topicName,
      partitions: partitions.map((partitionIndex) => ({ partitionIndex })),
    })),
  })
}

export const features: Area = {
  name: 'features',
  topics: {},
  cases: {
    'no updates': update([]),
    'the present level': update([['metadata.version', 30, UPGRADE]]),
    'the present level, not only validated': update([['metadata.version', 30, UPGRADE]], 2, false),
    'the present level as a downgrade': update([['group.version', 1, SAFE_DOWNGRADE]]),
    'the present level as an unsafe downgrade': update([['transaction.version', 2, UNSAFE_DOWNGRADE]]),
    'the present level, in version 1': update([['metadata.version', 30, UPGRADE]], 1),
    'the present level twice, in version 1': update(
      [
        ['group.version', 1, UPGRADE],
        ['group.version', 1, UPGRADE],
      ],
      1,
    ),
    'the present level, in version 0': ask(UpdateFeatures, 0, {
      featureUpdates: [{ feature: 'metadata.version', maxVersionLevel: 30, allowDowngrade: true }],
    }),
    'the present level by a way that does not exist': update([['metadata.version', 30, 9]]),
    'a level to come': update([['metadata.version', 99, UPGRADE]]),
    'a level to come, in version 1': update([['transaction.version', 3, UPGRADE]], 1),
    'a former level as an upgrade': update([['transaction.version', 1, UPGRADE]]),
    'a former level of the metadata': update([['metadata.version', 29, SAFE_DOWNGRADE]]),
    'a former level of the metadata, unsafely': update([['metadata.version', 29, UNSAFE_DOWNGRADE]]),
    'a former level of groups': update([['group.version', 0, SAFE_DOWNGRADE]]),
    'a level below zero': update([['group.version', -1, SAFE_DOWNGRADE]]),
    'a feature that does not exist': update([['no.such.feature', 1, UPGRADE]]),
    'a feature that does not exist, away': update([['no.such.feature', 0, SAFE_DOWNGRADE]]),
    'a feature without a name': update([['', 1, UPGRADE]]),
    'good and bad updates': update(
      [
        ['group.version', 1, UPGRADE],
        ['no.such.feature', 1, UPGRADE],
      ],
      1,
    ),
    'the quorum': describe([[METADATA, 0]]),
    'the quorum in version 0': describe([[METADATA, 0]], 0),
    'the quorum in version 1': describe([[METADATA, 0]], 1),
    'a quorum without topics': describe([]),
    'a quorum without partitions': describe([[METADATA]]),
    'a partition that the metadata does not have': describe([[METADATA, 1]]),
    'one partition too many': describe([[METADATA, 0, 1]]),
    'the quorum of another topic': describe([['nowhere', 0]]),
    'the quorum of two topics': describe([
      [METADATA, 0],
      ['nowhere', 0],
    ]),
    'a SASL handshake': ask(SaslHandshake, 1, { mechanism: 'PLAIN' }),
    'a SASL handshake in version 0': ask(SaslHandshake, 0, { mechanism: 'GSSAPI' }),
    'a SASL handshake, and messages': [
      ask(SaslHandshake, 1, { mechanism: 'PLAIN' }),
      ask(SaslAuthenticate, 2, { authBytes: Buffer.from('\0user\0password') }),
    ],
    'SASL messages in version 0': ask(SaslAuthenticate, 0, { authBytes: Buffer.alloc(0) }),
  },
}
