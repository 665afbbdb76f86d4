/** Runs one command of the mirror. It reaches our brokers as the other tools do, so it needs neither the service nor its user. */
import { ClientProperties } from '../../client/properties.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Command, Progress, Reports } from '../../mirror/commands/reports.ts'
import { runCommand } from '../../mirror/commands/run.ts'
import { optionsOf } from '../../mirror/settings.ts'
import type { Route } from './broker-route.ts'

export interface MirrorCall<Name extends keyof Reports = keyof Reports> {
  /** The keys of mirror.properties, without `target.*`. The list is empty if the source is unknown. */
  readonly keys: readonly (readonly [string, string])[]
  readonly command: Command<Name>
}

export type MirrorAnswer<Name extends keyof Reports> =
  | { readonly report: Reports[Name] }
  | { readonly failure: string }

export async function callMirror<Name extends keyof Reports>(
  route: Route,
  { keys, command }: MirrorCall<Name>,
  progress: Progress,
): Promise<MirrorAnswer<Name>> {
  try {
    // A mirror takes nothing from its own cluster. So that stands for a source that is gone.
    const options =
      keys.length === 0
        ? { source: route }
        : await optionsOf(
            new ClientProperties([...keys, ['target.bootstrap.servers', route.bootstrap.join()]]),
          )
    return { report: await runCommand({ ...options, target: route }, command, progress) }
  } catch (error) {
    if (error instanceof ConfigError) return { failure: error.message }
    if (!(error instanceof KafkaError)) throw error
    return {
      failure: `mirror ${command.name} failed in this cluster: ${error.message}\nYou can repeat it. First see: npm run provision -- status`,
    }
  }
}
