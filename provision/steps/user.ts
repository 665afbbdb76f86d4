/**
 * Sets up the user kafka, its home and its right to use sudo. Without `kafkaUser.sudo` in cluster.yaml, sudo asks for a
 * password, and the user has none. A host that already has sudo without a password keeps it.
 */
import * as users from '../commands/users.ts'
import type { Pending } from '../plan/difference.ts'
import { HostError } from '../ssh/host-errors.ts'
import { USER, USER_HOME } from '../commands/host-layout.ts'
import { lookAtFile, lookForNoFile } from './files.ts'
import type { Look, Node } from '../hosts/node.ts'

export async function lookAtUser({ host }: Pick<Node, 'host'>, sudo: boolean | undefined): Look {
  const [found, sudoers] = await Promise.all([
    host.run(users.lookAtUser(USER)),
    lookAtSudoers({ host }, sudo),
  ])
  const user = users.parseUser(found.stdout)
  if (user !== undefined && user.home !== USER_HOME) {
    throw new HostError(
      `${host.name}: the user ${USER} already exists, with the home ${user.home} instead of ${USER_HOME}. Is another Kafka ` +
        `installed on this host?`,
    )
  }
  const name = USER
  const pending: Pending[] = []
  if (user === undefined) {
    const carryOut = async (): Promise<void> => void (await host.run(users.createUser(USER, USER_HOME)))
    pending.push({
      kind: 'user',
      name,
      before: null,
      after: USER_HOME,
      done: `created the user ${USER}`,
      carryOut,
    })
  }
  const owner = user?.homeOwner
  if (user !== undefined && (owner === undefined || (sudo === false && owner !== 'root'))) {
    const carryOut = async (): Promise<void> => void (await host.run(users.makeHome(USER, USER_HOME)))
    pending.push({
      kind: 'folder',
      name: USER_HOME,
      before: owner === undefined ? null : `${owner}'s`,
      after: "root's",
      done: owner === undefined ? `made ${USER_HOME}` : `made root the owner of ${USER_HOME}`,
      carryOut,
    })
  }
  const isIn = user !== undefined && users.isInSudoGroup(user)
  const isToBe = sudo !== false
  if (isIn !== isToBe) {
    pending.push({
      kind: 'user',
      name,
      before: isIn ? 'in the group sudo' : 'not in the group sudo',
      after: isToBe ? 'in the group sudo' : 'not in the group sudo',
      done: isToBe ? `added ${USER} to the group sudo` : `removed ${USER} from the group sudo`,
      carryOut: async () =>
        void (await host.run(isToBe ? users.joinSudoGroup(USER) : users.leaveSudoGroup(USER))),
    })
  }
  return [...pending, ...sudoers]
}

function lookAtSudoers({ host }: Pick<Node, 'host'>, sudo: boolean | undefined): Look {
  if (sudo === undefined) return Promise.resolve([])
  const path = users.sudoersFile(USER)
  if (!sudo) return lookForNoFile(host, path)
  const wanted = { path, owner: 'root:root', mode: '0440', text: users.sudoersText(USER) }
  return lookAtFile(host, wanted, users.putSudoers(path))
}
