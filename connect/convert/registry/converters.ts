/** Confluent's converters for Avro, Protobuf and JSON Schema: their names and keys. A format loads only when a task uses it. */
import { ConfigError } from '../../../common/properties/config-error.ts'
import { type Converter, defineConverter } from '../../plugin/plugins.ts'
import { setting, type Settings, type ValuesOf } from '../../plugin/settings.ts'
import { RegistryCodec } from './codec.ts'
import type { Mapping, Warn } from './mapping.ts'
import { registryUrls } from './urls.ts'

const STRATEGIES = new Map([
  ['TopicNameStrategy', 'topic'],
  ['RecordNameStrategy', 'record'],
  ['TopicRecordNameStrategy', 'topic-record'],
] as const)

const strategy = (part: string) =>
  setting.custom(
    (name) => {
      const found = STRATEGIES.get(name.replace('io.confluent.kafka.serializers.subject.', '') as never)
      if (found === undefined) throw new Error(`It must be one of ${[...STRATEGIES.keys()].join(', ')}.`)
      return found
    },
    { default: 'TopicNameStrategy', doc: `How the subjects of ${part}s are named.` },
  )

const secret = (doc: string) => setting.secret({ optional: true, doc })

const COMMON = {
  'schema.registry.url': registryUrls(
    "The addresses of the registry. Default: the worker's key of this name.",
  ),
  'basic.auth.user.info': secret('`USER:PASSWORD` at the registry.'),
  'bearer.auth.token': secret('A token for the registry.'),
  'bearer.auth.client.secret': secret('For `bearer.auth.credentials.source=OAUTHBEARER`.'),
  'auto.register.schemas': setting.boolean({ default: true, doc: 'Whether a source registers its schemas.' }),
  'use.latest.version': setting.boolean({
    default: false,
    doc: "A source that registers nothing writes with the subject's latest version.",
  }),
  'use.schema.id': setting.integer({
    default: -1,
    min: -1,
    max: 2 ** 31 - 1,
    doc: 'A source that registers nothing writes with this schema.',
  }),
  'normalize.schemas': setting.boolean({
    default: false,
    doc: 'The registry ignores differences of spelling.',
  }),
  'key.subject.name.strategy': strategy('key'),
  'value.subject.name.strategy': strategy('value'),
  'ignore.default.for.nullables': setting.boolean({
    default: true,
    doc: "With `false`, an optional field's default takes the place of null, as in Java.",
  }),
  'keep.former.types': setting.boolean({
    default: true,
    doc: 'A field with a new scale or unit of time keeps its former type beside the new one, so that generated classes do not misread it (only in brokerkit).',
  }),
  'allow.lossy.conversions': setting.boolean({
    default: false,
    doc: 'The task warns and goes on if a conversion loses a part of a record (only in brokerkit).',
  }),
}

const SCRUB = {
  'scrub.invalid.names': setting.boolean({
    default: false,
    doc: 'Replaces the characters that the format does not allow in names.',
  }),
}

const AVRO = {
  ...COMMON,
  ...SCRUB,
  'connect.meta.data': setting.boolean({
    default: true,
    doc: "Whether Avro's schemas keep Connect's names, versions and parameters.",
  }),
  'enhanced.avro.schema.support': setting.boolean({
    default: false,
    doc: 'Writes enums as enums, and gives the fields of a union full names.',
  }),
}

const PROTOBUF = {
  ...COMMON,
  ...SCRUB,
  'optional.for.nullables': setting.boolean({
    default: true,
    doc: 'Optional fields get the word `optional`. With `false`, readers get zero for null, as with Java.',
  }),
  'wrapper.for.nullables': setting.boolean({
    default: false,
    doc: 'Optional fields are wrappers such as `StringValue`, and sinks unwrap them.',
  }),
  'generate.index.for.unions': setting.boolean({
    default: true,
    doc: "The field for a `oneof` has an index after the oneof's name.",
  }),
  'flatten.unions': setting.boolean({
    default: false,
    doc: 'The fields of a `oneof` are placed beside the other fields.',
  }),
  'int.for.enums': setting.boolean({
    default: false,
    doc: 'A sink gets the number of an enum, and not its name.',
  }),
}

const JSON_SCHEMA = {
  ...COMMON,
  'decimal.format': setting.choice(['BASE64', 'NUMERIC'], {
    default: 'BASE64',
    doc: 'How a Decimal is written; both forms are read.',
  }),
  'object.additional.properties': setting.boolean({
    default: true,
    doc: 'With `false`, objects are closed. Other registries need that for a new field.',
  }),
  'json.fail.invalid.schema': setting.boolean({
    default: false,
    doc: 'Checks each record against all rules of its schema.',
  }),
}

export type CommonOptions = ValuesOf<typeof COMMON>
export type AvroOptions = ValuesOf<typeof AVRO>
export type ProtobufOptions = ValuesOf<typeof PROTOBUF>
export type JsonOptions = ValuesOf<typeof JSON_SCHEMA>

/** connection.ts reads the keys of the login and of TLS. The other keys only tune Java's client. */
const IGNORED =
  `schema.registry.* basic.auth.* bearer.auth.* sasl.jaas.config sasl.mechanism converter.type *.cache.* max.schemas.per.subject
  http.* max.retries retries.* *.compatibility.strict use.optional.for.nonrequired enhanced.protobuf.schema.support
  allow.optional.map.keys discard.type.doc.default specific.avro.reader avro.use.logical.type.converters`.split(
    /\s+/,
  )

const REFUSED = {
  'rule.executors*': { advice: 'It runs no rules, and encrypts no fields.' },
  'use.latest.with.metadata': { advice: 'Set use.latest.version or use.schema.id.' },
  'context.name.strategy': { advice: 'Put the context into schema.registry.url, as in /contexts/.NAME.' },
  '*.schema.id.serializer': {
    unless: 'io.confluent.kafka.serializers.schema.id.PrefixSchemaIdSerializer',
    advice: "It writes the schema's id before the data, and not into a header.",
  },
  'proxy.host': { advice: 'It connects to the registry without a proxy.' },
  'generalized.sum.type.support': { unless: 'false', advice: 'Remove the key.' },
  'generate.struct.for.nulls': { unless: 'false', advice: 'Remove the key.' },
  'wrapper.for.raw.primitives': { unless: 'true', advice: 'Remove the key.' },
  'flatten.singleton.unions': { unless: 'false', advice: 'Remove the key.' },
}

function converterOf<S extends Settings & typeof COMMON>(
  name: string,
  settings: S,
  load: (options: ValuesOf<S>, lose: Warn, warn: Warn) => Promise<Mapping>,
): Converter {
  return defineConverter({
    name,
    settings,
    renamed: { 'schema.registry.basic.auth.user.info': 'basic.auth.user.info' },
    ignored: IGNORED,
    refused: REFUSED,
    create(options, part, context) {
      if (part === 'header' || context === undefined)
        throw new ConfigError(
          `${name} is only for the keys and values of a task. Choose another ${part}.converter.`,
        )
      return new RegistryCodec(options, part, context, (lose, warn) => load(options, lose, warn))
    },
  })
}

export const REGISTRY_CONVERTERS: readonly Converter[] = [
  converterOf('io.confluent.connect.avro.AvroConverter', AVRO, async (options) =>
    (await import('./avro.ts')).avroMapping(options),
  ),
  converterOf('io.confluent.connect.protobuf.ProtobufConverter', PROTOBUF, async (options, lose, warn) =>
    (await import('./protobuf.ts')).protobufMapping(options, lose, warn),
  ),
  converterOf('io.confluent.connect.json.JsonSchemaConverter', JSON_SCHEMA, async (options, lose) =>
    (await import('./json.ts')).jsonMapping(options, lose),
  ),
]
