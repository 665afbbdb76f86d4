/** The HTTP sink, with the keys of Aiven's connector. */
import { jsonWriter } from '../../convert/json-text.ts'
import { defineSink } from '../../plugin/plugins.ts'
import { below } from '../../plugin/read-settings.ts'
import { setting } from '../../plugin/settings.ts'
import { commonSettings, tokenSettings } from './common-settings.ts'
import { missingFor, problemOf } from './problems.ts'
import { checkUrl, parseHeaders, urlFor } from './templates.ts'

const STANDARD = 'It asks for a token with the client credentials of RFC 6749.'

export const aivenHttpSink = defineSink({
  name: 'io.aiven.kafka.connect.http.HttpSinkConnector',
  taskClass: 'io.aiven.kafka.connect.http.HttpSinkTask',
  settings: {
    'http.url': setting.text({
      doc: 'The address, whose path and query may have ${topic}, ${key} and ${FIELD}.',
    }),
    'http.method': setting.choice(['POST', 'PUT'], { default: 'POST', doc: 'The method of the requests.' }),
    'http.authorization.type': setting.choice(['none', 'static', 'oauth2'], {
      default: 'none',
      doc: 'How the connector logs in.',
    }),
    'http.headers.authorization': setting.secret({
      optional: true,
      doc: 'The Authorization header for static.',
    }),
    'http.headers.content.type': setting.text({ optional: true, doc: 'The Content-Type header.' }),
    'http.headers.additional': setting.secret({
      optional: true,
      doc: 'More headers, such as Accept:text/plain,X-Team:shop.',
    }),
    'http.timeout': setting.integer({
      default: 30,
      min: 1,
      max: 2_000_000,
      doc: 'The maximum number of seconds from connecting to the end of the answer.',
    }),
    'http.ssl.truststore.location': setting.path({
      optional: true,
      doc: 'The CAs to trust, as PEM, PKCS12 or JKS.',
    }),
    'http.ssl.truststore.password': setting.secret({
      optional: true,
      doc: 'The password of the truststore.',
    }),
    'http.ssl.keystore.location': setting.path({
      optional: true,
      doc: "The connector's own key and certificate.",
    }),
    'http.ssl.keystore.password': setting.secret({ optional: true, doc: 'The password of the keystore.' }),
    'batching.enabled': setting.boolean({ default: false, doc: 'Sends several records in one request.' }),
    'batch.max.size': setting.integer({
      default: 500,
      min: 1,
      doc: 'The maximum number of records in a batch.',
    }),
    'batch.prefix': setting.text({ optional: true, doc: 'Begins each batch.' }),
    'batch.suffix': setting.text({ optional: true, doc: 'Ends each batch in place of a line feed.' }),
    'batch.separator': setting.text({
      optional: true,
      doc: 'Separates records in place of a line feed.',
    }),
    ...commonSettings,
    'max.retries': { ...commonSettings['max.retries'], default: '1' },
    'oauth2.access.token.url': tokenSettings.url,
    'oauth2.client.authorization.mode': tokenSettings.mode,
    'oauth2.response.token.property': tokenSettings.property,
  },
  ignored: ['kafka.retry.backoff.ms', 'max.outstanding.records', 'http.proxy.port'],
  refused: {
    'http.proxy.host': { advice: 'The worker must reach the server without a proxy.' },
    'http.ssl.trust.all.certs': {
      unless: 'false',
      advice: "Put the server's certificate into http.ssl.truststore.location.",
    },
    'oauth2.grant.type': { unless: 'client_credentials', advice: STANDARD },
    'oauth2.request.grant.type.property': { unless: 'grant_type', advice: STANDARD },
    'oauth2.request.client.id.property': { unless: 'client_id', advice: STANDARD },
    'oauth2.request.client.secret.property': { unless: 'client_secret', advice: STANDARD },
  },
  check: (values) => [
    ...problemOf('http.url', () => checkUrl(values['http.url'])),
    ...problemOf('http.headers.additional', () => parseHeaders(values['http.headers.additional'], ',')),
    ...missingFor(values, 'http.authorization.type', {
      static: ['http.headers.authorization'],
      oauth2: ['oauth2.access.token.url', 'oauth2.client.id', 'oauth2.client.secret'],
    }),
  ],
  async open(context) {
    const { openHttpWriter } = await import('./http-writer.ts')
    const { settings, properties } = context
    const { 'http.authorization.type': login, 'http.headers.content.type': type } = settings
    // Settings are trimmed, and these texts are often line feeds.
    const { prefix = '', separator = '\n', suffix = '\n' } = below('batch.', properties)
    const json = jsonWriter({
      decimals: settings['decimal.format'] ?? { choice: 'decimal.format' },
      usesDefaults: false,
    })
    const headers = {
      ...parseHeaders(settings['http.headers.additional'], ','),
      ...(type && { 'content-type': type }),
      ...(login === 'static' && { authorization: settings['http.headers.authorization']! }),
    }
    const tokenServer = {
      url: settings['oauth2.access.token.url']!,
      mode: settings['oauth2.client.authorization.mode'],
      property: settings['oauth2.response.token.property'],
    }
    return openHttpWriter(context, {
      itemOf(record) {
        const { value, valueSchema } = record
        if (value === null)
          throw new Error(
            'The record is a tombstone. To skip tombstones, use the transform Filter with RecordIsTombstone.',
          )
        const content =
          typeof value === 'string' || value instanceof Uint8Array ? value : json(value, valueSchema)
        return {
          record,
          target: { method: settings['http.method'], url: urlFor(settings['http.url'], record), headers },
          content,
        }
      },
      batch: settings['batching.enabled']
        ? { size: settings['batch.max.size'], prefix, separator, suffix }
        : { size: 1, prefix: '', separator: '', suffix: '' },
      timeoutMs: settings['http.timeout'] * 1000,
      tokenServer: login === 'oauth2' ? tokenServer : undefined,
      tls: below('http.', properties),
    })
  },
})
