/** Calls the REST API of a worker: ours or Kafka's. */
import type { Properties } from '../../../connect/plugin/settings.ts'
import { waitUntil } from '../../support/wait-until.ts'

export interface TaskStatus {
  readonly id: number
  readonly state: string
  readonly worker_id: string
  readonly trace?: string
}

export interface Answer<Body = unknown> {
  readonly status: number
  readonly body: Body
}

export class RestClient {
  readonly url: string

  constructor(url: string) {
    this.url = url
  }

  /** A string is sent as it is. */
  async call<Body = unknown>(method: string, path: string, body?: unknown): Promise<Answer<Body>> {
    const response = await fetch(new URL(path, this.url), {
      method,
      headers: { 'content-type': 'application/json' },
      ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    })
    const text = await response.text()
    return { status: response.status, body: (text === '' ? null : JSON.parse(text)) as Body }
  }

  /** Creates or changes a connector. Throws if the worker refuses. */
  async put(name: string, config: Properties): Promise<void> {
    const { status, body } = await this.call('PUT', `/connectors/${encodeURIComponent(name)}/config`, config)
    if (status >= 300) throw new Error(`${status} ${JSON.stringify(body)}`)
  }

  async tasks(name: string): Promise<TaskStatus[]> {
    const { body } = await this.call<{ tasks?: TaskStatus[] }>(
      'GET',
      `/connectors/${encodeURIComponent(name)}/status`,
    )
    return body.tasks ?? []
  }

  /** Waits until the tasks have these states. */
  async until(name: string, ...states: string[]): Promise<TaskStatus[]> {
    let tasks: TaskStatus[] = []
    const isReached = async (): Promise<boolean> =>
      (tasks = await this.tasks(name)).map(({ state }) => state).join() === states.join()
    await waitUntil(isReached, `the tasks of ${name} are ${states.join()}`, 60_000).catch((cause: Error) => {
      throw new Error(`${cause.message}\n${JSON.stringify(tasks)}`, { cause })
    })
    return tasks
  }
}
