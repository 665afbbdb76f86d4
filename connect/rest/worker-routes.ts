/** The calls about the worker itself: its health, its plugins and its loggers. */
import { admit } from '../config/admission.ts'
import { keysOf } from '../config/connector-file.ts'
import { CONNECTOR_KEYS } from '../config/connector-keys.ts'
import { hasLiteralSecret } from '../config/literal-secrets.ts'
import { MASK } from '../config/masking.ts'
import type { Plugin } from '../plugin/plugins.ts'
import { type Problem, type Properties, type Setting, setting } from '../plugin/settings.ts'
import { withoutNulls } from '../store/configs.ts'
import { LEVELS } from '../worker/loggers.ts'
import { Refusal, VERSION, type WorkerParts } from '../worker/worker-parts.ts'
import type { Worker } from '../worker/worker.ts'
import type { Routes } from './routes.ts'

const MAX_LOGGERS = 1000
const UNDECLARED = setting.text({ optional: true })
const GROUPS = {
  transforms: 'Transforms',
  predicates: 'Predicates',
  'errors.': 'Error Handling',
  'topic.creation.': 'Topic Creation',
}

export function workerRoutes(worker: Worker): Routes {
  const { config, configs, loggers } = worker.parts
  const { catalog } = config
  return {
    'GET /': () => [200, { version: VERSION, commit: 'brokerkit', kafka_cluster_id: worker.clusterId }],
    async 'GET /health'() {
      const message = await worker.trouble()
      if (message !== undefined) return [500, { status: 'unhealthy', message }]
      return [
        200,
        { status: 'healthy', message: 'Worker has completed startup and is ready to handle requests.' },
      ]
    },

    'GET /connector-plugins'({ query }) {
      const plugins = catalog.plugins.filter(
        ({ kind }) => query.get('connectorsOnly') === 'false' || kind === 'source' || kind === 'sink',
      )
      return [200, plugins.map(({ name, kind }) => ({ class: name, type: kind, version: VERSION }))]
    },
    'GET /connector-plugins/*/config'(_, name) {
      const plugin: Plugin | undefined = catalog.find(name)
      if (plugin === undefined) throw new Refusal(404, `Unknown plugin ${name}.`)
      const common =
        plugin.kind === 'source' || plugin.kind === 'sink'
          ? { ...CONNECTOR_KEYS.all, ...CONNECTOR_KEYS[plugin.kind] }
          : {}
      return [
        200,
        Object.entries<Setting>({ ...plugin.settings, ...common }).map(([key, declared], index) =>
          definitionOf(key, declared, index),
        ),
      ]
    },
    'PUT /connector-plugins/*/config/validate'({ json }, name) {
      const properties = { 'connector.class': name, ...withoutNulls(keysOf(json())) }
      if (
        catalog.get(name, 'source', 'sink') !== catalog.find(properties['connector.class'], 'source', 'sink')
      )
        throw new Refusal(
          400,
          `Included connector type ${properties['connector.class']} does not match request type ${name}`,
        )
      return [200, validationOf(worker.parts, properties)]
    },

    'GET /admin/loggers': () => [200, Object.fromEntries(loggers.levels)],
    'GET /admin/loggers/*'(_, name) {
      if (!loggers.levels.has(name)) throw new Refusal(404, `Logger ${name} not found.`)
      return [200, loggers.levels.get(name)]
    },
    async 'PUT /admin/loggers/*'({ json, query }, name) {
      const given = keysOf(json())['level']
      if (!given) throw new Refusal(400, 'The body must name a level, such as {"level": "DEBUG"}.')
      const level = given.toUpperCase()
      if (!LEVELS.includes(level)) throw new Refusal(404, `invalid log level '${given}'.`)
      if (loggers.levels.size >= MAX_LOGGERS && !loggers.levels.has(name))
        throw new Refusal(400, `The worker has ${MAX_LOGGERS} loggers already.`)
      if (query.get('scope')?.toLowerCase() === 'cluster')
        return configs.setLevel(name, level).then(() => [204])
      loggers.set(name, level)
      return [200, [name]]
    },
  }
}

function definitionOf(name: string, declared: Setting, index: number) {
  const isCommon = Object.values(CONNECTOR_KEYS).some((keys) => Object.hasOwn(keys, name))
  return {
    name,
    type: declared.type,
    required: declared.isRequired,
    default_value: declared.default ?? null,
    importance: declared.isRequired ? 'HIGH' : 'MEDIUM',
    documentation: declared.doc,
    group:
      Object.entries(GROUPS).find(([prefix]) => name.startsWith(prefix))?.[1] ??
      (isCommon ? 'Common' : 'Connector'),
    order_in_group: index + 1,
    width: 'NONE',
    display_name: name,
    dependents: [],
  }
}

/** Kafka's answer has no place for warnings, and Java's clients refuse an unknown field. So `warnings` is there only if it has any. */
function validationOf({ config }: WorkerParts, properties: Properties): object {
  const { declared, errors, warnings } = admit(config, properties)
  const messagesOf = (problems: readonly Problem[]): string[] => problems.map(({ message }) => message)
  const configs = [...new Set([...declared.keys(), ...errors.map(({ key }) => key)])].map((name, index) => {
    const one = declared.get(name) ?? UNDECLARED
    const text = properties[name] ?? one.default ?? null
    return {
      definition: definitionOf(name, one, index),
      value: {
        name,
        value: text && (one.type === 'PASSWORD' || hasLiteralSecret(name, text)) ? MASK : text,
        recommended_values: one.choices ?? [],
        errors: messagesOf(errors.filter(({ key }) => key === name)),
        visible: true,
      },
    }
  })
  return {
    name: properties['connector.class'],
    error_count: errors.length,
    groups: [...new Set(configs.map(({ definition }) => definition.group))],
    configs,
    ...(warnings.length > 0 && { warnings: messagesOf(warnings) }),
  }
}
