/** What the application and the reset tool say when state must be computed again. */

const KEEP_ROWS = ['retention.ms=-1', 'retention.bytes=-1', 'delete.retention.ms=604800000']

/** For kafka-topics. A captured table that has never had a row has no topic yet. */
export const CAPTURED_TOPIC_OPTIONS = ['cleanup.policy=compact,delete', ...KEEP_ROWS]
  .map((config) => ` --config ${config}`)
  .join('')

/** How a captured topic becomes equal to its table again. */
export function refillAdvice(table = 'SCHEMA.TABLE'): string {
  return `To fill the topic again, empty the copies, and call POST /connectors/NAME/snapshot?table=${table}&emptied=true on a Connect worker.`
}

/** Debezium's topics have the name PREFIX.SCHEMA.TABLE, unless a transform renames them. */
export function tableOfTopic(topic: string): string | undefined {
  return /\.([^.]+\.[^.]+)$/.exec(topic)?.[1]
}

export function keepAdvice(bootstrap: string, topic: string): string {
  return `To keep all rows of a table from now on, type: kafka-configs --bootstrap-server ${bootstrap} --alter --topic ${topic} --add-config 'cleanup.policy=[compact,delete],${KEEP_ROWS.join()}'`
}
