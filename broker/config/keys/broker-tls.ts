/** Keys for TLS. Each can be given for one listener (listener-keys.ts). */
import type { KeyRow } from '../key-row.ts'

export const TLS_KEYS = {
  'ssl.keystore.location': {
    type: 'string',
    default: null,
    doc: 'File with the private key and the certificate chain of the broker, in the format PEM, PKCS12 or JKS. If the file changes, new connections use the new certificate.',
  },
  'ssl.keystore.type': {
    type: 'string',
    default: 'JKS',
    doc: 'Format of the keystore: PEM, PKCS12 or JKS. The broker recognises these formats by their content, so any of the three values works.',
  },
  'ssl.keystore.password': {
    type: 'password',
    default: null,
    doc: 'Password of a keystore in the format PKCS12 or JKS.',
  },
  'ssl.key.password': {
    type: 'password',
    default: null,
    doc: 'Password of the private key. The default is ssl.keystore.password.',
  },
  'ssl.keystore.key': {
    type: 'password',
    default: null,
    doc: 'Private key of the broker as PEM text. Use this setting with ssl.keystore.certificate.chain instead of ssl.keystore.location.',
  },
  'ssl.keystore.certificate.chain': {
    type: 'password',
    default: null,
    doc: 'Certificate of ssl.keystore.key and its intermediate certificates, as PEM text.',
  },
  'ssl.truststore.location': {
    type: 'string',
    default: null,
    doc: 'File with the CAs that may sign the certificates of clients and other brokers, in the format PEM, PKCS12 or JKS. If the file changes, new connections use the new CAs.',
  },
  'ssl.truststore.type': {
    type: 'string',
    default: 'JKS',
    doc: 'Format of the truststore: PEM, PKCS12 or JKS. The broker recognises these formats by their content, so any of the three values works.',
  },
  'ssl.truststore.password': {
    type: 'password',
    default: null,
    doc: 'Password of a truststore in the format PKCS12 or JKS.',
  },
  'ssl.truststore.certificates': {
    type: 'password',
    default: null,
    doc: 'Certificates of the trusted CAs as PEM text. Use this setting instead of ssl.truststore.location.',
  },
  'ssl.client.auth': {
    type: 'string',
    default: 'none',
    values: ['required', 'requested', 'none'],
    doc: 'Whether clients must show a certificate (required), may show one (requested), or are not asked (none). For a SASL_SSL listener, only listener.name.NAME.ssl.client.auth applies.',
  },
  'ssl.principal.mapping.rules': {
    type: 'string',
    default: 'DEFAULT',
    doc: 'Rules that turn the subject of a certificate into a user name, as RULE:pattern/replacement/ with an optional L or U, separated by commas. The first matching rule applies. DEFAULT takes the whole subject.',
  },
  'ssl.enabled.protocols': {
    type: 'list',
    default: ['TLSv1.2', 'TLSv1.3'],
    doc: 'Versions of TLS that the broker accepts. The broker never accepts a version older than TLSv1.2.',
  },
  'ssl.cipher.suites': {
    type: 'list',
    default: [],
    doc: 'Cipher suites that the broker accepts, in the order of preference, with the names of Java or OpenSSL. The default is AES-GCM and ChaCha20 with forward secrecy.',
  },
  'ssl.endpoint.identification.algorithm': {
    type: 'string',
    default: 'https',
    doc: 'With https, the certificate of another broker must be valid for the address of that broker. An empty value turns this check off. inter.broker.certificate.name replaces this check.',
  },
} as const satisfies Readonly<Record<string, KeyRow>>
