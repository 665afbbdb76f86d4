/** Finds out what a command line asks for: by one of several flags, or by a subcommand. */
import { UsageError } from './failures.ts'
import type { Given } from './options.ts'

/** Returns the one action that is given. Otherwise it throws a UsageError with `message`. */
export function actionOf<Name extends string, const Action extends Name>(
  given: Given<Name>,
  actions: readonly Action[],
  message: string,
): Action {
  const [action, ...others] = actions.filter((one) => given.has(one))
  if (action === undefined || others.length > 0) throw new UsageError(message)
  return action
}

/** Returns the subcommand. `ownOptions` has each subcommand with the options that not all subcommands take. */
export function commandOf<Name extends string, Command extends string>(
  given: Given<Name>,
  ownOptions: Readonly<Record<Command, readonly NoInfer<Name>[]>>,
): Command {
  const [word, extra] = given.words
  const commands = Object.keys(ownOptions) as Command[]
  const command = commands.find((one) => one === word)
  if (command === undefined)
    throw new UsageError(
      word === undefined ? 'The command is missing.' : `There is no command "${word}".`,
      `Name one of: ${commands.join(', ')}`,
    )
  if (extra !== undefined) throw new UsageError(`${command} does not take "${extra}".`)
  const foreign = commands
    .flatMap((other) => ownOptions[other])
    .find((name) => given.has(name) && !ownOptions[command].includes(name))
  if (foreign !== undefined) throw new UsageError(`${command} does not take --${foreign}.`)
  return command
}
