/** Runs the tutorial's command and its SQL, and expects the reports that its page shows. */
import path from 'node:path'

import { execa } from 'execa'

import { BROKER_SETTINGS } from '../connect/support/worker-scene.ts'
import { postgres } from '../setup/postgres.ts'
import { freePorts } from '../support/free-ports.ts'
import { startPostgres } from '../support/postgres.ts'
import { describeWith } from '../support/requires.ts'
import { startBroker } from '../support/start-broker.ts'
import { waitUntil } from '../support/wait-until.ts'
import { tutorialFile } from './report-process.ts'

const blocksOf = (language: string): string[] =>
  Array.from(
    tutorialFile('README.md').matchAll(new RegExp(`\`\`\`${language}\n([^\`]+)`, 'g')),
    ([, text]) => text!,
  )

await describeWith(postgres, 'the tutorial', (programs) => {
  test('prints the reports of its page, and no warning', async () => {
    await using stack = new AsyncDisposableStack()
    const server = stack.adopt(await startPostgres(programs), (own) => own.stop())
    const broker = stack.adopt(
      await startBroker({ overrides: BROKER_SETTINGS }),
      async (own) => void (await own.stop()),
    )
    const child = execa(
      process.execPath,
      [path.resolve(import.meta.dirname, '../../examples/report/run.mjs')],
      {
        env: {
          BOOTSTRAP_SERVERS: broker.address,
          CONNECT_PORT: String(await freePorts(1)),
          HOME: broker.folder,
          XDG_STATE_HOME: undefined,
          PGHOST: server.host,
          PGPORT: String(server.port),
          PGPASSWORD: server.password,
        },
        all: true,
        reject: false,
        forceKillAfterDelay: 60_000,
      },
    )
    stack.defer(async () => void (child.kill() && (await child)))
    let output = ''
    child.all.on('data', (text: Buffer) => (output += text.toString()))
    const prints = (report: string): Promise<void> =>
      waitUntil(() => output.includes(report), report, 200_000).catch((cause: unknown) => {
        throw new Error(output, { cause })
      })

    const [before, after] = blocksOf('text')
    await prints(before!)
    await (await server.connect('tutorial_shop')).query(blocksOf('sql')[0]!)
    await prints(after!)
    expect(output).not.toMatch(/WARN|ERROR|^report:/m)
    child.kill('SIGINT')
    expect((await child).exitCode).toBe(0)
  }, 500_000)
})
