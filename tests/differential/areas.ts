/** All areas, in the order in which they run. */
import { administration } from './areas/administration.ts'
import { apiVersions } from './areas/api-versions.ts'
import { configs } from './areas/configs.ts'
import { consumerGroupEpochs } from './areas/consumer-group-epochs.ts'
import { consumerGroups } from './areas/consumer-groups.ts'
import { features } from './areas/features.ts'
import { fetch } from './areas/fetch.ts'
import { groupAdministration } from './areas/group-administration.ts'
import { groups } from './areas/groups.ts'
import { members } from './areas/members.ts'
import { metadata } from './areas/metadata.ts'
import { offsets } from './areas/offsets.ts'
import { partitions } from './areas/partitions.ts'
import { produce } from './areas/produce.ts'
import { quotas } from './areas/quotas.ts'
import { reassignments } from './areas/reassignments.ts'
import { refusedCommits } from './areas/refused-commits.ts'
import { rights } from './areas/rights.ts'
import { security } from './areas/security.ts'
import { shareGroups } from './areas/share-groups.ts'
import { transactions } from './areas/transactions.ts'
import { topics } from './areas/topics.ts'
import type { Area } from './case.ts'

export const AREAS: readonly Area[] = [
  apiVersions,
  features,
  topics,
  metadata,
  configs,
  administration,
  produce,
  fetch,
  offsets,
  partitions,
  reassignments,
  groupAdministration,
  members,
  consumerGroups,
  consumerGroupEpochs,
  transactions,
  refusedCommits,
  groups,
  // From here on, Apache Kafka has one more internal topic.
  shareGroups,
  security,
  rights,
  // Quotas come last, because they would affect all later areas.
  quotas,
]
