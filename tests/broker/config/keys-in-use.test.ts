/** A key in the tables promises an effect (docs/design/code.md), so the code must read its value somewhere. */
import { globSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { BROKER_KEYS } from '../../../broker/config/broker-keys.ts'
import { SHAPES } from '../../../broker/config/keys/kafka-without-effect.ts'
import { whyWithoutEffect } from '../../../broker/config/other-keys.ts'
import { TOPIC_KEYS, type TopicKeyRow } from '../../../broker/config/topic-keys.ts'

const root = path.resolve(import.meta.dirname, '../../..')
const tables = /^broker\/config\/(keys\/|broker-keys|topic-keys|other-keys)/

const sources = globSync('{broker,common}/**/*.ts', { cwd: root })
  .filter((file) => !tables.test(file))
  .map((file) => readFileSync(path.join(root, file), 'utf8'))
  .join('\n')

/** Looks for the name of the key, or for a template that forms it: `compression.${codec}.level`. */
const isRead = (key: string): boolean =>
  sources.includes(`'${key}'`) || sources.includes(`\`${key.replace(/(?<=\.)\w+(?=\.)/, '${codec}')}\``)
const topicRows: readonly [string, TopicKeyRow][] = Object.entries(TOPIC_KEYS)

test.each(topicRows)('the topic setting %s is read, or has a reason why not', (key, { withoutEffect }) => {
  expect(isRead(key) || withoutEffect !== undefined).toBe(true)
})

test.each(Object.keys(BROKER_KEYS))('%s is read, or is the default of a topic setting', (key) => {
  const synonyms = topicRows.flatMap(([, { broker }]) => broker.map((synonym): string => synonym.key))
  expect(isRead(key) || synonyms.includes(key)).toBe(true)
})

test('every key of Apache Kafka without an effect here has a reason', () => {
  for (const [, keys] of SHAPES) expect(keys.filter((key) => whyWithoutEffect(key) === undefined)).toEqual([])
})

test('no key in the tables is also listed as having no effect', () => {
  expect(Object.keys(BROKER_KEYS).filter((key) => whyWithoutEffect(key) !== undefined)).toEqual([])
})
