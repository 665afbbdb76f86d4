/** Finds the login module of a listener, where Kafka's brokers have their users and their own password. */
import { filledOptions, modulesInFile, parseJaas } from '../../../common/security/jaas.ts'
import type { Config } from '../../config/config.ts'

/** The options for PLAIN or SCRAM on a listener. If several modules have an option, the first counts. Throws a ConfigError. */
export function jaasOptions(
  config: Config,
  listener: string,
  mechanism: string,
  kafkaOpts = process.env['KAFKA_OPTS'] ?? '',
): ReadonlyMap<string, string> {
  const text = config.ofListener(listener, mechanism).get('sasl.jaas.config')
  const modules =
    text === null
      ? modulesInFile(kafkaOpts, [`${listener.toLowerCase()}.KafkaServer`, 'KafkaServer'])
      : parseJaas(text, `sasl.jaas.config of listener ${listener}`)
  const wanted = mechanism === 'PLAIN' ? 'PlainLoginModule' : 'ScramLoginModule'
  const options = modules
    .filter(({ className }) => className.endsWith(wanted))
    .flatMap((module) => Array.from(text === null ? filledOptions(module, kafkaOpts) : module.options))
  return new Map(options.toReversed())
}
