/** The HTTP sink, with the keys of Confluent's connector. */
import { patternOf } from '../../plugin/pattern.ts'
import { defineSink, type SinkContext } from '../../plugin/plugins.ts'
import { setting } from '../../plugin/settings.ts'
import { commonSettings, MAX_WAIT_MS, tokenSettings } from './common-settings.ts'
import { missingFor, problemOf } from './problems.ts'
import { checkUrl, parseHeaders } from './templates.ts'

const settings = {
  'http.api.url': setting.text({
    doc: 'The address, whose path and query may have ${topic}, ${key} and ${FIELD}.',
  }),
  'request.method': setting.choice(['POST', 'PUT', 'PATCH'], {
    default: 'POST',
    doc: 'The method of the requests.',
  }),
  'request.body.format': setting.choice(['string', 'json'], {
    default: 'string',
    doc: 'Whether a value is sent as its text or as JSON.',
  }),
  headers: setting.secret({ optional: true, doc: 'Headers such as Accept:text/plain|X-Topic:${topic}.' }),
  'sensitive.headers': setting.secret({ optional: true, doc: 'More headers, in the same form.' }),
  'header.separator': setting.text({ default: '|', doc: 'Separates headers.' }),
  'http.request.timeout.ms': setting.integer({
    default: 30_000,
    min: 1,
    max: MAX_WAIT_MS,
    doc: 'The longest time from connecting to the end of the answer.',
  }),
  'batch.max.size': setting.integer({
    default: 1,
    min: 1,
    doc: 'The maximum number of records in one request.',
  }),
  'batch.key.pattern': setting.text({
    default: '',
    doc: 'Records share a request only if this text, such as ${key}, is the same for them.',
  }),
  'batch.json.as.array': setting.boolean({
    default: true,
    doc: 'Puts JSON values into an array, also a single one.',
  }),
  'batch.prefix': setting.text({
    default: '',
    doc: 'Begins each body, in place of the bracket of a JSON array.',
  }),
  'batch.suffix': setting.text({
    default: '',
    doc: 'Ends each body, in place of the bracket of a JSON array.',
  }),
  'batch.separator': setting.text({ default: ',', doc: 'Separates the records of a body.' }),
  'regex.patterns': setting.text({
    optional: true,
    doc: 'Regular expressions whose matches are replaced in each value.',
  }),
  'regex.replacements': setting.text({
    default: '',
    doc: 'A replacement for each pattern, which may have $1, ${topic} and ${key}.',
  }),
  'regex.separator': setting.text({
    default: '~',
    doc: 'Separates the patterns, and the replacements.',
  }),
  'behavior.on.null.values': setting.choice(['ignore', 'log', 'delete', 'fail'], {
    default: 'fail',
    doc: 'Whether a tombstone is skipped, skipped with a warning, sent as DELETE, or a bad record.',
  }),
  'behavior.on.error': setting.choice(['fail', 'log', 'ignore'], {
    default: 'fail',
    doc: 'With log and ignore, a refused record is skipped even without errors.tolerance=all.',
  }),
  'auth.type': setting.choice(['NONE', 'BASIC', 'OAUTH2'], {
    default: 'NONE',
    doc: 'How the connector logs in.',
  }),
  'connection.user': setting.text({ optional: true, doc: 'The user for BASIC.' }),
  'connection.password': setting.secret({ optional: true, doc: 'The password for BASIC.' }),
  ...commonSettings,
  'oauth2.token.url': tokenSettings.url,
  'oauth2.client.auth.mode': tokenSettings.mode,
  'oauth2.token.property': tokenSettings.property,
  'oauth2.client.headers': setting.secret({ optional: true, doc: 'Headers of the request for a token.' }),
  'oauth2.client.header.separator': setting.text({ default: '|', doc: 'Separates those headers.' }),
  'https.ssl.truststore.location': setting.path({
    optional: true,
    doc: 'The CAs to trust, as PEM, PKCS12 or JKS.',
  }),
  'https.ssl.truststore.password': setting.secret({ optional: true, doc: 'The password of the truststore.' }),
  'https.ssl.keystore.location': setting.path({
    optional: true,
    doc: "The connector's own key and certificate.",
  }),
  'https.ssl.keystore.password': setting.secret({ optional: true, doc: 'The password of the keystore.' }),
  'https.ssl.key.password': setting.secret({ optional: true, doc: 'The password of the key.' }),
  'https.host.verifier.enabled': setting.boolean({
    default: true,
    doc: "Checks that the server's certificate has its name.",
  }),
}

export type ConfluentContext = SinkContext<typeof settings>

export const httpSink = defineSink({
  name: 'io.confluent.connect.http.HttpSinkConnector',
  taskClass: 'io.confluent.connect.http.HttpSinkTask',
  settings,
  ignored: [
    'confluent.*',
    'reporter.*',
    'report.*',
    'https.ssl.*',
    'http.connect.timeout.ms',
    'retry.backoff.policy',
    'http.proxy.*',
    'oauth2.jwt.*',
  ],
  refused: {
    'reporter.result.topic.name': { advice: 'It writes no answers into a topic. Remove the key.' },
    'reporter.error.topic.name': {
      advice: 'Use errors.tolerance=all and errors.deadletterqueue.topic.name instead.',
    },
    'http.proxy.host': { advice: 'The worker must reach the server without a proxy.' },
    'oauth2.jwt.enabled': { unless: 'false', advice: 'Log in with oauth2.client.secret.' },
  },
  check: (values) => [
    ...problemOf('http.api.url', () => checkUrl(values['http.api.url'])),
    ...(['headers', 'sensitive.headers'] as const).flatMap((key) =>
      problemOf(key, () => parseHeaders(values[key], values['header.separator'])),
    ),
    ...problemOf('oauth2.client.headers', () =>
      parseHeaders(values['oauth2.client.headers'], values['oauth2.client.header.separator']),
    ),
    ...missingFor(values, 'auth.type', {
      BASIC: ['connection.user'],
      OAUTH2: ['oauth2.token.url', 'oauth2.client.id', 'oauth2.client.secret'],
    }),
    ...problemOf('batch.json.as.array', () => {
      const isBare =
        values['request.body.format'] === 'json' && !values['batch.json.as.array'] && !values['batch.prefix']
      if (isBare && values['batch.max.size'] > 1 && values['batch.separator'] === ',')
        throw new Error(
          'It may be false only with batch.max.size=1, a batch.prefix or another batch.separator.',
        )
    }),
    ...problemOf('regex.patterns', () => {
      const patterns = values['regex.patterns']
        ?.split(values['regex.separator'])
        .map((text) => patternOf(text))
      const { length } = values['regex.replacements'].split(values['regex.separator'])
      if (patterns && patterns.length !== length)
        throw new Error(`It must have as many entries as regex.replacements, which has ${length}.`)
    }),
  ],
  async open(context) {
    const { openConfluentWriter } = await import('./confluent-writer.ts')
    return openConfluentWriter(context)
  },
})
