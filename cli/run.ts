/** Runs one tool: reads its command line, answers `--help` and `--version`, and turns failures into messages and exit codes. */
import { exceptionOf, UsageError } from './failures.ts'
import { type OptionTable, parseOptions } from './options.ts'
import { type Streams, Terminal, type Tool } from './tool.ts'

/** The release of Apache Kafka whose tools these are like. Scripts read it from `--version` to choose their flags. */
export const KAFKA_VERSION = '4.3.1'

const OF_EVERY_TOOL: OptionTable = {
  help: { help: 'Print this text.', aliases: ['h'] },
  version: { help: 'Print the release of Apache Kafka that this tool is compatible with.' },
}

/** `name` is the tool's file in kafka/. A call loads only that tool. */
export async function loadTool(name: string): Promise<Tool> {
  const { tool } = (await import(`./kafka/${name}.ts`)) as { tool: Tool }
  return { ...tool, options: { ...tool.options, ...OF_EVERY_TOOL, ...tool.options } }
}

/** Resolves with the exit code. */
export async function runTool(name: string, args: readonly string[], streams: Streams): Promise<number> {
  const tool = await loadTool(name)
  const terminal = new Terminal(streams, args)
  const help = async (): Promise<string> => (await import('./help.ts')).helpOf(name, tool)
  try {
    const given = parseOptions(tool, args)
    if (given.has('help')) terminal.out(await help())
    else if (given.has('version') && tool.options['version'] === OF_EVERY_TOOL['version'])
      terminal.out(KAFKA_VERSION)
    else {
      for (const [former, present] of given.formerNames)
        terminal.err(`--${former} is called --${present} now.`)
      return (await tool.run(given, terminal)) ?? 0
    }
    return 0
  } catch (error) {
    if (streams.env['BROKERKIT_STACK'] !== undefined) terminal.err((error as Error).stack)
    if (error instanceof UsageError) {
      terminal.err(args.length === 0 ? await help() : usageText(name, error))
      return 1
    }
    if (tool.report !== undefined) return tool.report(error, terminal) ?? 1
    terminal.err(exceptionOf(error))
    return 1
  } finally {
    await terminal.end()
  }
}

function usageText(name: string, { message, advice }: UsageError): string {
  return [message, advice, `To see all options, type: ${name} --help`].filter(Boolean).join('\n')
}
