/** The part of `kafka-configs --alter` for SCRAM. It is apart, because only it needs node:crypto. */
import {
  alterPasswords,
  describeUsers,
  MECHANISMS,
  type PasswordChange,
  salted,
  type SaltedPassword,
} from '../../../client/admin/users.ts'
import { MAX_ITERATIONS, MIN_ITERATIONS } from '../../../common/security/scram.ts'
import { ToolError } from '../../failures.ts'
import type { Call } from './call.ts'
import type { Changes } from './changes.ts'

/** Checks the changes, and returns the function that makes them. */
export async function preparePasswords(
  { cluster, entities, isOld }: Call,
  { added, deleted }: Changes,
): Promise<() => Promise<void>> {
  const user = entities[0].name!
  const removed = MECHANISMS.filter((mechanism) => deleted.includes(mechanism))
  const changes: PasswordChange[] = []
  for (const mechanism of MECHANISMS) {
    const text = added.get(mechanism)
    if (text === undefined) continue
    if (removed.includes(mechanism)) throw new ToolError(`${mechanism} cannot be added and deleted at once.`)
    changes.push({ set: await passwordOf(mechanism, text) })
  }
  // A single change is refused by the broker. Of several, it would make the ones before the wrong one.
  if (removed.length > 0 && (isOld || changes.length + removed.length > 1)) {
    const [present] = await describeUsers(cluster, [user])
    const absent = removed.filter((one) => !present?.credentials.some(({ mechanism }) => mechanism === one))
    if (absent.length > 0) throw new ToolError(`Invalid config(s): ${absent.join()}`)
  }
  return () => alterPasswords(cluster, user, [...changes, ...removed.map((remove) => ({ remove }))])
}

function passwordOf(mechanism: SaltedPassword['mechanism'], text: string): Promise<SaltedPassword> {
  const [, count = '-1', password] = /^(?:iterations=(-?\d+),)?password=(.+)$/.exec(text) ?? []
  if (password === undefined)
    throw new ToolError(
      `Invalid credential property ${mechanism}. Write ${mechanism}=[password=…] or ${mechanism}=[iterations=8192,password=…].`,
    )
  const iterations = count === '-1' ? MIN_ITERATIONS : Number(count)
  if (iterations < MIN_ITERATIONS)
    throw new ToolError(
      `Iterations ${iterations} is less than the minimum ${MIN_ITERATIONS} required for ${mechanism}`,
    )
  if (iterations > MAX_ITERATIONS)
    throw new ToolError(
      `Iterations ${iterations} is more than the maximum ${MAX_ITERATIONS} allowed for ${mechanism}`,
    )
  return salted(mechanism, password, iterations)
}
