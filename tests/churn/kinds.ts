/** The client libraries of the members, by the protocol of their group. */
import { roundRobinAssignor } from '../../client/consumer/group/assignors.ts'
import { confluentKafka } from '../setup/confluent-kafka.ts'
import { platformaticReader, READERS, type StartReader } from '../support/group-readers.ts'
import { confluentKafkaReader } from '../support/program-readers.ts'
import { ourReader } from './our-reader.ts'

export type GroupProtocol = 'classic' | 'consumer'

const LIBRDKAFKA = {
  classic: { 'partition.assignment.strategy': 'roundrobin' },
  consumer: { 'group.protocol': 'consumer' },
}

/** Includes librdkafka only where it is installed. */
export async function kindsOf(protocol: GroupProtocol): Promise<Record<string, StartReader>> {
  const javaScript: Record<string, StartReader> =
    protocol === 'classic'
      ? { brokerkit: ourReader({ assignors: [roundRobinAssignor] }), ...READERS }
      : {
          brokerkit: ourReader({ groupProtocol: 'consumer' }),
          '@platformatic/kafka': platformaticReader({ groupProtocol: 'consumer' }),
        }
  const python = await confluentKafka.find()
  if (!python.available) return javaScript
  return { ...javaScript, librdkafka: confluentKafkaReader(python.value, LIBRDKAFKA[protocol]) }
}
