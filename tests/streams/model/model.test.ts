/** The same input gives the same final results, whatever happens to the members. STREAMS_SEEDS=N runs N seeds in each mode. */
import process from 'node:process'

import { createAcls } from '../../../client/api.ts'
import { isSoak, SEED } from '../../support/soak.ts'
import { Scene } from '../runtime/scene.ts'
import { MODES, Trial } from './trial.ts'

const SEEDS = Number(process.env['STREAMS_SEEDS'] ?? (isSoak ? 200 : 4))
/** A trial mostly waits. */
const AT_ONCE = 8

const scene = new Scene({
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
})

test(
  'random topologies give the results of a plain computation',
  async () => {
    await createAcls(scene.cluster, [
      {
        resourceType: 'TransactionalId',
        resourceName: 'no-transactions',
        patternType: 'prefixed',
        principal: 'User:*',
        host: '*',
        operation: 'all',
        permission: 'deny',
      },
    ])
    const waiting = MODES.flatMap((mode) => Array.from({ length: SEEDS }, () => mode)).entries()
    const failed: string[] = []
    async function work(): Promise<void> {
      for (const [index, mode] of waiting) {
        const faults = await new Trial(scene, SEED + index, mode).run()
        if (faults.length === 0) continue
        failed.push(faults[0]!)
        process.stderr.write(`${faults.join('\n  ')}\n`)
      }
    }
    await Promise.all(Array.from({ length: AT_ONCE }, work))
    expect(failed).toEqual([])
  },
  240_000 + SEEDS * 20_000,
)
