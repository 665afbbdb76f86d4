/** Reads `metrics.listener`, the address at which the metrics are served. */
import { ConfigError } from '../../common/properties/config-error.ts'

export interface MetricsAddress {
  readonly host: string
  /** 0 means any free port. */
  readonly port: number
}

/** Accepts "http://host:port" and "host:port", with IPv6 addresses in brackets. Throws ConfigError. */
export function parseMetricsAddress(text: string): MetricsAddress {
  const match = /^(?:http:\/\/)?(?:\[([^\]]+)\]|([^:/[\]]+)):(\d{1,5})\/?$/.exec(text)
  const port = Number(match?.[3])
  if (match === null || port > 65_535) {
    throw new ConfigError(
      `metrics.listener: "${text}" must be http://host:port, such as http://127.0.0.1:9404; http://0.0.0.0:9404 is every address of the machine`,
    )
  }
  return { host: match[1] ?? match[2]!, port }
}
