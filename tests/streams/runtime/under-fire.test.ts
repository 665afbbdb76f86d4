/** Three processes count words on three brokers, and kill -9 hits both kinds. */
import { Cluster } from '../../../client/api.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { slowTest } from '../../support/slow-test.ts'
import { SEED } from '../../support/soak.ts'
import { startCluster } from '../../support/start-cluster.ts'
import { Counters, goesOn, STEP_MS } from './counters.ts'
import { QUICK_GROUPS } from './scene.ts'
import { Tally } from './word-count.ts'

const FAULTS = ['process', 'process and broker', 'process for a while', 'all processes'] as const
const random = randomFrom(SEED)
const draw = (count: number): number => Math.floor(random() * count)

async function countUnder(
  faults: readonly (typeof FAULTS)[number][],
  { cacheBytes = 0, standbys = 0 } = {},
): Promise<Tally> {
  const brokers = await startCluster({ overrides: { ...QUICK_GROUPS, 'default.replication.factor': '3' } })
  const cluster = new Cluster({ bootstrap: brokers.bootstrap })
  const tally = await Tally.start(cluster, 'fire', 3)
  const counters = new Counters({
    'application.id': 'fire',
    'bootstrap.servers': brokers.bootstrap,
    'state.dir': `${brokers.folder}/state`,
    'statestore.cache.max.bytes': cacheBytes,
    'num.standby.replicas': standbys,
  })
  try {
    await tally.whileWriting(async () => {
      for (let count = 0; count < 3; count++) counters.start()
      for (const fault of faults) {
        await goesOn(tally, 100 + draw(2000))
        const broker = fault === 'process and broker' ? 1 + draw(3) : undefined
        const killed = Array.from({ length: fault === 'all processes' ? 3 : 1 }, () => counters.kill())
        if (broker !== undefined) await brokers.kill(broker)
        await Promise.all(killed)
        if (fault === 'process for a while') await goesOn(tally)
        killed.forEach(() => counters.start())
        if (broker !== undefined) await brokers.start(broker)
      }
    }, 2000)
    await tally.counted(STEP_MS)
    await counters.endAll('SIGTERM')
    expect(counters.stderr).not.toMatch(/from the beginning|damaged/)
    return tally
  } finally {
    await tally.close()
    cluster.close()
    await Promise.all([counters.endAll('SIGKILL'), brokers.stop()])
  }
}

const drawn = (count: number) => Array.from({ length: count }, () => FAULTS[draw(FAULTS.length)]!)

test('no count is lost or doubled, and no crash costs a local file', async () => {
  expect((await countUnder(FAULTS)).gapsAndRepeats).toEqual([])
}, 600_000)

slowTest(
  'the same holds for many faults, with standbys',
  async () => {
    expect((await countUnder(drawn(20), { standbys: 1 })).gapsAndRepeats).toEqual([])
  },
  1_800_000,
)

slowTest(
  'the sums are right when uncommitted rows spill into the files',
  async () => {
    const tally = await countUnder(drawn(20), { cacheBytes: 70_000 })
    expect(tally.latest).toEqual(tally.written)
  },
  1_800_000,
)
