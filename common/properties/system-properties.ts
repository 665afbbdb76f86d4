/** Reads the system properties that KAFKA_OPTS would give to a JVM: `-Dname=value`. */
import { homedir, userInfo } from 'node:os'

const OPTION = /(?<!\S)["']?-D([^\s=]+)=?(\S*)/g

/** Every JVM has these properties. */
const BUILT_IN = new Map<string, () => string>([
  ['file.separator', () => '/'],
  ['user.dir', () => process.cwd()],
  ['user.home', homedir],
  ['user.name', () => userInfo().username],
])

/** The last option of a name counts. As with Kafka's scripts, a blank ends a value, and quotes are a part of it. */
export function systemProperty(kafkaOpts: string, name: string): string | undefined {
  const given = [...kafkaOpts.matchAll(OPTION)].findLast((option) => option[1] === name)
  return given?.[2] ?? BUILT_IN.get(name)?.()
}
