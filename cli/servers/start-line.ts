/** Scripts and Testcontainers wait for these words of Apache Kafka in a server's output. Each phrase must appear once. */

export const controllerStartLine = (nodeId: number): string =>
  `[KafkaRaftServer nodeId=${nodeId}] Kafka Server started (kafka.server.KafkaRaftServer)`

export const brokerStartLine = (nodeId: number): string =>
  [
    controllerStartLine(nodeId),
    `[KafkaServer id=${nodeId}] started (kafka.server.KafkaServer)`,
    'Transitioning from RECOVERY to RUNNING.',
  ].join('. ')
