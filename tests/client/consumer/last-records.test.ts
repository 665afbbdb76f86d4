import path from 'node:path'

import { execa } from 'execa'

import { Scene } from '../../streams/runtime/scene.ts'

const scene = new Scene()

/** Each start is OFFSETS/EXIT CODE. */
test.each([
  ['poll break unsubscribe poll', '0,1/0 2,3/0 3,4/0 5,6/0', 'not committed yet'],
  ['break break break', '0,1/0 1/0 1/1', 'makes no progress'],
  ['throw exitCode strict poll', '0,1/1 0,1/3 0,1/0 0,1/0', 'not committed yet'],
  ['exit exit exit idle exit', '0,1/0 0,1/0 0,1/1 /0 0,1/1', 'makes no progress'],
  ['throw throw poll poll', '0,1/1 0,1/1 0,1/0 2,3/0', 'not committed yet'],
  ['abort abort abort', '0,1/0 0,1/0 0,1/1', 'add "await consumer.commit()" after that work'],
  ['abort abort abort+commit abort', '0,1/0 0,1/0 0,1/0 2,3/0', 'is deprecated'],
  ['abort abort signal cancel', '0,1/0 0,1/0 0,1/0 0/0', 'is aborted'],
  ['thrice', '0,1,0,1,0,1/1', 'makes no progress'],
])(
  'jobs that end with records in hand: %s',
  async (ways, expected, lastWords) => {
    const topic = await scene.topic('in')
    await scene.write(
      topic,
      Array.from({ length: 10 }, () => ({ value: 'x' })),
    )
    const starts = []
    for (const way of ways.split(' '))
      starts.push(
        await execa(
          process.execPath,
          [path.join(import.meta.dirname, 'short-job.ts'), scene.cluster.settings.bootstrap[0]!, topic, way],
          { reject: false },
        ),
      )
    expect(
      starts.map(({ stdout, exitCode }) => `${stdout.replaceAll('\n', ',')}/${exitCode}`).join(' '),
    ).toBe(expected)
    expect(starts.at(-1)!.stderr).toContain(lastWords)
  },
  120_000,
)
