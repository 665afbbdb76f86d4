/** Reads what `add-controller` needs from the settings and the metadata directory of a controller of Apache Kafka. */
import path from 'node:path'

import { parseAddress } from '../../../client/address.ts'
import type { Voter } from '../../../client/admin/quorum.ts'
import { ClientProperties } from '../../../client/properties.ts'
import { ToolError } from '../../failures.ts'
import { readProperties } from '../../files.ts'

export async function voterOf(file: string): Promise<Voter> {
  const settings = new ClientProperties(await readProperties(file))
  const id = settings.integer('node.id') ?? refuse('node.id not found in configuration file')
  if (!settings.list('process.roles')?.includes('controller'))
    refuse("process.roles did not contain 'controller' in configuration file")
  const directory =
    settings.text('metadata.log.dir') ??
    settings.list('log.dirs')?.[0] ??
    refuse('Neither metadata.log.dir nor log.dirs were found')
  const directoryId = (await readProperties(path.join(directory, 'meta.properties'))).get('directory.id')
  if (directoryId === undefined) throw new ToolError(`No directory id found in ${directory}`)
  const names =
    settings.list('controller.listener.names') ?? refuse('controller.listener.names was not found')
  const known = ['advertised.listeners', 'listeners'].flatMap((key) => settings.list(key) ?? [])
  const listeners = names.map((typed) => {
    const name = typed.toUpperCase()
    const listener = known.find((one) => one.toUpperCase().startsWith(`${name}://`))
    if (listener === undefined)
      throw new ToolError(`Cannot find information about controller listener name: ${name}`)
    return { name, ...parseAddress(listener.replace('://:', '://localhost:')) }
  })
  return { id, directoryId, listeners }
}

function refuse(problem: string): never {
  throw new ToolError(`${problem}. Is this a valid controller configuration file?`)
}
