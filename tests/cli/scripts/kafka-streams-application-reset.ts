/** kafka-streams-application-reset */
import { createTopics } from '../../../client/admin/topic-changes.ts'
import { commit, fill, joinClassic, STILL } from '../harness/scenes.ts'
import type { Scene, Script } from '../harness/script.ts'

const tool = 'kafka-streams-application-reset --bootstrap-server $BOOTSTRAP'
const shop = `${tool} --application-id shop`
const orders = `${shop} --input-topics orders`
const CHECKS_FIRST = 'ours checks --internal-topics before it resets offsets'
const NAMES_THE_CAUSE = 'ours names the cause in the first line'
const OTHER_APPLICATION = "Kafka's tool deletes the topics of shop-v2 too"

async function create({ cluster }: Scene, ...names: string[]): Promise<void> {
  await createTopics(
    cluster,
    names.map((name) => ({ name, partitions: name === 'orders' ? 3 : 1 })),
  )
}

async function setUp(scene: Scene): Promise<void> {
  await create(
    scene,
    'orders',
    'between',
    'shop-output',
    'shopping-counts-changelog',
    'shop-counts-changelog',
    'shop-words-repartition',
    'shop-join-subscription-response-topic',
    'shop-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic',
  )
  await fill(scene.cluster, 'orders', [10, 5, 0])
  await fill(scene.cluster, 'between', [3])
  await commit(scene.cluster, 'shop', 'orders', [4])
}

export const script: Script = {
  settings: STILL,
  files: {
    'all.csv': 'orders,0,7\norders,1,99\norders,2,0\n',
    'some.csv': 'orders,0,7\n',
    'client.properties': 'client.id=reset\n',
  },
  normalise: (text) => text.replace(/(?<=following members: )\[.*\]/, '[…]'),
  cases: [
    { line: `${orders} --dry-run`, before: setUp },
    { line: `${shop} --input-topics shop-words-repartition --dry-run` },
    { line: `${shop} --internal-topics shop-output`, differs: { stdout: CHECKS_FIRST } },
    { line: `${orders} --shift-by -2 --internal-topics shop-words-repartition` },
    { line: orders },
    { line: `${orders},between --to-latest --command-config $DIR/client.properties` },
    { line: `${orders} --to-earliest --config-file $DIR/client.properties` },
    { line: `${orders} --to-offset 5` },
    { line: `${orders} --shift-by -5` },
    { line: `${orders} --to-datetime 2020-01-01T00:06:30.000` },
    { line: `${orders} --to-datetime yesterday`, differs: { stderr: NAMES_THE_CAUSE } },
    { line: `${orders} --by-duration PT1H` },
    { line: `${orders} --by-duration 1h` },
    { line: `${orders} --from-file $DIR/all.csv` },
    { line: `${orders} --from-file $DIR/some.csv`, differs: { stderr: NAMES_THE_CAUSE } },
    { line: `${orders},missing --intermediate-topics between,absent` },
    { line: `${shop} --input-topics missing` },
    { line: `${orders} --to-latest --to-offset 1` },
    { line: tool },
    { line: `${tool} --application-id new --input-topics between` },
    {
      line: `${orders} --to-latest`,
      before: ({ cluster }) =>
        joinClassic(cluster, 'shop', { assignment: { orders: [0] }, instanceId: 'one' }),
    },
    { line: `${orders} --to-latest --force` },
    {
      line: shop,
      async before(scene) {
        await create(scene, 'shop-counts-changelog', 'shop-v2-counts-changelog')
        await commit(scene.cluster, 'shop-v2', 'orders', [1])
      },
      differs: { stdout: OTHER_APPLICATION, effect: OTHER_APPLICATION },
    },
  ],
}
