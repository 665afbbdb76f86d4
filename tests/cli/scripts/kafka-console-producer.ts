import assert from 'node:assert/strict'

import { readBack } from '../../client/producer/read-back.ts'
import type { Case, Script } from '../harness/script.ts'

const TOOL = 'kafka-console-producer --bootstrap-server $BOOTSTRAP'
const KEYS = '--reader-property parse.key=true'
const HEADERS = '--reader-property parse.headers=true'

/** `[key, value, …headers]` */
type Expected = readonly (string | null)[]

/** Kafka's tool and ours must both leave these records in a new topic. */
function writes(topic: string, options: string, stdin: string, expected: readonly Expected[]): Case {
  return {
    line: `${TOOL} --topic ${topic} ${options}`.trim(),
    stdin,
    async after({ cluster }) {
      const found = (await readBack(cluster, topic)).map(({ key, value, headers }) => [
        key && String(key),
        value && String(value),
        ...headers.map((header) => `${header.key}=${header.value && String(header.value)}`),
      ])
      assert.equal(JSON.stringify(found), JSON.stringify(expected))
    },
  }
}

const values = (...texts: string[]): Expected[] => texts.map((text) => [null, text])

export const script: Script = {
  files: {
    'reader.properties': 'parse.key=true\nkey.separator=|\n',
    'small.properties': 'max.request.size=200\n',
  },
  cases: [
    writes('ends', '', 'one\r\n\ntwo\rnul \0 ü\nlast', values('one', '', 'two', 'nul \0 ü', 'last')),
    writes(
      'keys',
      `${KEYS} --reader-property key.separator=:: --reader-property null.marker=NULL --sync`,
      'a::b::c\n::\nNULL::NULL\n',
      [
        ['a', 'b::c'],
        ['', ''],
        [null, null],
      ],
    ),
    writes(
      'headers',
      `${KEYS} ${HEADERS} --reader-property null.marker=- --compression-codec`,
      'a:1,b:-,a:x:y,\tk\tv\n-\tk\tv\tw\n',
      [
        ['k', 'v', 'a=1', 'b=null', 'a=x:y'],
        ['k', 'v\tw'],
      ],
    ),
    writes(
      'lenient',
      `${KEYS} ${HEADERS} --reader-property ignore.error=true --compression-codec zstd`,
      'plain\nh\tv\n',
      [
        [null, 'plain'],
        [null, 'v', 'h=null'],
      ],
    ),
    writes('unseparated', KEYS, 'a\tb\nno key\nc\td\n', [['a', 'b']]),
    writes(
      'from-file',
      '--reader-config $DIR/reader.properties --request-required-acks 1 --timeout 0',
      'a|b\n',
      [['a', 'b']],
    ),
    writes(
      'old-names',
      '--property parse.key=true --producer-property acks=1 --producer.config $DIR/small.properties --max-partition-memory-bytes 100',
      'a\tb\n',
      [['a', 'b']],
    ),
    writes(
      'too-large',
      '--command-config $DIR/small.properties',
      `a\n${'x'.repeat(300)}\nb\n`,
      values('a', 'b'),
    ),
    writes(
      'too-large-sync',
      '--command-property max.request.size=200 --sync',
      `a\n${'x'.repeat(300)}\nb\n`,
      values('a'),
    ),
    { line: `${TOOL} --topic no-input` },
    { line: `${TOOL} --topic "a b"`, stdin: 'x\n' },
    { line: `${TOOL} --topic t ${HEADERS}`, stdin: 'h\tv\n' },
    { line: `${TOOL} --topic t --reader-property headers.separator=:` },
    { line: `${TOOL} --topic t --property a=b --reader-property a=b` },
    { line: `${TOOL} --topic t --line-reader com.example.Reader` },
    { line: `${TOOL} --topic t --timeout soon` },
    { line: TOOL },
    { line: 'kafka-console-producer --topic t' },
  ],
}
