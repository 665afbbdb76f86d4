/** Apache Kafka's Connect worker with Debezium's connector for Postgres. */
import { workerWith } from './kafka-connect.ts'

export const debezium = workerWith('Debezium', 'io.debezium', 'debezium-connector-postgres', '3.7.1.Final')
