/** What the application and the reset tool say when state must be computed again. */

const KEEP_ROWS = ['retention.ms=-1', 'retention.bytes=-1', 'delete.retention.ms=604800000']

/** For kafka-topics. A captured table that has never had a row has no topic yet. */
export const CAPTURED_TOPIC_OPTIONS = ['cleanup.policy=compact,delete', ...KEEP_ROWS]
  .map((config) => ` --config ${config}`)
  .join('')

/** How a captured topic becomes equal to its table again. */
export function refillAdvice(table = 'SCHEMA.TABLE'): string {
  return `To fill the topic again, empty the copies, and call POST /connectors/NAME/snapshot?table=${table}&emptied=true on a Connect worker. That deletes all earlier records of the topic, for all its consumers.`
}

/** Debezium's topics have the name PREFIX.SCHEMA.TABLE, unless a transform renames them. */
export function tableOfTopic(topic: string): string | undefined {
  return /\.([^.]+\.[^.]+)$/.exec(topic)?.[1]
}

/** Compaction is left to the operator, because other consumers may need the earlier versions of rows. */
export function keepAdvice(bootstrap: string, topic: string): string {
  return `To keep all rows from now on, turn retention off. A topic without compaction then grows without limit: kafka-configs --bootstrap-server ${bootstrap} --alter --topic ${topic} --add-config retention.ms=-1,retention.bytes=-1`
}

/** How a captured topic gets back the rows that retention has deleted. This deletes nothing. */
export function snapshotAdvice(bootstrap: string, topic: string): string {
  return `${keepAdvice(bootstrap, topic)}\nTo write the missing rows again, call POST /connectors/NAME/snapshot?table=${tableOfTopic(topic) ?? 'SCHEMA.TABLE'} on a Connect worker.`
}

/** The tombstone that announces a truncation and the later events have one subject, so one token accepts them all. */
export function truncationRefusal(topic: string, number: string): [message: string, subject: string] {
  return [
    `The table of topic ${topic} was truncated in the database, and its rows got no deletes, so the results would be wrong. If the topic is not compacted, first convert it, as the connector's status says. ${refillAdvice(tableOfTopic(topic))} Then reset this application.`,
    `${topic} ${number}`,
  ]
}
