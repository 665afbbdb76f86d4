/** Confluent's console tools are Kafka's, with another default for the formatter or the reader. */
import type { OptionTable } from './options.ts'
import type { Tool } from './tool.ts'

export const REGISTRY_OPTION = {
  'schema-registry': {
    value: 'URL',
    own: true,
    help: "The schema registry. Default: schema.registry.url of the settings, or else port 8081 of the brokers' hosts.",
  },
} as const satisfies OptionTable

/** The beginnings of the names of Confluent's classes. */
const CONFLUENT_CLASSES = {
  AVRO: 'io.confluent.kafka.formatter.Avro',
  PROTOBUF: 'io.confluent.kafka.formatter.protobuf.Protobuf',
  JSON: 'io.confluent.kafka.formatter.json.JsonSchema',
} as const
type Type = keyof typeof CONFLUENT_CLASSES

const TITLES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' }
const FILES = { AVRO: 'order.avsc', PROTOBUF: 'order.proto', JSON: 'order.json' }
const START = '--bootstrap-server localhost:9092 --topic orders'

/** The package may be left out. */
export function typeOfClass(
  className: string | undefined,
  ending: 'MessageFormatter' | 'MessageReader',
): Type | undefined {
  return (Object.keys(CONFLUENT_CLASSES) as Type[]).find((type) =>
    `.${CONFLUENT_CLASSES[type]}${ending}`.endsWith(`.${className}`),
  )
}

export function consumerFor(type: Type, consumer: Tool): Tool {
  return withDefault(consumer, 'formatter', `${CONFLUENT_CLASSES[type]}MessageFormatter`, {
    summary: `Prints records of ${TITLES[type]} as JSON, with the options of Confluent's tool.`,
    examples: {
      [`${START} --from-beginning --formatter-property schema.registry.url=http://localhost:8081`]:
        'Print all records, and then the new ones',
    },
  })
}

export function producerFor(type: Type, producer: Tool): Tool {
  return withDefault(producer, 'line-reader', `${CONFLUENT_CLASSES[type]}MessageReader`, {
    summary: `Writes each line of JSON as a record of ${TITLES[type]}, with the options of Confluent's tool.`,
    examples: {
      [`${START} --reader-property value.schema.file=${FILES[type]}`]:
        'Register the schema, and write with it',
    },
  })
}

function withDefault(
  tool: Tool,
  option: string,
  className: string,
  texts: Pick<Tool, 'summary' | 'examples'>,
): Tool {
  return {
    ...tool,
    ...texts,
    run(given, terminal) {
      if (!given.has(option)) given.inOrder.push([option, className])
      return tool.run(given, terminal)
    },
  }
}
