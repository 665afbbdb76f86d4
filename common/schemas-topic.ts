/** What broker, registry and provisioning all know of the topic with the schemas (docs/design/schema-registry.md). */

export const SCHEMAS_TOPIC = '_schemas'
export const SCHEMAS_PORT = 8081
/** The topic's setting that makes the brokers guard it. */
export const GUARD_KEY = 'schemas.guard'
/** The settings that come with the guard. */
export const GUARDED = {
  [GUARD_KEY]: 'true',
  'cleanup.policy': 'compact',
  // A cluster that risks its last records must not lose the schema of records that it keeps.
  'flush.messages': '1',
  'unclean.leader.election.enable': 'false',
  'backup.enable': 'true',
  'max.message.bytes': String(8 * 1024 * 1024),
}
/** The topic's setting with an id that no id in use exceeds. It outlives a loss of the log's end, and the topic itself. */
export const RESERVED_KEY = 'schemas.reserved.id'
/** Allows for the ids that were given after the last backup. */
export const RESTORED_ID_MARGIN = 100_000
export const MAX_SCHEMA_ID = 2 ** 31 - 1
/** The servers of Confluent and Karapace elect their writer in this group. */
export const OTHER_REGISTRIES_GROUP = 'schema-registry'

/** The settings that stay when a topic goes. The next topic of that name gets them, because records may still have these ids. */
export function lastingSettings(settings: ReadonlyMap<string, string>, margin = 0): Map<string, string> {
  const reserved = Number(settings.get(RESERVED_KEY))
  return new Map(reserved > 0 ? [[RESERVED_KEY, String(Math.min(reserved + margin, MAX_SCHEMA_ID))]] : [])
}
