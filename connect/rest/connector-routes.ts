/** The calls below /connectors. Tools compare the messages of errors, so they are Kafka's. */
import { connectorMetrics } from '../../common/runtime/connector-metrics.ts'
import { admit } from '../config/admission.ts'
import { connectorOf, keysOf, named, objectOf } from '../config/connector-file.ts'
import { masked } from '../config/masking.ts'
import type { Flat } from '../plugin/data.ts'
import { type StoredConnector, type Target, withoutNulls } from '../store/configs.ts'
import { type State, statusKey } from '../store/statuses.ts'
import { existing } from '../worker/changes.ts'
import type { ConnectorOffsets, OffsetChange } from '../worker/connector-offsets.ts'
import { Refusal, VERSION, type WorkerParts } from '../worker/worker-parts.ts'
import type { Worker } from '../worker/worker.ts'
import type { Answer, Routes } from './routes.ts'

export function connectorRoutes({ parts, changes, tasks }: Worker): Routes {
  const { config, configs, statuses } = parts
  const info = (name: string) => infoOf(parts, existing(parts, name))
  const created = (name: string): Answer => [
    201,
    { ...info(name), tasks: [] },
    { Location: `/connectors/${encodeURIComponent(name)}` },
  ]
  const setTarget =
    (target: Target, status: number): Routes[string] =>
    (_, name) =>
      changes.setTarget(name, target).then(() => [status])
  const offsetsOf = async (connector: StoredConnector): Promise<ConnectorOffsets> =>
    new (await import('../worker/connector-offsets.ts')).ConnectorOffsets(parts, connector)
  const changeOffsets = async (name: string, wanted: OffsetChange[] | 'reset'): Promise<Answer> => {
    await changes.with(name, async (connector) => (await offsetsOf(connector)).change(wanted, tasks))
    return [
      200,
      {
        message: `The offsets for this connector have been ${wanted === 'reset' ? 'reset' : 'altered'} successfully`,
      },
    ]
  }
  const checkOn = (key: 'topic.tracking.enable' | 'topic.tracking.allow.reset'): void => {
    if (!config.settings[key]) throw new Refusal(403, `The worker has ${key}=false.`)
  }

  return {
    'GET /connectors'({ query }) {
      const wanted = query.getAll('expand')
      const expanded = (connector: StoredConnector): object => ({
        ...(wanted.includes('status') && { status: statusOf(parts, connector) }),
        ...(wanted.includes('info') && { info: infoOf(parts, connector) }),
      })
      const all = configs.all()
      return [
        200,
        wanted.length === 0
          ? all.map(({ name }) => name)
          : Object.fromEntries(all.map((one) => [one.name, expanded(one)])),
      ]
    },
    async 'POST /connectors'({ keys }) {
      const wanted = connectorOf(keys())
      await changes.create(wanted)
      return created(wanted.name)
    },
    'GET /connectors/*': (_, name) => [200, info(name)],
    'DELETE /connectors/*': (_, name) => changes.remove(name).then(() => [204]),

    'GET /connectors/*/config': (_, name) => [200, info(name).config],
    async 'PUT /connectors/*/config'({ keys }, name) {
      const wanted = named(name, withoutNulls(keysOf(keys())))
      return (await changes.put(wanted)) ? created(wanted.name) : [200, info(wanted.name)]
    },
    'PATCH /connectors/*/config': ({ keys }, name) =>
      changes.patch(name, keysOf(keys())).then(() => [200, info(name)]),

    'GET /connectors/*/status': (_, name) => [
      200,
      statusOf(parts, existing(parts, name, `No status found for connector ${name}`)),
    ],
    'PUT /connectors/*/pause': setTarget('PAUSED', 202),
    'PUT /connectors/*/resume': setTarget('STARTED', 202),
    'PUT /connectors/*/stop': setTarget('STOPPED', 204),
    async 'POST /connectors/*/restart'({ query }, name) {
      const isSet = (key: string): boolean => /^(true)?$/i.test(query.get(key) ?? 'false')
      const [includeTasks, onlyFailed] = [isSet('includeTasks'), isSet('onlyFailed')]
      const status = statusOf(parts, existing(parts, name, `Unknown connector: ${name}`))
      await configs.restart(name, { includeTasks, onlyFailed })
      for (const one of [status.connector, ...(includeTasks ? status.tasks : [])])
        if (!onlyFailed || one.state === 'FAILED') one.state = 'RESTARTING'
      return includeTasks || onlyFailed ? [202, status] : [204]
    },

    'GET /connectors/*/tasks'(_, name) {
      const { config: properties, tasks: ids } = info(name)
      const { taskClass } = admit(config, existing(parts, name).properties).tasks
      return [200, ids.map((id) => ({ id, config: { ...properties, 'task.class': taskClass } }))]
    },
    'GET /connectors/*/tasks/*/status'(_, name, task) {
      const missing = `No status found for task ${name}-${task}`
      const status = statusOf(parts, existing(parts, name, missing)).tasks[Number(task)]
      if (status === undefined) throw new Refusal(404, missing)
      return [200, status]
    },
    async 'POST /connectors/*/tasks/*/restart'(_, name, task) {
      const { taskCount } = existing(parts, name, `Unknown connector: ${name}`)
      if (!/^\d+$/.test(task) || Number(task) >= taskCount)
        throw new Refusal(404, `Unknown task: ${name}-${task}`)
      await configs.restart(name, { includeTasks: true, onlyFailed: false, task: Number(task) })
      return [204]
    },

    'GET /connectors/*/topics'(_, name) {
      checkOn('topic.tracking.enable')
      return [200, { [name]: { topics: statuses.topicsOf(name) } }]
    },
    'PUT /connectors/*/topics/reset'(_, name) {
      checkOn('topic.tracking.allow.reset')
      return statuses.forgetTopics(name).then(() => [202])
    },

    'GET /connectors/*/offsets': async (_, name) => [
      200,
      { offsets: await (await offsetsOf(existing(parts, name))).list() },
    ],
    'PATCH /connectors/*/offsets': ({ json }, name) => changeOffsets(name, offsetChangesOf(json())),
    'DELETE /connectors/*/offsets': (_, name) => changeOffsets(name, 'reset'),

    async 'POST /connectors/*/snapshot'({ query }, name) {
      const request = { tables: tablesIn(query, 'snapshot'), areEmptied: query.get('emptied') === 'true' }
      await (await offsetsOf(existing(parts, name))).requestSnapshot(request)
      return [202, { message: `While the connector runs, it reads ${request.tables.join(', ')} again.` }]
    },
    async 'POST /connectors/*/confirm'({ query }, name) {
      const request = { tables: tablesIn(query, 'confirm'), areEmptied: false, areConfirmed: true } as const
      await (await offsetsOf(existing(parts, name))).requestSnapshot(request)
      return [
        202,
        { message: `The connector continues with ${request.tables.join(', ')}, and deletes nothing.` },
      ]
    },
    'DELETE /connectors/*/warnings': (_, name) =>
      statuses.forgetLosses(existing(parts, name).name).then(() => [204]),
    'GET /metrics'() {
      const all = configs.all().flatMap(({ name, taskCount }) =>
        [undefined, ...Array(taskCount).keys()].map((id) => ({
          state: 'UNASSIGNED',
          ...statuses.get(statusKey(name, id)),
          name,
          id,
        })),
      )
      return [200, connectorMetrics(all), { 'Content-Type': 'text/plain; version=0.0.4' }]
    },
  }
}

function tablesIn(query: URLSearchParams, action: string): string[] {
  if (!query.has('table')) throw new Refusal(400, `Name a table, as in /${action}?table=public.orders.`)
  return query.getAll('table')
}

function typeOf({ config }: WorkerParts, { properties }: StoredConnector): string {
  return config.catalog.find(properties['connector.class'], 'source', 'sink')?.kind ?? 'unknown'
}

function infoOf(parts: WorkerParts, connector: StoredConnector) {
  const { name, properties, taskCount } = connector
  const tasks = Array.from({ length: taskCount }, (_, task) => ({ connector: name, task }))
  return { name, config: masked(parts.config.catalog, properties), tasks, type: typeOf(parts, connector) }
}

function statusOf(parts: WorkerParts, connector: StoredConnector) {
  const { name, taskCount } = connector
  const stateOf = (task?: number): { state: State; worker_id: string; version: string; trace?: string } => {
    const {
      state = 'UNASSIGNED',
      worker_id = parts.id,
      version,
      trace,
      warnings = [],
    } = parts.statuses.get(statusKey(name, task)) ?? {}
    return {
      state,
      worker_id,
      version: version ?? VERSION,
      ...(trace && { trace }),
      ...(warnings.length > 0 && { warnings }),
    }
  }
  const tasks = Array.from({ length: taskCount }, (_, id) => ({ id, ...stateOf(id) }))
  return { name, connector: stateOf(), tasks, type: typeOf(parts, connector) }
}

function offsetChangesOf(body: unknown): OffsetChange[] {
  const { offsets } = objectOf(body, 'The body')
  if (!Array.isArray(offsets) || offsets.length === 0)
    throw new Refusal(400, 'Partitions / offsets need to be provided for an alter offsets request')
  return offsets.map((one) => {
    const { partition, offset } = objectOf(one, 'Each entry of offsets')
    return {
      partition: objectOf(partition, 'A partition') as Flat,
      offset: offset === null ? null : (objectOf(offset, 'An offset that is not null') as Flat),
    }
  })
}
