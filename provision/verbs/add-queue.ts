/** `add-queue` declares a work queue, and sets it up. */
import { Argument, InvalidArgumentError, Option } from 'commander'

import type { QueueSettings } from '../cluster-file/queues.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import { UsageError } from '../operator/provision-error.ts'
import { listOption, userVerb } from './users.ts'

export const addQueue = userVerb<QueueSettings>({
  name: 'add-queue',
  summary: 'add a work queue: a topic with a share group and dead letters',
  description:
    'Adds a queue to cluster.yaml and to the cluster. The queue jobs is the topic jobs, and the share group jobs that reads it from the beginning. ' +
    'A job that fails is delivered again after 5 s, then after 10 s, and so on. After five deliveries it goes to the topic dlq.jobs.\n\n' +
    'For other settings, edit the entry and run apply. For example:\n' +
    'add-queue jobs --workers mailer --producers shop',
  arguments: [new Argument('<queue>', 'the name of its topic and of its share group')],
  options: [
    listOption('--workers <users>', 'users that may take its jobs'),
    listOption('--producers <users>', 'users that may add jobs'),
    new Option(
      '--partitions <count>',
      'the partitions of its topic (default: 1, so that every worker can take every job)',
    ).argParser(parseCount),
  ],
  locks: true,
  async perform(withCluster, { partitions, workers, producers }, [name]) {
    const queue = {
      ...(partitions && { partitions }),
      ...(workers && { workers }),
      ...(producers && { producers }),
    }
    const { queueProblem } = await import('../cluster-file/cluster-file.ts')
    const problem = queueProblem(name!, { ...(partitions && { partitions }) })
    if (problem !== undefined) throw new UsageError(problem)
    const { addQueue } = await import('../users/add-queue.ts')
    const added = await withCluster((cluster) => addQueue(cluster, name!, queue))
    const text = [
      `The queue ${name} is ready. Producers write to the topic ${name}. Workers read it as share consumers, with group.id=${name}.`,
      ...(added.deadLetters === null ? [] : [`Jobs that keep failing go to the topic ${added.deadLetters}.`]),
      'To see its backlog: npm run provision -- status',
    ].join('\n')
    return { exitCode: EXIT_CODES.done, text, json: { ok: true, ...added } }
  },
})

function parseCount(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('It must be a whole number above 0.')
  return Number(text)
}
