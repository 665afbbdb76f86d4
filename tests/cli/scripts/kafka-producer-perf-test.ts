import assert from 'node:assert/strict'

import { valuesOf } from '../../client/producer/read-back.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { Case, Script } from '../harness/script.ts'

const TOOL = 'kafka-producer-perf-test --bootstrap-server $BOOTSTRAP --throughput -1'
/** No line of progress appears then, however slow the machine is. */
const QUIET = '--reporting-interval 600000'
const USAGE = { stderr: "Kafka's tool begins with its usage, and ours with what is wrong." }

function leaves(topic: string, pattern: RegExp): NonNullable<Case['after']> {
  return async ({ cluster }) => assert.match((await valuesOf(cluster, topic)).join(), pattern)
}

export const script: Script = {
  files: { 'payloads.txt': 'one;two;', 'client.properties': 'bootstrap.servers=$BOOTSTRAP\nacks=1\n' },
  // The figures keep their number of decimals. Of the metrics, two stand for all.
  normalise: (text) =>
    text
      .replaceAll(/^[\w-]+:(?!record-(send|error)-total:\{client-id=[\w-]+\}).*\{client-id=.*\n/gm, '')
      .replaceAll(/ {2,}/g, ' ')
      .replaceAll(
        /\d+(?:\.(\d+))? (?=records\/sec|MB\/sec|ms )/g,
        (_, decimals = '') => `N${String(decimals).length} `,
      ),
  cases: [
    {
      line: `kafka-producer-perf-test --num-records 10 --throughput 100 --record-size 100 --print-metric --topic "letters" ${QUIET} --producer-props bootstrap.servers=$BOOTSTRAP linger.ms=0`,
      after: leaves('letters', /^([A-Z]{100},?){10}$/),
    },
    {
      line: `${TOOL} --topic numbers --num-records 5 --warmup-records 2 --payload-monotonic ${QUIET}`,
      after: leaves('numbers', /^0,1,2,3,4$/),
    },
    {
      line: `kafka-producer-perf-test --producer.config $DIR/client.properties --throughput -1 --topic pieces --num-records 4 --payload-file $DIR/payloads.txt --payload-delimiter ; ${QUIET}`,
      after: leaves('pieces', /^((one|two),?){4}$/),
    },
    {
      line: `${TOOL} --topic committed --num-records 3 --record-size 1 --transaction-duration-ms 50000 ${QUIET}`,
      // The marker follows the response to the commit.
      after: ({ cluster }) =>
        waitUntil(async () => (await valuesOf(cluster, 'committed')).length === 3, 'the commit'),
    },
    { line: `${TOOL} --topic letters --num-records 1 --record-size 2000000 ${QUIET}` },
    { line: `${TOOL} --topic t --num-records 1 --payload-file $DIR/missing.txt` },
    { line: `${TOOL} --topic t --num-records 1 --record-size 1 --command-property acks` },
    { line: `${TOOL} --topic t --num-records 1 --record-size 1 --payload-monotonic`, differs: USAGE },
    { line: `${TOOL} --topic t --num-records 0 --record-size 1`, differs: USAGE },
  ],
}
