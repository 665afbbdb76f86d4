/** Keys for the backup in an S3 bucket. */
import type { KeyRow } from '../key-row.ts'

export const BUCKET_KEYS = {
  'bucket.url': {
    type: 'string',
    default: null,
    pattern: {
      matches: /^(s3:\/|https?:\/\/[^\s/@?#]+)(\/(?!\.+(\/|$))[\w.-]+){2,}\/?$/i,
      form: 's3://BUCKET/PREFIX for AWS, or https://HOST/BUCKET/PREFIX for another store',
    },
    doc: 'The bucket that gets a continuous backup of all topics and of the metadata. Each cluster needs its own prefix.',
  },
  'bucket.region': {
    type: 'string',
    default: 'us-east-1',
    pattern: { matches: /^[\w-]+$/, form: 'a region such as eu-west-1' },
    doc: 'Region of the bucket.',
  },
  'bucket.login.file': {
    type: 'string',
    default: null,
    doc: 'File with the profile [default], in the form of ~/.aws/credentials. The broker notices when it changes. Without it, the environment variables AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN apply.',
  },
  'bucket.truststore.location': {
    type: 'string',
    default: null,
    doc: "PEM file with the CAs that may issue the store's certificate. The default is the public CAs.",
  },
  'bucket.recipients.file': {
    type: 'string',
    default: null,
    doc: 'File with public age keys, one on each line. The metadata in the bucket is sealed for these keys. The broker notices when the file changes.',
  },
  'bucket.backup.interval.ms': {
    type: 'long',
    default: 240_000,
    min: 100,
    doc: 'Longest time for which a record waits until its upload begins, in milliseconds. Each interval has a restore point. Each upload costs two requests or more.',
  },
  'bucket.grace.ms': {
    type: 'long',
    default: 259_200_000,
    min: 0,
    doc: 'How long the bucket keeps records that retention, DeleteRecords or compaction has removed, in milliseconds. A restore can go back this far.',
  },
  'bucket.deleted.retention.ms': {
    type: 'long',
    default: 604_800_000,
    min: 0,
    doc: 'How long the bucket keeps a deleted topic, and records that an unclean election or a restore has set aside, in milliseconds.',
  },
} as const satisfies Readonly<Record<string, KeyRow>>
