/** Reads the certificate files that the `quorum.ssl.*` settings name. */
import { X509Certificate } from 'node:crypto'
import type { Config } from '../config/config.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { CertificateFiles, type CertificateFile } from '../../common/runtime/certificate-files.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { certificatesIn } from '../../common/runtime/pem.ts'
import { pemBlocks, readText } from '../../common/runtime/text-file.ts'

type LocationKey = 'quorum.ssl.truststore.location' | 'quorum.ssl.keystore.location'

/** Returns undefined if connections to the quorum do not use TLS. Throws ConfigError if the files cannot be used. */
export function quorumCertificates(config: Config, logger: Logger): CertificateFiles | undefined {
  const trust = locationOf(config, 'quorum.ssl.truststore.location')
  const own = locationOf(config, 'quorum.ssl.keystore.location')
  if (!config.get('quorum.ssl.client.enable')) {
    const idle = trust ?? own
    if (idle === undefined) return undefined
    throw new ConfigError(
      `${idle.key}=${idle.path} is for TLS, but quorum.ssl.client.enable is false: set it to true, or leave ${idle.key} out`,
    )
  }
  try {
    return new CertificateFiles({ ...(trust && { trust }), ...(own && { own }), logger })
  } catch (error) {
    throw new ConfigError((error as Error).message)
  }
}

/**
 * Returns when the first certificate in each file expires, in milliseconds since the epoch: `own` for the broker's
 * certificates, `trusted` for those of the authorities. Reads the files each time, because they can be replaced while
 * the broker runs. Leaves out files that cannot be read or are not configured.
 */
export function quorumCertificateExpiries(config: Config): [kind: string, expiresAtMs: number][] {
  if (!config.get('quorum.ssl.client.enable')) return []
  const files = [
    ['own', locationOf(config, 'quorum.ssl.keystore.location')],
    ['trusted', locationOf(config, 'quorum.ssl.truststore.location')],
  ] as const
  return files.flatMap(([kind, file]) => {
    try {
      const certificates = file === undefined ? [] : certificatesIn(readText(file.path, pemBlocks))
      if (certificates.length === 0) return []
      return [[kind, Math.min(...certificates.map((pem) => Date.parse(new X509Certificate(pem).validTo)))]]
    } catch {
      return []
    }
  })
}

function locationOf(config: Config, key: LocationKey): CertificateFile | undefined {
  const path = config.get(key)
  return path === null ? undefined : { key, path }
}
