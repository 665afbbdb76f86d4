/** Runs the commands that the mirror prints. */
import { Command } from 'commander'

import type { Report } from '../../mirror/commands/reports.ts'
import { mirror } from '../../provision/verbs/mirror.ts'
import { runOurs, wordsOf } from '../cli/harness/in-process.ts'
import type { Side, TwoClusters } from './two-clusters.ts'

/** The first match, without the full stop of its sentence. */
const commandIn = (text: string, start: string): string =>
  new RegExp(`${start}.*?(?=\\.? [A-Z][a-z ]|\\.?$)`).exec(text)![0]

/** Runs the mirror's command that begins with these words, or with these options of `action`. The real verb parses it. */
export async function followMirror(
  two: TwoClusters,
  text: string,
  start: string,
  action = '',
): Promise<Report> {
  const program = new Command().exitOverride()
  let report: Report | undefined
  mirror.register(program, async (command) => {
    report = await two.run(command.args[0] as 'resume', command.opts())
  })
  await program.parseAsync(wordsOf(`mirror ${action} ${commandIn(text, start)}`), { from: 'user' })
  return report!
}

/** Runs the Kafka tool that the text names. `more` has what the text leaves to the operator. */
export async function followTool({ brokers }: Side, text: string, tool: string, more = ''): Promise<void> {
  const line = commandIn(text, tool)
    .replace(' --bootstrap-server THIS_CLUSTER', '')
    .replace(/, which.*/, '')
  expect(await runOurs(`${line} --bootstrap-server ${brokers.address(1)} ${more}`)).toMatchObject({ code: 0 })
}
