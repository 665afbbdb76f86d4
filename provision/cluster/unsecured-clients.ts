/** Reads from the hosts which clients still connect without TLS or without a login. Each broker keeps its own list. */
import {
  parseUnsecuredClients,
  UNSECURED_CLIENTS_FILE,
  type UnsecuredClient,
} from '../../broker/security/unsecured-clients.ts'
import { LOG_FOLDER, USER } from '../commands/host-layout.ts'
import { asUser, script } from '../commands/shell.ts'
import type { Node } from '../hosts/node.ts'
import { inLine } from '../../diagnosis/words.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { formatTable } from '../operator/table.ts'
import { COMPANIONS } from '../cluster-file/companions/list.ts'

/** A client counts for this long after it was last seen, so that nightly jobs are noticed. */
const COUNTED_MS = 24 * 3_600_000
const MAX_FILE_BYTES = 2 ** 20
const SHOWN_CLIENTS = 20

/**
 * Prints the host's time in seconds, then the first broker's list if there is one. The list of an extra broker follows a line with
 * its folder. Root does not read the lists, because they may be links.
 */
export const READ_LIST = asUser(
  USER,
  script(
    `date +%s; cd "$1"
for folder in '' broker.*/; do
  case "$folder" in broker.*[!0-9]*/) continue ;; esac
  if [ -e "$folder$2" ]; then printf '\\n%s\\n' "$folder"; timeout 10 head -c ${MAX_FILE_BYTES} "$folder$2"; fi
done`,
    LOG_FOLDER,
    UNSECURED_CLIENTS_FILE,
  ),
)

/**
 * Returns the clients of the last 24 hours, the latest first, with times by the clock of this machine. Throws ProvisionError
 * if a list cannot be read.
 */
export async function unsecuredClientsOn(nodes: readonly Node[]): Promise<UnsecuredClient[]> {
  const clients = (await Promise.all(nodes.map(readLists))).flat()
  // `secure` gives the companions their login after the brokers have restarted.
  return mergeClients(
    clients.filter(({ clientId }) => !COMPANIONS.some(({ user }) => clientId.startsWith(user))),
  )
}

async function readLists(node: Node): Promise<UnsecuredClient[]> {
  const { stdout } = await node.host.run(READ_LIST)
  const [seconds, ...lines] = stdout.trim().split('\n')
  const nowMs = Date.now()
  const aheadMs = Number(seconds) * 1_000 - nowMs
  const texts = lines.join('\n').split(/^(?=broker\.\d+\/$)/m)
  const lists = texts.flatMap((text) => {
    const folder = /^broker\.\d+\//.exec(text)?.[0] ?? ''
    return clientsIn(text.slice(folder.length).trim(), folder, node)
  })
  return lists
    .map((client) => ({ ...client, lastSeenMs: Math.min(client.lastSeenMs - aheadMs, nowMs) }))
    .filter(({ lastSeenMs }) => nowMs - lastSeenMs < COUNTED_MS)
}

function clientsIn(text: string, folder: string, { host, inventory }: Node): UnsecuredClient[] {
  try {
    return text === '' ? [] : parseUnsecuredClients(text)
  } catch {
    throw new ProvisionError(
      `${host.name}: ${LOG_FOLDER}/${folder}${UNSECURED_CLIENTS_FILE} is damaged, so its clients without TLS or authentication are not known. ` +
        `To start a new list: npm run provision -- restart --node ${inventory.id}`,
    )
  }
}

/** Keeps one entry for a client that several brokers have seen. The latest client comes first. */
export function mergeClients(clients: readonly UnsecuredClient[]): UnsecuredClient[] {
  const same = Map.groupBy(
    clients.toSorted((a, b) => b.lastSeenMs - a.lastSeenMs),
    ({ address, clientId, library, lacks }) => JSON.stringify([address, clientId, library, lacks]),
  )
  return Array.from(same.values(), ([latest]) => latest!)
}

/** The table fits into 80 columns, unless a client has an IPv6 address. */
export function formatUnsecuredClients(clients: readonly UnsecuredClient[], nowMs: number): string {
  const table = formatTable([
    ['address', 'client id', 'library', 'lacks', 'seen'],
    ...clients
      .slice(0, SHOWN_CLIENTS)
      .map(({ address, clientId, library, lacks, lastSeenMs }) => [
        inLine(address),
        inLine(clientId, 22) || '-',
        inLine(library, 18) || '-',
        lacks.join(', '),
        ago(nowMs - lastSeenMs),
      ]),
  ])
  const more = clients.length - SHOWN_CLIENTS
  return more > 0 ? `${table}\nand ${more} more. To see all: npm run provision -- status --json` : table
}

function ago(ms: number): string {
  const minutes = Math.floor(ms / 60_000)
  if (minutes < 1) return 'now'
  return minutes < 60 ? `${minutes}m ago` : `${Math.floor(minutes / 60)}h ago`
}
