/** Turns the keys of Confluent's connector into requests. */
import { jsonWriter } from '../../convert/json-text.ts'
import { valueText } from '../../convert/value-text.ts'
import { confidentialOf } from '../../plugin/confidential.ts'
import type { SinkRecord } from '../../plugin/data.ts'
import { patternOf } from '../../plugin/pattern.ts'
import type { SinkWriter } from '../../plugin/plugins.ts'
import { below } from '../../plugin/read-settings.ts'
import type { Item } from './batches.ts'
import type { ConfluentContext } from './http-sink.ts'
import { openHttpWriter } from './http-writer.ts'
import { basic } from './login.ts'
import { deletionTemplate, filled, headersFor, keyText, parseHeaders, urlFor } from './templates.ts'

const skipped = ({ origin }: SinkRecord): string =>
  `Skipped offset ${origin.offset} of ${origin.topic}-${origin.partition}.`

export function openConfluentWriter(context: ConfluentContext): Promise<SinkWriter> {
  const { settings, properties } = context
  const isArray = settings['request.body.format'] === 'json' && settings['batch.json.as.array']
  const tokenServer = {
    url: settings['oauth2.token.url']!,
    mode: settings['oauth2.client.auth.mode'],
    property: settings['oauth2.token.property'],
    headers: parseHeaders(settings['oauth2.client.headers'], settings['oauth2.client.header.separator']),
  }
  return openHttpWriter(
    { ...context, reject: rejectOf(context) },
    {
      itemOf: itemMaker(context),
      // Settings are trimmed, and these texts are often line feeds.
      batch: {
        size: settings['batch.max.size'],
        prefix: properties['batch.prefix'] || (isArray ? '[' : ''),
        separator: properties['batch.separator'] ?? ',',
        suffix: properties['batch.suffix'] || (isArray ? ']' : ''),
      },
      deletes: settings['behavior.on.null.values'] === 'delete',
      timeoutMs: settings['http.request.timeout.ms'],
      tokenServer: settings['auth.type'] === 'OAUTH2' ? tokenServer : undefined,
      tls: {
        ...below('https.', properties),
        ...(!settings['https.host.verifier.enabled'] && { 'ssl.endpoint.identification.algorithm': '' }),
      },
    },
  )
}

function rejectOf({ settings, properties, log, reject }: ConfluentContext): ConfluentContext['reject'] {
  const behavior = settings['behavior.on.error']
  if (behavior === 'fail' || properties['errors.tolerance']?.trim().toLowerCase() === 'all') return reject
  return async (record, error) => {
    log[behavior === 'log' ? 'warn' : 'debug'](`${skipped(record)} ${error.message}`)
    const more = confidentialOf(error)
    if (more !== undefined) log.debug(more)
  }
}

function itemMaker({ settings, log }: ConfluentContext): (record: SinkRecord) => Item | undefined {
  const { 'http.api.url': url, 'behavior.on.null.values': onNull } = settings
  const contentOf = contentMaker(settings)
  const headers = {
    'content-type':
      settings['request.body.format'] === 'json' ? 'application/json' : 'text/plain; charset=UTF-8',
    ...parseHeaders(settings.headers, settings['header.separator']),
    ...parseHeaders(settings['sensitive.headers'], settings['header.separator']),
    ...(settings['auth.type'] === 'BASIC' && {
      authorization: basic(settings['connection.user']!, settings['connection.password']),
    }),
  }
  const targetOf = (method: string, template: string, record: SinkRecord): Item['target'] => ({
    method,
    url: urlFor(template, record),
    headers: headersFor(headers, record),
  })
  return (record) => {
    if (record.value !== null) {
      const batchKey = filled(settings['batch.key.pattern'], { ...record, key: keyText(record) })
      return {
        record,
        target: { ...targetOf(settings['request.method'], url, record), batchKey },
        content: contentOf(record),
      }
    }
    if (onNull === 'delete')
      return { record, target: targetOf('DELETE', deletionTemplate(url, record), record), content: '' }
    if (onNull === 'fail')
      throw new Error(
        'The record is a tombstone. To send tombstones as DELETE requests, set behavior.on.null.values=delete. To skip them, set behavior.on.null.values=ignore.',
      )
    if (onNull === 'log') log.warn(`${skipped(record)} The record is a tombstone.`)
    return undefined
  }
}

function contentMaker(settings: ConfluentContext['settings']): (record: SinkRecord) => Item['content'] {
  const isJson = settings['request.body.format'] === 'json'
  const textOf = isJson
    ? jsonWriter({
        decimals: settings['decimal.format'] ?? { choice: 'decimal.format' },
        usesDefaults: false,
      })
    : valueText
  const patterns =
    settings['regex.patterns']?.split(settings['regex.separator']).map((text) => patternOf(text)) ?? []
  const replacements = settings['regex.replacements'].split(settings['regex.separator'])
  return (record) => {
    const { value, valueSchema } = record
    let content = value instanceof Uint8Array && !isJson ? value : textOf(value, valueSchema)
    for (const [index, pattern] of patterns.entries()) {
      const replacement = filled(replacements[index]!, record, (text) => text.replace(/[\\$]/g, '\\$&'))
      content = pattern.matcher(Buffer.from(content).toString()).replaceAll(replacement, true)
    }
    return content
  }
}
