import path from 'node:path'

import { execa } from 'execa'

import { Scene } from '../../streams/runtime/scene.ts'

const scene = new Scene()

/** Each start is OFFSETS/EXIT CODE. */
test.each([
  ['poll unsubscribe', '0,1/0 0,1/0', 'will read them again'],
  ['poll poll idle poll', '0,1/0 0,1/0 /0 0,1/1', 'add "await consumer.commit()" after that work'],
  ['poll poll poll+commit poll', '0,1/0 0,1/0 0,1/0 2,3/0', 'will read them again'],
  ['break break break', '0,1/0 1/0 1/1', 'makes no progress'],
  ['throw throw throw throw', '0,1/1 0,1/1 0,1/1 0,1/1', 'The work has failed.'],
  ['strict strict strict poll', '0,1/0 0,1/0 0,1/0 0,1/0', 'will read them again'],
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
