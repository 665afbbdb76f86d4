/** kafka-consumer-groups and kafka-groups */
import { commit, fill, joinClassic, joinConsumer, STILL } from '../harness/scenes.ts'
import type { Scene, Script } from '../harness/script.ts'

const groups = 'kafka-consumer-groups --bootstrap-server $BOOTSTRAP'
const reset = `${groups} --reset-offsets --group stopped`
const all = 'kafka-groups --bootstrap-server $BOOTSTRAP --list'
const BEFORE_1970 = "Kafka's tool fails on a time before 1970; ours resets to the first record"
const LONG = 'a-topic-with-a-rather-long-name'

async function setUp({ cluster, run }: Scene): Promise<void> {
  await run('kafka-topics --bootstrap-server $BOOTSTRAP --create --topic orders --partitions 3')
  await run(`kafka-topics --bootstrap-server $BOOTSTRAP --create --topic ${LONG} --partitions 2`)
  await fill(cluster, 'orders', [10, 5, 0])
  await fill(cluster, LONG, [3, 3])
  for (const group of ['stopped', 'classic', 'modern', 'with blank, and comma']) {
    await commit(cluster, group, 'orders', [4, 5])
    await commit(cluster, group, LONG, [1, 2])
  }
  await joinClassic(cluster, 'classic', { assignment: { orders: [2, 0, 1] }, instanceId: 'instance-1' })
  await joinClassic(cluster, 'waiting-for-its-leader', {})
  await joinClassic(cluster, 'workers', { protocolType: 'connect', assignment: {} })
  await joinConsumer(cluster, 'modern', 'member-1', ['orders', LONG])
}

/** Java's order of a `Set.of` changes from run to run. */
function sortLists(text: string): string {
  return text.replaceAll(/(?<=(?:options|scenarios|states are|types are): ).*/g, (list) =>
    list
      .match(/[\w-]+/g)!
      .sort()
      .join(),
  )
}

export const script: Script = {
  settings: STILL,
  files: {
    'one.csv': 'orders,0,7\norders,1,99\n',
    'many.csv': `stopped,orders,0,2\n"with blank, and comma","${LONG}",1,0\n`,
  },
  normalise: (text) => sortLists(text).replaceAll(/(?<=\$BOOTSTRAP {2}\(1\)) +/g, ' '),
  cases: [
    { line: `${groups} --list --state` },
    // Some names share a bucket of Java's HashMap. Their order is then the broker's, which is not fixed.
    { line: `${groups} --list`, before: setUp, anyOrder: true },
    { line: `${groups} --list --state --type`, anyOrder: true },
    { line: `${groups} --list --state stable,EMPTY --type classic` },
    { line: `${groups} --list --state sleeping` },
    { line: `${groups} --list --type share` },
    { line: all, anyOrder: true },
    { line: `${all} --consumer`, anyOrder: true },
    { line: `${all} --group-type Classic --protocol connect` },
    { line: `${all} --share` },
    { line: `${all} --group-type old` },
    { line: `${all} --consumer --protocol connect` },

    { line: `${groups} --group stopped --describe` },
    { line: `${groups} --describe --all-groups --verbose` },
    { line: `${groups} --describe --all-groups --members` },
    { line: `${groups} --describe --group modern --group classic --members --verbose` },
    { line: `${groups} --describe --all-groups --state` },
    {
      line: `${groups} --describe --group modern --group classic --state --verbose`,
      before: ({ cluster }) => joinConsumer(cluster, 'modern', 'member-2', ['orders', LONG]),
    },
    { line: `${groups} --describe --group modern --offsets` },
    {
      line: `${groups} --describe --group classic --members --verbose`,
      before: ({ cluster }) => joinConsumer(cluster, 'classic', 'member-3', ['orders']),
      anyOrder: true,
    },
    { line: `${groups} --describe --group missing` },
    { line: `${groups} --describe --group workers` },
    { line: `${groups} --describe` },
    { line: `${groups} --describe --group stopped --members --state` },
    {
      line: `${groups} --list --members`,
      differs: { stderr: 'ours has the sentence without a Java class before it' },
    },
    { line: groups },

    { line: `${reset} --topic orders --to-earliest` },
    { line: `${reset} --all-topics --to-latest --execute` },
    { line: `${reset} --topic orders:0,1 --shift-by -7 --execute` },
    { line: `${reset} --topic orders --shift-by 1 --execute` },
    { line: `${reset} --topic orders --to-current --execute` },
    { line: `${reset} --topic orders:0 --topic ${LONG} --to-offset 6 --execute --export` },
    { line: `${reset} --topic orders --to-datetime 2020-01-01T01:06:30.000+01:00 --execute` },
    { line: `${reset} --topic orders:0 --to-datetime 2020-01-01T00:02:00.000 --dry-run` },
    { line: `${reset} --topic orders:0 --to-datetime 2020-01-01T00:02:00 --dry-run` },
    {
      line: `${reset} --topic orders:0,1 --by-duration P36500DT1H --dry-run`,
      differs: { stdout: BEFORE_1970, stderr: BEFORE_1970, code: BEFORE_1970 },
    },
    { line: `${reset} --topic orders:0 --by-duration PT1H30M --dry-run` },
    { line: `${reset} --topic orders --by-duration 1h --dry-run` },
    { line: `${reset} --from-file $DIR/one.csv --execute` },
    {
      line: `${reset} --group 'with blank, and comma' --group new --from-file $DIR/many.csv --execute --export`,
      differs: { stderr: "Kafka's tool prints a stack trace while it guesses the form of the file" },
    },
    { line: `${reset} --from-file $DIR/none.csv --execute` },
    { line: `${groups} --reset-offsets --all-groups --all-topics --to-earliest --dry-run` },
    { line: `${groups} --reset-offsets --group new --topic orders --to-latest --execute` },
    { line: `${reset} --topic orders:7 --to-latest --execute` },
    { line: `${reset} --topic missing --to-latest --execute` },
    { line: `${reset} --topic orders:first --to-latest --execute` },
    { line: `${reset} --to-latest --execute` },
    { line: `${reset} --all-topics --execute` },
    { line: `${reset} --all-topics --to-latest --to-offset 1 --execute` },

    { line: `${groups} --delete-offsets --group stopped --topic orders:1 --topic ${LONG} --topic missing` },
    { line: `${groups} --delete-offsets --group classic --topic orders --topic ${LONG}:0` },
    { line: `${groups} --delete-offsets --group missing --topic orders:0` },
    { line: `${groups} --delete --group stopped --group new` },
    { line: `${groups} --delete --group missing --group modern --group 'with blank, and comma'` },
    { line: `${groups} --delete --group modern --topic orders` },
    { line: "kafka-consumer-groups --validate-regex 'orders-.*'" },
    { line: "kafka-consumer-groups --validate-regex 'orders-(a'" },
  ],
}
