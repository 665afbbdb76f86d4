import { checkTiering } from '../../../broker/handlers/support/tiering-rules.ts'
import { storageConfig } from '../../support/log-scene.ts'

test('a broker without a bucket refuses tiering, and takes any local retention of other topics', () => {
  const check = (key: string, value: string) => () =>
    checkTiering(storageConfig, 't', new Map([[key, value]]))
  expect(check('remote.storage.enable', 'true')).toThrow('needs a bucket')
  expect(check('local.retention.ms', '-1')).not.toThrow()
})
