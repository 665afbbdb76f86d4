/** What the programs in programs/ need, and which results they must have. The input of each one is the numbers 0, 1, 2 and so on. */
import path from 'node:path'
import process from 'node:process'

import type { Cluster } from '../../../client/api.ts'
import type { Client } from '../../../provision/users/snippets.ts'
import { readBack } from '../../client/producer/read-back.ts'
import { JVM } from '../../support/tool-jvm.ts'

export interface Names {
  /** The user, and the consumer group. */
  readonly name: string
  readonly input: string
  readonly output: string
}

export interface Application extends Names {
  readonly client: Client
  readonly settingsFile: string
  /** The options of `add-user`. */
  readonly rights: string
  readonly command: readonly string[]
  results(cluster: Cluster): Promise<object>
  expected(numbers: readonly number[]): object
}

const PROGRAMS = path.join(import.meta.dirname, 'programs')

export const keyOf = (number: number): string => String(number % 10)

/** The last value of each key. */
async function tableOf(cluster: Cluster, topic: string): Promise<object> {
  return Object.fromEntries(
    (await readBack(cluster, topic)).map(({ key, value }) => [String(key), String(value)]),
  )
}

function byKey(numbers: readonly number[], aggregate: (numbers: number[]) => number): object {
  return Object.fromEntries(
    Array.from(Map.groupBy(numbers, keyOf), ([key, all]) => [key, String(aggregate(all))]),
  )
}

export function springApplication(classPath: string, names: Names): Application {
  const { input, output } = names
  const options = ['--spring.config.import=file:kafka.properties', `--input=${input}`, `--output=${output}`]
  return {
    ...names,
    client: 'spring',
    settingsFile: 'kafka.properties',
    rights: `--read ${input}* --write ${input}*,${output}`,
    command: ['java', ...JVM, '-cp', classPath, 'shop.Shop', ...options],
    results: async (cluster) => ({
      handled: Object.keys(await tableOf(cluster, output)).map(Number),
      dead: new Set((await readBack(cluster, `${input}-dlt`)).map(({ value }) => Number(value))),
    }),
    expected: (numbers) => ({
      handled: numbers.filter((number) => number % 10 !== 9),
      dead: new Set(numbers.filter((number) => number % 10 === 9)),
    }),
  }
}

export function streamsApplication(classPath: string, names: Names): Application {
  const { name, input, output } = names
  return {
    ...names,
    client: 'java',
    settingsFile: 'client.properties',
    rights: `--read ${input} --write ${output} --streams ${name}`,
    command: [
      'java',
      ...JVM,
      '-Djava.io.tmpdir=.',
      '-cp',
      classPath,
      'Count',
      'client.properties',
      name,
      input,
      output,
    ],
    results: (cluster) => tableOf(cluster, output),
    expected: (numbers) => byKey(numbers, (all) => all.length),
  }
}

export function quixApplication(python: string, names: Names): Application {
  const { name, input, output } = names
  return {
    ...names,
    client: 'quix',
    settingsFile: 'kafka_config.py',
    rights: `--read ${input} --write ${output}`,
    command: ['env', 'PYTHONPATH=.', python, path.join(PROGRAMS, 'sums.py'), name, input, output],
    results: (cluster) => tableOf(cluster, output),
    expected: (numbers) => byKey(numbers, (all) => all.reduce((sum, number) => sum + number)),
  }
}

export function kafkajsApplication(packages: string, names: Names): Application {
  const { name, input, output } = names
  return {
    ...names,
    client: 'kafkajs',
    settingsFile: 'kafka-config.mjs',
    rights: `--read ${input},${output} --write ${output},${output}-decoded,iot.*`,
    command: [process.execPath, path.join(PROGRAMS, 'devices.ts'), packages, name, input, output],
    async results(cluster) {
      const records = await readBack(cluster, output)
      return {
        decoded: await tableOf(cluster, `${output}-decoded`),
        keySchemaIds: new Set(records.map(({ key }) => key!.readInt32BE(1))),
        keysWithPartition: new Set(
          records.map(({ key, partition }) => `${key!.toString('hex')} ${partition}`),
        ).size,
      }
    },
    expected: (numbers) => ({
      decoded: Object.fromEntries(numbers.map((number) => [number, keyOf(number)])),
      keySchemaIds: new Set([1]),
      keysWithPartition: 10,
    }),
  }
}
