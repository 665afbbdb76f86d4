import { randomBytes } from 'node:crypto'
import { loadConfig } from '../../../broker/config/config.ts'
import { addressOfKms, AwsKms } from '../../../broker/encryption/aws-kms.ts'
import { MasterKeyLostError } from '../../../broker/encryption/master-key.ts'
import { nodeFiles } from '../../../broker/storage/files.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import { KeyServices, kmsArn } from '../../support/key-services.ts'

const services = new KeyServices()
beforeAll(() => services.start())
afterEach(() => services.regionErrors.clear())
afterAll(() => services.stop())

const SECRET = randomBytes(32)
const [FIRST, SECOND] = ['eu-west-1', 'eu-north-1']

/** The key as a broker with this `encryption.aws.region` uses it. All calls go to the stand-in. */
function keyIn(region: string, key: string): AwsKms {
  const environment = { AWS_ACCESS_KEY_ID: 'AKID', AWS_SECRET_ACCESS_KEY: 'planted' }
  const settings = { 'encryption.aws.url': services.url, 'encryption.aws.region': region }
  const config = loadConfig({ 'node.id': '1', 'quorum.connect': 'embedded:x', ...settings }, { environment })
  const { signal } = new AbortController()
  return new AwsKms(key, { config, environment, files: nodeFiles, clock: systemClock, signal })
}

test('a data key opens after encryption.aws.region has changed', async () => {
  services.aliases.set('alias/orders', 'single')
  const wrapping = await keyIn(FIRST, 'alias/orders').wrap(SECRET, 'topic')
  expect(await keyIn(SECOND, 'alias/orders').unwrap(wrapping, 'topic')).toEqual(SECRET)
})

test('an ARN of another region wraps there', async () => {
  const arn = kmsArn(FIRST, 'single')
  expect(await keyIn(SECOND, arn).wrap(SECRET, 'topic')).toMatchObject({ masterVersion: arn })
})

describe('a multi-Region key', () => {
  const arn = kmsArn(FIRST, 'mrk-1')
  const unwrapInSecond = async (errors: Record<string, string>): Promise<Buffer> => {
    const wrapping = await keyIn(FIRST, arn).wrap(SECRET, 'topic')
    for (const [region, type] of Object.entries(errors)) services.regionErrors.set(region, type)
    return keyIn(SECOND, arn).unwrap(wrapping, 'topic')
  }

  test('unwraps and wraps with its replica while the first region is down', async () => {
    expect(await unwrapInSecond({ [FIRST]: 'KMSInternalException' })).toEqual(SECRET)
    expect((await keyIn(SECOND, arn).wrap(SECRET, 'topic')).masterVersion).toBe(kmsArn(SECOND, 'mrk-1'))
  })

  test("unwraps in its first region if the broker's region has no replica", async () => {
    expect(await unwrapInSecond({ [SECOND]: 'NotFoundException' })).toEqual(SECRET)
  })

  test.each([
    ['NotFoundException', 'NotFoundException', true],
    ['KMSInternalException', 'NotFoundException', false],
    ['NotFoundException', 'KMSInternalException', false],
  ])('is lost only if both regions say so: %s, %s', async (first, second, isLost) => {
    const error = await unwrapInSecond({ [FIRST]: first, [SECOND]: second }).catch(
      (thrown: unknown) => thrown,
    )
    expect([error instanceof Error, error instanceof MasterKeyLostError]).toEqual([true, isLost])
  })
})

test('China has a domain of its own, and a region cannot name another host', () => {
  expect(['eu-west-1', 'us-gov-west-1', 'cn-north-1'].map(addressOfKms)).toEqual([
    'https://kms.eu-west-1.amazonaws.com',
    'https://kms.us-gov-west-1.amazonaws.com',
    'https://kms.cn-north-1.amazonaws.com.cn',
  ])
  expect(() => addressOfKms('example.invalid/')).toThrow('encryption.aws.region')
})
