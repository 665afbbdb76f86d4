/** Keys for topics with `encryption.key`: where the master keys are, and how often data keys change. */
import type { KeyRow } from '../key-row.ts'

/** The pattern of the name of a master key in a file. */
export const KEY_FILE_NAME = String.raw`\w[\w-]{0,99}`

/** Whether this value of `encryption.key` names a file. */
export function isKeyFile(name: string): boolean {
  return new RegExp(`^${KEY_FILE_NAME}$`).test(name)
}

const ENDPOINT = {
  matches: /^(https:\/\/[^\s/@]+|http:\/\/(localhost|127(\.\d+){3}|\[::1\])(:\d+)?)(\/\S*)?$/i,
  form: 'a URL with https://, or with http:// for this machine',
}

export const ENCRYPTION_KEYS = {
  'encryption.keys.dir': {
    type: 'string',
    default: null,
    doc: 'Folder with the master keys. A topic with encryption.key=NAME uses the file NAME.key. The default is the folder master-keys beside server.properties.',
  },
  'encryption.data.key.lifetime.ms': {
    type: 'long',
    default: 86_400_000,
    min: 1,
    doc: 'Age at which the data key of a topic is replaced for new records, in milliseconds.',
  },
  'encryption.check.interval.ms': {
    type: 'long',
    default: 60_000,
    min: 1,
    doc: 'Interval at which each broker checks that it can use its master keys, and the controller looks for rotated ones, in milliseconds. A data key that replaces another also waits this long before its first use.',
  },
  'encryption.vault.url': {
    type: 'string',
    default: null,
    pattern: ENDPOINT,
    doc: 'Address of Vault, for topics with encryption.key=vault:NAME. The default is the environment variable VAULT_ADDR.',
  },
  'encryption.vault.mount': {
    type: 'string',
    default: 'transit',
    pattern: { matches: /^[\w-]+(\/[\w-]+)*$/, form: 'a path such as transit' },
    doc: "Path of Vault's Transit engine. It may begin with a namespace.",
  },
  'encryption.vault.auth.token': {
    type: 'password',
    default: null,
    doc: 'Token for Vault. The default is the environment variable VAULT_TOKEN.',
  },
  'encryption.vault.token.file': {
    type: 'string',
    default: null,
    doc: 'File with the token for Vault, such as the sink of Vault Agent. The broker reads it for each call, instead of encryption.vault.auth.token.',
  },
  'encryption.vault.truststore.location': {
    type: 'string',
    default: null,
    doc: "PEM file with the CAs that may issue Vault's certificate. The default is the public CAs.",
  },
  'encryption.aws.region': {
    type: 'string',
    default: null,
    doc: "Region of AWS KMS, for topics with encryption.key=aws-kms:KEY. The region in a key's ARN comes first, except for a multi-Region key. The default is the environment variable AWS_REGION.",
  },
  'encryption.aws.url': {
    type: 'string',
    default: null,
    pattern: ENDPOINT,
    doc: "Address of AWS KMS for all calls, such as a VPC endpoint. The default is the public address of the key's region.",
  },
  'encryption.aws.login.file': {
    type: 'string',
    default: null,
    doc: 'File with the profile [default], in the form of ~/.aws/credentials. The broker reads it for each call. Without it, the environment variables AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN apply.',
  },
} as const satisfies Readonly<Record<string, KeyRow>>
