/** Finds and removes the log folders of extra brokers (`broker.<id>`). The broker's user owns them, so root does not go there. */
import { brokerOfFolder } from '../../broker/config/node-brokers.ts'
import { LOG_FOLDER, USER } from './host-layout.ts'
import { asUser, script, type Command } from './shell.ts'

/** Prints each such folder, and the folders in it: "broker.1002", "broker.1002/orders-0". */
export function lookAtBrokerFolders(logFolder = LOG_FOLDER): Command {
  return asUser(
    USER,
    script(`cd "$1"; find . -mindepth 1 -maxdepth 2 -type d -path './broker.*' -printf '%P\\n'`, logFolder),
  )
}

/** Returns the names of the folders in each extra broker's folder, by the broker's id. */
export function parseBrokerFolders(stdout: string): Map<number, string[]> {
  const found = new Map<number, string[]>()
  for (const line of stdout.split('\n')) {
    const [folder = '', ...inside] = line.split('/')
    const broker = brokerOfFolder(folder)
    if (broker !== undefined) found.set(broker, [...(found.get(broker) ?? []), ...inside])
  }
  return found
}

export function removeBrokerFolder(path: string): Command {
  return asUser(USER, script('cd /; rm -rf --one-file-system -- "$1"', path))
}
