/** The S3 sink, with the keys of Confluent's connector. */
import { datePattern, zoneOffsets } from '../../convert/date-pattern.ts'
import { defineSink, type SinkContext } from '../../plugin/plugins.ts'
import { type Problem, type Properties, setting, type ValuesOf } from '../../plugin/settings.ts'

const MiB = 2 ** 20

/** Reads the name of a Java class, with or without its package. */
function classOf<const Name extends string>(names: readonly Name[], advice = ''): (text: string) => Name {
  return (text) => {
    const name = names.find((one) => one === text.split(/[.$]/).at(-1))
    if (name === undefined) throw new Error(`It must be one of ${names.join(', ')}. ${advice}`.trim())
    return name
  }
}

function timeZoneOf(text: string): string {
  try {
    zoneOffsets(text)
    return text
  } catch (cause) {
    throw new Error('It must be a time zone, such as UTC or Europe/Berlin.', { cause })
  }
}

function bucketOf(text: string): string {
  if (/^([\w.-]{3,255}|arn:\S+)$/.test(text)) return text
  throw new Error('It must be only the name of the bucket, without s3://. Put a folder into topics.dir.')
}

const settings = {
  's3.bucket.name': setting.custom(bucketOf, { doc: 'The bucket, which must exist.' }),
  's3.region': setting.text({ default: 'us-west-2', doc: 'The region of the bucket.' }),
  'store.url': setting.custom(
    (text) => setting.url().parse(text.includes('://') ? text : `https://${text}`),
    { optional: true, doc: 'The address of a store other than AWS.' },
  ),
  's3.path.style.access.enabled': setting.boolean({
    default: true,
    doc: 'With store.url, puts the bucket into the path instead of the host name.',
  }),
  'aws.access.key.id': setting.text({
    optional: true,
    doc: "The access key, if the worker's own credentials for AWS are not to be used.",
  }),
  'aws.secret.access.key': setting.secret({ optional: true, doc: 'The secret of the access key.' }),
  's3.credentials.provider.class': setting.custom(
    classOf(
      [
        'DefaultAWSCredentialsProviderChain',
        'DefaultCredentialsProvider',
        'EnvironmentVariableCredentialsProvider',
        'WebIdentityTokenCredentialsProvider',
        'InstanceProfileCredentialsProvider',
        'ProfileCredentialsProvider',
      ],
      'To assume a role, start the worker with an AWS_PROFILE that has a role_arn.',
    ),
    { optional: true, doc: "Each of AWS's usual providers stands for the SDK's default chain." },
  ),
  'format.class': setting.custom(
    classOf(
      ['JsonFormat', 'ByteArrayFormat'],
      'brokerkit writes neither Parquet nor Avro files. Use JsonFormat, which also takes the records of AvroConverter.',
    ),
    { doc: 'JsonFormat writes a line of JSON for each value, and ByteArrayFormat writes its bytes.' },
  ),
  'json.decimal.format': setting.choice(['BASE64', 'NUMERIC'], {
    optional: true,
    doc: 'How JsonFormat writes a Decimal. BASE64 lacks the scale. Unless it is set, a Decimal stops the task.',
  }),
  'format.bytearray.extension': setting.text({
    default: '.bin',
    doc: 'Ends the names of the objects of ByteArrayFormat.',
  }),
  'format.bytearray.separator': setting.text({
    optional: true,
    doc: 'Follows each value of ByteArrayFormat in place of a line feed.',
  }),
  's3.compression.type': setting.choice(['none', 'gzip'], {
    default: 'none',
    doc: 'Compresses the objects.',
  }),
  's3.compression.level': setting.integer({
    default: -1,
    min: -1,
    max: 9,
    doc: 'The level of gzip, or -1 for its default.',
  }),
  'behavior.on.null.values': setting.choice(['fail', 'ignore'], {
    default: 'fail',
    doc: 'Whether a tombstone is a bad record, or is skipped.',
  }),
  'topics.dir': setting.text({ default: 'topics', doc: 'The folder that has a folder for each topic.' }),
  'directory.delim': setting.text({ default: '/', doc: 'Separates folders.' }),
  'file.delim': setting.text({ default: '+', doc: 'Separates topic, partition and offset in a name.' }),
  'filename.offset.zero.pad.width': setting.integer({
    default: 10,
    max: 100,
    doc: 'The minimum number of digits of the offset in a name.',
  }),
  'partitioner.class': setting.custom(
    classOf([
      'DefaultPartitioner',
      'FieldPartitioner',
      'TimeBasedPartitioner',
      'DailyPartitioner',
      'HourlyPartitioner',
    ]),
    {
      default: 'io.confluent.connect.storage.partitioner.DefaultPartitioner',
      doc: 'Chooses the folder of a record: DefaultPartitioner, FieldPartitioner, TimeBasedPartitioner, DailyPartitioner or HourlyPartitioner.',
    },
  ),
  'partition.field.name': setting.list({ default: '', doc: 'The fields of FieldPartitioner.' }),
  'partition.duration.ms': setting.integer({
    default: -1,
    min: -1,
    doc: 'The time that one folder of TimeBasedPartitioner covers.',
  }),
  'path.format': setting.custom((text) => datePattern(text, { dialect: 'joda' }) && text, {
    default: '',
    doc: "The folders of TimeBasedPartitioner, such as 'year'=YYYY/'month'=MM.",
  }),
  timezone: setting.custom((text) => timeZoneOf(text || 'UTC'), {
    default: 'UTC',
    doc: 'The time zone of folders and of rotate.schedule.interval.ms.',
  }),
  'timestamp.extractor': setting.custom(
    (text) => classOf(['Wallclock', 'Record', 'RecordField'])(text.replace(/TimestampExtractor$/, '')),
    {
      default: 'Record',
      doc: 'Where the time of a record comes from: Record, RecordField or Wallclock, with which a crash can repeat records.',
    },
  ),
  'timestamp.field': setting.text({
    default: 'timestamp',
    doc: 'The field of RecordField, with dots for nested fields.',
  }),
  'flush.size': setting.integer({ min: 1, doc: 'Closes the files of a partition after this many records.' }),
  'rotate.interval.ms': setting.integer({
    default: -1,
    min: -1,
    doc: 'Closes the files of a partition when they are this old, or when the times of a time-based partitioner span this long.',
  }),
  'rotate.file.on.partition.change': setting.boolean({
    default: true,
    doc: 'With rotate.interval.ms and a time-based partitioner, closes a file when a record belongs in another folder.',
  }),
  'rotate.schedule.interval.ms': setting.integer({
    default: -1,
    min: -1,
    doc: 'Closes all files at this interval, counted from midnight.',
  }),
  's3.buffer.bytes': setting.integer({
    default: 64 * MiB,
    min: MiB,
    doc: 'The memory for all open files of a task.',
  }),
  's3.part.retries': setting.integer({
    default: 3,
    max: 10_000,
    doc: 'How often a request is repeated before the task fails.',
  }),
  's3.timeout.ms': setting.integer({
    default: 60_000,
    min: 1,
    max: 2 ** 31 - 1,
    doc: 'The longest time for a request with its retries.',
  }),
  'enable.conditional.writes': setting.boolean({
    default: true,
    doc: 'Sends If-None-Match, so that the store never replaces an object.',
  }),
  's3.acl.canned': setting.choice(
    [
      'private',
      'public-read',
      'public-read-write',
      'authenticated-read',
      'aws-exec-read',
      'bucket-owner-read',
      'bucket-owner-full-control',
    ],
    { optional: true, doc: 'The ACL of each object.' },
  ),
  's3.ssea.name': setting.choice(['AES256', 'aws:kms', 'aws:kms:dsse'], {
    optional: true,
    doc: 'How the store encrypts each object.',
  }),
  's3.sse.kms.key.id': setting.text({ optional: true, doc: 'The key in KMS that encrypts each object.' }),
}

export type S3Settings = ValuesOf<typeof settings>
export type S3Context = SinkContext<typeof settings>

function* problemsOf(values: S3Settings, { locale }: Properties): Generator<Problem> {
  const needs = (who: string, key: keyof S3Settings): Problem => ({ key, message: `${who} needs ${key}.` })
  const partitioner = values['partitioner.class']
  if (values['aws.access.key.id'] && !values['aws.secret.access.key'])
    yield needs('aws.access.key.id', 'aws.secret.access.key')
  if (values['aws.secret.access.key'] && !values['aws.access.key.id'])
    yield needs('aws.secret.access.key', 'aws.access.key.id')
  if (partitioner === 'FieldPartitioner' && values['partition.field.name'].length === 0)
    yield needs(partitioner, 'partition.field.name')
  if (partitioner !== 'TimeBasedPartitioner') return
  if (values['partition.duration.ms'] <= 0) yield needs(partitioner, 'partition.duration.ms')
  if (values['path.format'] === '') yield needs(partitioner, 'path.format')
  if (locale && !/^(en|us)/i.test(locale) && /MMM|E|a/.test(values['path.format'].replace(/'[^']*'/g, '')))
    yield {
      key: 'locale',
      message: `The locale is ${locale}, but brokerkit has only English names of months and days. Set locale=en, or use numbers in path.format.`,
    }
}

const ONLY_VALUES = {
  unless: 'false',
  advice: 'It writes only values. Let a transform copy what you need into the value.',
}

export const s3Sink = defineSink({
  name: 'io.confluent.connect.s3.S3SinkConnector',
  taskClass: 'io.confluent.connect.s3.S3SinkTask',
  settings,
  renamed: { 'decimal.format': 'json.decimal.format' },
  ignored: [
    'storage.class',
    'locale',
    'confluent.*',
    's3.part.size',
    's3.wan.mode',
    's3.elastic.buffer.*',
    's3.http.send.expect.continue',
    's3.send.digest',
    '*retry.backoff.ms',
    'shutdown.timeout.ms',
    'max.write.duration.ms',
    'max.files.scan.limit',
    'partitioner.max.open.files',
    'schema*.cache.*',
    'schema.generator.class',
    // These belong to formats and features that are refused.
    'avro.codec',
    'parquet.codec',
    'enhanced.avro.schema.support',
    'connect.meta.data',
    'allow.optional.map.keys',
    '*.format.class',
    'tombstone.encoded.partition',
    's3.object.tagging.*',
    's3.object.behavior.on.tagging.error',
    's3.proxy.*',
  ],
  refused: {
    'store.kafka.keys': ONLY_VALUES,
    'store.kafka.headers': ONLY_VALUES,
    'schema.compatibility': {
      unless: 'NONE',
      advice: 'It writes each record with its own fields. Remove the key.',
    },
    'report.null.values.to.dlq': {
      unless: 'false',
      advice: 'For dead letters of tombstones, set behavior.on.null.values=fail and errors.tolerance=all.',
    },
    's3.schema.partition.affix.type': {
      unless: 'NONE',
      advice: 'Use FieldPartitioner for a folder of each kind of record.',
    },
    's3.object.tagging': { unless: 'false', advice: 'It sets no tags. Remove the key.' },
    's3.sse.customer.key': { advice: 'Use s3.sse.kms.key.id.' },
    's3.proxy.url': { advice: 'The worker must reach the store without a proxy.' },
    's3.credentials.provider.*': {
      advice: 'Set aws.access.key.id, or start the worker with an AWS_PROFILE.',
    },
  },
  check: (values, properties) => [...problemsOf(values, properties)],
  async open(context) {
    const { openS3Writer } = await import('./s3-writer.ts')
    return openS3Writer(context)
  },
})
