/** Only a release uses the real recorder, after hours of suites. This test notices earlier that a change has broken it. */
import { readdirSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { etcd } from '../../setup/etcd.ts'
import { postgres } from '../../setup/postgres.ts'
import { both, describeWith } from '../../support/requires.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const RECORD = path.join(import.meta.dirname, '../../promises/record.ts')
const newPath = tempFolder()

await describeWith(both(etcd, postgres), 'the recorder', () => {
  test('records the samples of this commit, with CI=true as in a release', async () => {
    const samples = newPath('samples')
    const env = { CI: 'true', BROKERKIT_JOB_KEEPS_KEYS: '' }
    await execa(process.execPath, [RECORD, 'HEAD', samples], { env })
    expect(readdirSync(samples)).toEqual(
      expect.arrayContaining(['offer.json', 'secure-hosts.tar.br', 'runs.tar.br']),
    )
  }, 900_000)
})
