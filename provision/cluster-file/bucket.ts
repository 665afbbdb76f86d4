/** The key `bucket` of cluster.yaml, its rules, and the broker settings that follow from it (docs/bucket.md). */
import { durationOf } from '../../common/units.ts'
import { BUCKET_KEYS } from '../../broker/config/keys/broker-bucket.ts'
import type { Checked, ClusterFile } from './cluster-file.ts'
import type { ValuePath } from './yaml-source.ts'

export interface BucketSettings {
  /** With the prefix. Undefined if the stack makes the bucket. */
  readonly url?: string | undefined
  readonly region?: string | undefined
  readonly loginFile?: string | undefined
  /** A PEM file with the authority that has issued the store's certificate. */
  readonly authority?: string | undefined
  /** The ARN of the key with which S3 encrypts this bucket. The nodes' role gets the right to use it. */
  readonly kmsKey?: string | undefined
  /** As "30s". */
  readonly interval?: string | undefined
}

/** The broker setting that each key becomes. */
export const BUCKET_SETTINGS = {
  url: 'bucket.url',
  region: 'bucket.region',
  loginFile: 'bucket.login.file',
  authority: 'bucket.truststore.location',
  interval: 'bucket.backup.interval.ms',
  recipientsFile: 'bucket.recipients.file',
} as const

export function bucketProperties(
  bucket: BucketSettings & { readonly recipientsFile?: string },
): Record<string, string> {
  const values = { ...bucket, interval: bucket.interval && String(durationOf(bucket.interval)) }
  return Object.fromEntries(
    Object.entries(BUCKET_SETTINGS).flatMap(([key, setting]) => {
      const value = values[key as keyof typeof values]
      return value === undefined ? [] : [[setting, value]]
    }),
  )
}

/** A URL that ends with the bucket gets the cluster's name as its prefix. */
export function withPrefix(url: string, cluster: string): string {
  const plain = url.replace(/\/$/, '').replace(/^\w+/, (scheme) => scheme.toLowerCase())
  return /^(s3:\/|https?:\/\/[^/]+)\/[^/]+$/.test(plain) ? `${plain}/${cluster}` : plain
}

/** Whether the brokers log in at the bucket with the role of their instance. */
export function bucketUsesRole({ aws, bucket }: Pick<ClusterFile, 'aws' | 'bucket'>): boolean {
  return aws !== undefined && bucket !== undefined && bucket.loginFile === undefined
}

/** Returns each wrong key with the reason. */
export function bucketProblems({ url, region, interval }: BucketSettings): [keyof BucketSettings, string][] {
  const problems: [keyof BucketSettings, string][] = []
  if (url !== undefined && /[@?]/.test(url)) {
    problems.push(['url', 'must have neither credentials nor a query. Credentials belong in a file'])
  } else if (url !== undefined && !isBucketUrl(withPrefix(url, 'any'))) {
    problems.push([
      'url',
      `"${url}" names no bucket. Write s3://BUCKET for AWS, or https://HOST/BUCKET for another store. A /PREFIX may follow`,
    ])
  }
  if (region !== undefined && !BUCKET_KEYS['bucket.region'].pattern.matches.test(region))
    problems.push(['region', `"${region}" is not a region such as eu-west-1`])
  if (interval !== undefined && !durationOf(interval))
    problems.push(['interval', `"${interval}" is not a time of 1s or more, such as 30s or 4m`])
  return problems
}

function isBucketUrl(url: string): boolean {
  return BUCKET_KEYS['bucket.url'].pattern.matches.test(url) && URL.canParse(url)
}

export function checkBucket(
  { bucket = false, aws }: Checked,
  report: (path: ValuePath, message: string) => void,
): void {
  if (bucket === false) return
  const given = bucket === true ? {} : bucket
  for (const [key, problem] of bucketProblems(given)) report(['bucket', key], problem)
  if (given.kmsKey !== undefined && given.loginFile !== undefined)
    report(
      ['bucket', 'kmsKey'],
      "is for the nodes' role. Give the user of loginFile kms:GenerateDataKey and kms:Decrypt, and leave this out",
    )
  if (given.url !== undefined) {
    if (given.loginFile !== undefined || (aws !== undefined && /^s3:/i.test(given.url))) return
    report(['bucket'], 'loginFile is missing: a file with an access key, in the form of ~/.aws/credentials')
  } else if (aws === undefined) {
    report(
      ['bucket'],
      'only the stack on AWS can make a bucket. Name yours, such as bucket: { url: https://HOST/BUCKET, loginFile: FILE }',
    )
  } else {
    for (const key of Object.keys(given).filter((one) => one !== 'interval'))
      report(['bucket', key], 'is for a bucket that exists. Give its url too, or leave this out')
  }
}
