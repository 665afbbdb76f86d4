/** Tries from each node whether its broker gets the keys of the identity providers. A provider may be down, so a failure is only a remark. */
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { isList } from '../cluster-file/oauth.ts'
import { HOME, USER } from '../commands/host-layout.ts'
import { releaseProgram } from '../commands/on-host.ts'
import type { Node } from '../hosts/node.ts'
import type { KeysQuestion } from '../on-host/oauth-keys.ts'
import { inLine } from '../../diagnosis/words.ts'

const UNTRUSTED = /certificate/i

export async function unreachableIssuers(
  nodes: readonly Node[],
  { oauth = [], proxy }: Pick<ClusterFile, 'oauth' | 'proxy'>,
): Promise<string[]> {
  const entries = isList(oauth) ? oauth : [oauth]
  if (entries.length === 0) return []
  const question: KeysQuestion = entries.map(({ issuer, jwksUrl }) => ({
    url: jwksUrl ?? issuer,
    discovers: !jwksUrl,
    proxy,
  }))
  const found = await Promise.all(
    nodes.map(async ({ host, inventory }) => {
      const { exitCode, stdout } = await host.attempt(releaseProgram(HOME, USER, 'oauth-keys'), {
        stdin: JSON.stringify(question),
      })
      const reasons = exitCode === 0 ? (JSON.parse(stdout) as (string | null)[]) : []
      return reasons.flatMap((reason, index) => (reason ? { id: inventory.id, reason, index } : []))
    }),
  )
  return [...Map.groupBy(found.flat(), ({ index, reason }) => `${index} ${reason}`).values()].map((same) => {
    const { index, reason } = same[0]!
    const advice = UNTRUSTED.test(reason)
      ? "Put your CA's certificate into /usr/local/share/ca-certificates/ there, and run sudo update-ca-certificates. Then: npm run provision -- restart, and the same with --unit console"
      : 'Check oauth and proxy in cluster.yaml'
    return inLine(
      `node ${same.map(({ id }) => id).join(', ')} cannot fetch the keys of ${entries[index]!.issuer}, so logins with its tokens may fail: ${reason}. ${advice}`,
    )
  })
}
