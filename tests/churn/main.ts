/**
 * `npm run churn -- --minutes M [--members N] [--protocol classic|consumer] [--clients A,B] [--bounces B] [--seed N] [--server kafka]`:
 * runs a group whose members come and go, on three brokers. With `--server kafka`, the group is on Apache Kafka's
 * server, which shows whether a finding is a fault of ours. Exit code 0: every promise was kept. Exit code 1: the
 * output names the broken ones.
 */
import process from 'node:process'
import { Command, InvalidArgumentError, Option } from 'commander'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { startKafkaServer } from '../support/kafka-server.ts'
import { startCluster } from '../support/start-cluster.ts'
import { CHURN_SETTINGS, runChurn, type ChurnResult, type ChurnTarget } from './churn.ts'
import { kindsOf, type GroupProtocol } from './kinds.ts'

const SHOWN = 20

interface Options {
  readonly minutes: number
  readonly members: number
  readonly protocol: GroupProtocol
  readonly clients?: string
  readonly bounces: number
  readonly seed: number
  readonly server: 'brokerkit' | 'kafka'
}

function number(text: string): number {
  const value = Number(text)
  if (!Number.isFinite(value) || value < 0) throw new InvalidArgumentError('a number of 0 or more')
  return value
}

const program = new Command('npm run churn --')
  .description('Members of one group come and go while records are written, and every record is to be read.')
  .option('--minutes <n>', 'time in which they come and go', number, 2)
  .option('--members <n>', 'in the group, when all are there', number, 50)
  .addOption(new Option('--protocol <name>').choices(['classic', 'consumer']).default('classic'))
  .option('--clients <names>', 'only members of these clients, with commas between them')
  .option('--bounces <n>', "how often the group's coordinator is lost", number, 0)
  .addOption(
    new Option('--server <name>', 'three brokers of ours, or one of Apache Kafka')
      .choices(['brokerkit', 'kafka'])
      .default('brokerkit'),
  )
  .option('--seed <n>', 'repeats the order of who comes and goes', number, 1)

function chosen<Kind>(
  kinds: Readonly<Record<string, Kind>>,
  clients: string | undefined,
): Record<string, Kind> {
  const names = clients?.split(',') ?? Object.keys(kinds)
  return Object.fromEntries(
    names.map((name): [string, Kind] => {
      const kind = kinds[name]
      if (kind !== undefined) return [name, kind]
      return program.error(`error: --clients ${name}: there are ${Object.keys(kinds).join(', ')}`)
    }),
  )
}

async function main(): Promise<number> {
  const { minutes, members, protocol, clients, bounces, seed, server } = program.parse().opts<Options>()
  if (server === 'kafka' && bounces > 0) program.error('error: --bounces: only brokers of ours are lost')
  const kinds = chosen(await kindsOf(protocol), clients)
  console.log(
    `${members} members (${Object.keys(kinds).join(', ')}), ${protocol} protocol, ${bounces} bounces`,
  )
  const started = await (server === 'kafka' ? startKafka() : startBrokers())
  try {
    const result = await runChurn({
      target: started.target,
      members,
      protocol,
      kinds: Object.values(kinds),
      seconds: minutes * 60,
      bounces,
      seed,
      say: console.log,
    })
    return tell(result)
  } finally {
    await started.stop()
  }
}

interface Started {
  readonly target: ChurnTarget
  stop(): Promise<void>
}

async function startBrokers(): Promise<Started> {
  const cluster = await startCluster({ overrides: CHURN_SETTINGS })
  return { target: { bootstrap: cluster.bootstrap, brokers: cluster }, stop: () => cluster.stop() }
}

async function startKafka(): Promise<Started> {
  const tools = await kafkaTools.ensure(console.log)
  if (!tools.available) throw new Error(`${kafkaTools.name} is missing: ${tools.missing}`)
  const kafka = await startKafkaServer(tools.value, { overrides: CHURN_SETTINGS })
  return { target: { bootstrap: [kafka.address] }, stop: () => kafka.stop() }
}

function tell(result: ChurnResult): number {
  const { joined, left, failed, written, repeated, ownedTwice, offsetsGoneBack, unsettled } = result
  for (const line of failed) console.log(`gave up: ${line}`)
  for (const line of [...ownedTwice, ...offsetsGoneBack].slice(0, SHOWN)) console.log(line)
  if (unsettled !== '') console.log(`in the end: ${unsettled}`)
  console.log(
    `${joined} joined, ${left} left, ${failed.length} gave up; ${written} records, ${repeated} read more than once; ` +
      `${ownedTwice.length} times owned twice, ${offsetsGoneBack.length} times an offset gone back`,
  )
  return ownedTwice.length === 0 && unsettled === '' ? 0 : 1
}

process.exit(await main())
