/** The four tools of share groups, and what the tools of other groups say about a share group. */
import { commit, fill, joinShare, STILL } from '../harness/scenes.ts'
import type { Case, Scene, Script } from '../harness/script.ts'

const AT = '--bootstrap-server $BOOTSTRAP'
const GROUPS = `kafka-share-groups ${AT}`
const RESET = `${GROUPS} --reset-offsets --group idle`
const CONSOLE = `kafka-console-share-consumer ${AT}`
const PERF = `kafka-share-consumer-perf-test ${AT}`
const VERIFIABLE = `kafka-verifiable-share-consumer ${AT} --topic words`
const LONG = 'a-share-group-with-a-long-name'
const WITH_REASON = 'Our tool also says that the group is of another type.'
const INTERRUPTED =
  "Kafka's tool interrupts its own consumer. Ours prints the warning that Kafka's has for this case."
const DEPRECATION =
  'Our tool says on stderr that an option is deprecated, so that the line is not among the records.'

async function prepare({ cluster, run }: Scene): Promise<void> {
  for (const [topic, counts] of Object.entries({ jobs: [3, 2], 'jobs-with-a-long-name': [1], words: [] })) {
    await run(`kafka-topics ${AT} --create --topic ${topic} --partitions ${counts.length || 1}`)
    await fill(cluster, topic, counts)
  }
  await run(
    `kafka-console-producer ${AT} --topic words --timeout 500 --reader-property parse.key=true`,
    'a\tone\nb\tfour\nc\tthree\n',
  )
  await commit(cluster, 'billing', 'jobs', [1, 1])
  await joinShare(cluster, LONG, 'a-member-with-a-long-name', ['jobs', 'jobs-with-a-long-name'])
  await run(`${RESET} --topic jobs --to-earliest --execute`)
}

/** A line for a new group that begins at the first record of `words`. */
function reading(group: string, line: string, more: Partial<Case> = {}): Case {
  const before = async ({ run }: Scene): Promise<void> =>
    void (await run(`${GROUPS} --reset-offsets --group ${group} --topic words --to-earliest --execute`))
  return { line, before, ...more }
}

const printing = (...parts: string[]): string =>
  parts.map((part) => `--formatter-property print.${part}=true`).join(' ')
const AS_INTEGERS = '--value-deserializer org.apache.kafka.common.serialization.IntegerDeserializer'

export const script: Script = {
  settings: {
    ...STILL,
    'group.share.session.timeout.ms': '1800000',
    'group.share.max.session.timeout.ms': '1800000',
    'group.share.min.heartbeat.interval.ms': '200',
    'group.share.heartbeat.interval.ms': '200',
  },
  files: { 'consumer.properties': 'group.id=from-file\n' },
  normalise: (text) =>
    text
      .replaceAll(/(TIME|\d{4}), \1, ([\d.]+), \S+, \S+, (\d+), \d+$/gm, 'TIME, TIME, $2, RATES, $3, MS')
      .replaceAll(/(?<=\$BOOTSTRAP {2}\(1\)) +/g, ' ')
      // Java's sets have no fixed order.
      .replaceAll(/(?<=Valid states are: ).*|(?<="offsets":\[)[\d,]+/g, (list) =>
        list.split(/, ?/).sort().join(),
      ),
  cases: [
    { line: `${GROUPS} --list` },
    { line: `${GROUPS} --list`, before: prepare, anyOrder: true },
    { line: `${GROUPS} --list --state`, anyOrder: true },
    { line: `${GROUPS} --list --state stable,dead` },
    { line: `${GROUPS} --list --state assigning` },
    { line: `${GROUPS} --describe --all-groups` },
    { line: `${GROUPS} --describe --group idle --offsets --verbose` },
    { line: `${GROUPS} --describe --all-groups --members` },
    { line: `${GROUPS} --describe --group ${LONG} --members --verbose` },
    { line: `${GROUPS} --describe --group idle --group ${LONG} --state` },
    { line: `${GROUPS} --describe --group ${LONG} --state --verbose` },
    { line: `${GROUPS} --describe --group absent` },
    { line: `${GROUPS} --describe --group billing` },

    { line: `kafka-groups ${AT} --list`, anyOrder: true },
    { line: `kafka-groups ${AT} --list --share`, anyOrder: true },
    { line: `kafka-consumer-groups ${AT} --list --type` },
    { line: `kafka-consumer-groups ${AT} --describe --group idle` },
    {
      line: `kafka-consumer-groups ${AT} --reset-offsets --group idle --topic jobs --to-latest --execute`,
      differs: { stdout: WITH_REASON, stderr: WITH_REASON },
    },
    {
      line: `kafka-configs ${AT} --alter --group idle --add-config share.auto.offset.reset=earliest,share.delivery.count.limit=3`,
    },
    { line: `kafka-configs ${AT} --describe --group idle` },

    { line: `${RESET} --all-topics --to-latest --dry-run` },
    { line: `${RESET} --topic jobs:0 --topic jobs-with-a-long-name --to-latest --execute` },
    { line: `${RESET} --topic jobs --to-datetime 2020-01-01T00:02:00.000 --execute` },
    { line: `${RESET} --topic absent --to-latest --execute` },
    { line: `${RESET} --topic jobs:7 --to-latest --execute` },
    { line: `${RESET} --topic jobs --to-datetime yesterday --dry-run` },
    { line: `${GROUPS} --reset-offsets --group ${LONG} --topic jobs --to-latest --execute` },
    { line: `${GROUPS} --reset-offsets --group new --topic jobs --to-latest --execute` },
    {
      line: `${GROUPS} --reset-offsets --group billing --topic jobs --to-latest --execute`,
      differs: { stdout: WITH_REASON, stderr: WITH_REASON },
    },
    { line: `${GROUPS} --delete-offsets --group idle --topic jobs-with-a-long-name --topic absent` },
    { line: `${GROUPS} --delete-offsets --group ${LONG} --topic jobs` },
    { line: `${GROUPS} --delete-offsets --group new --topic jobs` },
    { line: `${GROUPS} --describe --group new` },
    { line: `${GROUPS} --delete --group new` },
    { line: `${GROUPS} --delete --group billing` },
    { line: `${GROUPS} --delete --all-groups` },

    { line: GROUPS },
    { line: 'kafka-share-groups --list' },
    { line: `${GROUPS} --describe` },
    { line: `${GROUPS} --delete --group idle --all-groups` },
    { line: `${GROUPS} --delete-offsets --group idle` },
    { line: `${RESET} --topic jobs --to-latest` },
    { line: `${RESET} --to-latest --execute` },
    { line: `${RESET} --topic jobs --execute` },

    reading('console-share-consumer', `${CONSOLE} --topic words --max-messages 2`),
    reading(
      'c1',
      `${CONSOLE} --topic words --group c1 --max-messages 3 --release ${printing('offset', 'delivery', 'epoch', 'key')}`,
    ),
    {
      line: `${CONSOLE} --topic words --group c1 --max-messages 3 --reject --enable-systest-events ${printing('delivery')}`,
    },
    { line: `${CONSOLE} --topic words --group c1 --timeout-ms 300` },
    reading(
      'c2',
      `${CONSOLE} --topic words --group c2 --max-messages 3 ${AS_INTEGERS} --reject-message-on-error`,
    ),
    reading('c3', `${CONSOLE} --topic words --group c3 ${AS_INTEGERS}`),
    reading(
      'from-file',
      `${CONSOLE} --topic words --max-messages 3 --consumer-config $DIR/consumer.properties`,
      {
        differs: { stdout: DEPRECATION, stderr: DEPRECATION },
      },
    ),
    { line: `${CONSOLE} --topic words --group billing --timeout-ms 3000` },
    { line: CONSOLE },
    { line: `${CONSOLE} --topic words --reject --release` },
    { line: `${CONSOLE} --topic words --group c1 --command-config $DIR/consumer.properties` },

    reading('perf-share-consumer', `${PERF} --topic words --num-records 3 --show-consumer-stats`),
    reading(
      'p1',
      `${PERF} --topic words --group p1 --messages 3 --threads 2 --hide-header --date-format yyyy`,
    ),
    {
      line: `${PERF} --topic words --group p1 --num-records 1 --timeout 3000`,
      differs: { stdout: INTERRUPTED, stderr: INTERRUPTED, code: INTERRUPTED },
    },
    { line: `${PERF} --topic words` },

    { line: `${VERIFIABLE} --group-id v1 --max-messages 3 --offset-reset-strategy earliest --verbose` },
    reading('v2', `${VERIFIABLE} --group-id v2 --max-messages 3 --ack sync`),
  ],
}
