/** Which `encryption.key` and which data keys the topics of a rebuilt quorum get. */
import { encodeWrappedKey, type WrappedKey } from '../../../broker/encryption/wrapped-key.ts'
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import * as keys from '../../../broker/metadata/keys.ts'
import type { KeyValue } from '../../../broker/metadata/snapshot.ts'
import { dataKeysIn } from '../../../provision/cluster/topic-keys.ts'
import { restoredKeys } from '../../../provision/recovery/restored-keys.ts'

const ID = 'bxG99n83Suy3ANMlsalfZA'
const LAST: KeyValue = [keys.CLUSTER_ID_KEY, keys.encodeClusterId('cluster')]

function key(digit: number, master: string, wrappedMs: number): WrappedKey {
  return { id: String(digit).repeat(16), master, masterVersion: 'v', ciphertext: '', createdMs: 0, wrappedMs }
}

function tree(master: string | undefined, dataKeys: readonly WrappedKey[] = []): KeyValue[] {
  const settings = new Map([['retention.ms', '5']])
  if (master !== undefined) settings.set('encryption.key', master)
  return [
    [keys.topicKey('orders'), keys.encodeTopic({ id: ID, assignment: [[1]] })],
    [keys.topicConfigKey('orders'), encodeConfigs(settings)],
    ...dataKeys.map((one): KeyValue => [keys.dataKeyKey('orders', ID, one.id), encodeWrappedKey(one)]),
    LAST,
  ]
}

const [OLD, MOVED, ROTATED] = [key(1, 'old', 1), key(1, 'new', 2), key(1, 'old', 2)]
const KEEPS = 'orders keeps encryption.key=new, instead of'

test.each<[string, KeyValue[], KeyValue[] | undefined, WrappedKey[], KeyValue[], string[]]>([
  ['got its key later', tree(undefined), tree('new'), [], tree('new'), [`${KEEPS} no encryption`]],
  [
    'moved to another key',
    tree('old', [OLD]),
    tree('new', [MOVED]),
    [OLD],
    tree('new', [MOVED]),
    [`${KEEPS} old`],
  ],
  [
    'has just begun to move',
    tree(undefined),
    tree('new', [OLD]),
    [OLD],
    tree('new', [OLD]),
    [`${KEEPS} no encryption`],
  ],
  [
    'is known only from its logs',
    tree(undefined),
    undefined,
    [OLD, MOVED],
    tree('new', [MOVED]),
    [`${KEEPS} no encryption`],
  ],
  [
    'moved after the last snapshot',
    tree('old', [OLD]),
    tree('old', [OLD]),
    [MOVED],
    tree('new', [MOVED]),
    [`${KEEPS} old`],
  ],
  ['ended its encryption before the backup', tree('', [OLD]), undefined, [ROTATED], tree('', [ROTATED]), []],
  [
    'ended its encryption after the backup',
    tree('old', [OLD]),
    tree('', [OLD]),
    [OLD],
    tree('old', [OLD]),
    ['orders is not encrypted now, and gets encryption.key=old again'],
  ],
])('a topic that %s', (_case, rebuilt, present, copies, wanted, changes) => {
  expect(restoredKeys(rebuilt, present, new Map([[ID, copies]]))).toEqual({ entries: wanted, changes })
})

test('a deleted topic comes back with its setting, but without data keys that no record needs', () => {
  expect(restoredKeys(tree('old', [OLD]), [LAST], new Map()).entries).toEqual(tree('old'))
  const { entries } = restoredKeys(tree('old', [OLD]), undefined, new Map())
  expect(dataKeysIn(entries.map(([key, value]) => ({ key, value })))).toMatchObject([OLD])
})
