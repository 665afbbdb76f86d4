/** Applies the cluster's dynamic settings to a running broker: those for all brokers and those for this one. */
import type { Config } from '../config/config.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import type { ClusterMetadata } from './cluster-metadata.ts'

const NONE: ReadonlyMap<string, string> = new Map()

/** Applies the settings of the image to `config`, now and after each change. */
export function followDynamicSettings(
  metadata: Pick<ClusterMetadata, 'subscribe'>,
  config: Config,
  logger: Logger,
): void {
  const broker = String(config.brokerId)
  config.onChange((keys) => logger.info({ keys: [...keys] }, 'settings changed'))
  metadata.subscribe(({ brokerConfigs }, delta) => {
    if (!delta.brokerConfigsChanged) return
    config.applyDynamic(
      { cluster: brokerConfigs.get('') ?? NONE, broker: brokerConfigs.get(broker) ?? NONE },
      (key, value, reason) =>
        logger.error({ key, value, reason }, 'a setting of the cluster cannot be used, and does not count'),
    )
  })
}
