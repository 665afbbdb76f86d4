import { fileEntryOf } from '../../../console/page/changes/file-entry.ts'
import { parseUsersFile } from '../../../provision/cluster-file/cluster-file.ts'
import type { UserSettings } from '../../../provision/cluster-file/security.ts'
import { wantedAcls } from '../../../provision/users/rights.ts'

test.each<UserSettings>([
  {},
  { admin: true },
  { write: ['orders', 'null', '007'], read: ['pay-*'], transactions: ['*'] },
  { read: ['orders'], groups: [] },
  { read: ['orders'], streams: ['shop', 'shop-v2'] },
  { read: ['orders'], streams: ['billing'] },
  { create: ['a*'], delete: ['b'], alter: ['c'], describeConfigs: ['d'], alterConfigs: ['e'] },
  { groups: ['a: "b", #c'] },
])('provisioning makes the same ACLs from the entry for %j', (user) => {
  const acls = wantedAcls('shop', user)
  const { users } = parseUsersFile(fileEntryOf('shop', acls)!, 'cluster.yaml')
  expect(wantedAcls('shop', users!['shop']!)).toEqual(acls)
})

test.each([{ operation: 'all' }, { host: '10.0.0.7' }, { resourceName: 'star*' }])(
  'the file cannot say %j',
  (other) => {
    expect(fileEntryOf('shop', [{ ...wantedAcls('shop', { write: ['orders'] })[0]!, ...other }])).toBeNull()
  },
)
