/**
 * Tells the consoles which users and topics cluster.yaml has, because `apply` would undo a change from the page. The file is no part of
 * their settings, so a new user or topic restarts no console.
 */
import { managedTopicsOf } from '../../console/settings.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { putFile } from '../commands/files.ts'
import { MANAGED_FILE } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { desiredIn } from '../cluster-file/companions/list.ts'

export async function putManaged({ host }: Node, file: ClusterFile): Promise<void> {
  const { users = {}, topics } = file
  const managed = {
    managedUsers: [...desiredIn(file).map(({ companion }) => companion.user), ...Object.keys(users)],
    managedTopics: managedTopicsOf(topics),
  }
  await host.run(putFile(MANAGED_FILE, { owner: 'root:root', mode: '0644' }), {
    stdin: `${JSON.stringify(managed)}\n`,
  })
}
