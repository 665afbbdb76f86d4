/** Describes the schema registry. */
import { SCHEMAS_PORT } from '../../../common/schemas-topic.ts'
import { companion } from './companion.ts'

export interface SchemasSettings {
  readonly port?: number
  readonly metricsPort?: number
  readonly memoryMiB?: number
  readonly tls?: { readonly certificate: string; readonly key: string }
}

export interface DesiredRegistry {
  readonly port: number
  readonly memoryMiB: number
  /** Only with `monitoring`. */
  readonly metricsPort?: number
  /** The operator has given the registry a certificate. */
  readonly tls?: true
}

const METRICS_PORT = 9409

export const SCHEMAS = companion({
  name: 'schemas',
  title: 'the schema registry',
  atStake: 'the schema registry',
  program: 'schemas/main.ts',
  settingsFile: 'registry.properties',
  certificateFile: 'registry.pem',
  keys: { schemas: true },
  restart: 'in turns',
  state: 'disposable',
  inBundle: ['log'],
  desired({ schemas, monitoring }): DesiredRegistry | undefined {
    if (!schemas) return undefined
    const {
      port = SCHEMAS_PORT,
      metricsPort = METRICS_PORT,
      memoryMiB = 384,
      tls,
    } = schemas === true ? {} : schemas
    return { port, memoryMiB, ...(monitoring && { metricsPort }), ...(tls && { tls: true }) }
  },
  memoryMiB: ({ memoryMiB }) => memoryMiB,
  ports: ({ port, metricsPort }) => [
    { name: 'schemas', port, use: 'the schema registry', key: ['schemas', 'port'], openTo: 'clients' },
    ...(metricsPort === undefined
      ? []
      : [
          {
            name: 'schemas-metrics',
            port: metricsPort,
            use: "the schema registry's metrics",
            key: ['schemas', 'metricsPort'],
            openTo: 'monitoring',
          } as const,
        ]),
  ],
  healthPort: ({ port }) => port,
})

/** The keys with which another companion finds the registry of its own machine, and logs in there as it does at the brokers. */
export function registryKeys(port: number | undefined, isSecure: boolean): Record<string, string> {
  if (port === undefined) return {}
  return {
    'schema.registry.url': `http://127.0.0.1:${port}`,
    ...(isSecure && { 'basic.auth.credentials.source': 'SASL_INHERIT' }),
  }
}
