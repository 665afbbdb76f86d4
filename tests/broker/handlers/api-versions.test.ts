import { ApiVersions } from '../../../common/protocol/apis/api-versions.ts'
import { errorCode } from '../../../common/protocol/errors.ts'
import { ByteReader } from '../../../common/protocol/reader.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { TestClient } from '../../support/test-client.ts'

const software = { clientSoftwareName: 'test-client', clientSoftwareVersion: '1.0' }

describe('ApiVersions', () => {
  let broker: BrokerProcess
  let client: TestClient

  beforeAll(async () => {
    broker = await startBroker()
    client = await TestClient.connect(broker.address)
  }, 120_000)

  afterAll(async () => {
    client.close()
    await broker.stop()
  })

  test.each([0, 1, 2, 3, 4])(
    'v%i lists each API once, sorted by key, with its version range',
    async (version) => {
      const { errorCode, apiKeys } = await client.request(ApiVersions, version, software)
      expect(errorCode).toBe(0)
      const keys = apiKeys.map(({ apiKey }) => apiKey)
      expect(keys).toEqual([...new Set(keys)].toSorted((a, b) => a - b))
      expect(keys).toEqual(
        expect.arrayContaining([0, 1, 2, 3, 8, 9, 10, 11, 12, 13, 14, 18, 19, 20, 22, 23, 32, 60]),
      )
      expect(apiKeys.find(({ apiKey }) => apiKey === 18)).toEqual({
        apiKey: 18,
        minVersion: 0,
        maxVersion: 4,
      })
    },
  )

  test('advertises Produce from v0, because clients would otherwise stop compressing', async () => {
    const { apiKeys } = await client.request(ApiVersions, 3, software)
    expect(apiKeys.find(({ apiKey }) => apiKey === 0)).toEqual({ apiKey: 0, minVersion: 0, maxVersion: 13 })
  })

  test('reports the finalized feature levels of Apache Kafka 4.3, and no other features', async () => {
    const metadataVersion = { name: 'metadata.version', minVersion: 7, maxVersion: 30 }
    const finalized = [
      { name: 'group.version', minVersionLevel: 1, maxVersionLevel: 1 },
      { name: 'metadata.version', minVersionLevel: 30, maxVersionLevel: 30 },
      { name: 'share.version', minVersionLevel: 1, maxVersionLevel: 1 },
      { name: 'transaction.version', minVersionLevel: 2, maxVersionLevel: 2 },
    ]
    expect(await client.request(ApiVersions, 4, software)).toMatchObject({
      supportedFeatures: [
        { name: 'group.version', minVersion: 0, maxVersion: 1 },
        metadataVersion,
        { name: 'share.version', minVersion: 0, maxVersion: 1 },
        { name: 'transaction.version', minVersion: 0, maxVersion: 2 },
      ],
      finalizedFeaturesEpoch: 2,
      finalizedFeatures: finalized,
    })
    // Clients of v3 cannot read a minimum version of 0, so v3 leaves these features out.
    expect(await client.request(ApiVersions, 3, software)).toMatchObject({
      supportedFeatures: [metadataVersion],
      finalizedFeaturesEpoch: 2,
      finalizedFeatures: finalized,
    })
  })

  test('answers a version that is too new with v0 and the supported range', async () => {
    const request = Buffer.from('0000000e00120063000000050004746573740000', 'hex')
    request.writeInt32BE(request.length - 4)
    client.sendBytes(request)
    const frame = await client.nextFrame()
    const reader = new ByteReader(frame)
    expect(reader.int32()).toBe(5)
    expect(ApiVersions.response.decode(0, reader)).toMatchObject({
      errorCode: errorCode('UNSUPPORTED_VERSION'),
      apiKeys: [{ apiKey: 18, minVersion: 0, maxVersion: 4 }],
    })
    expect(reader.remaining).toBe(0)
  })

  test.each(['', '-dash', 'dash-', 'with space', 'ünicode'])(
    'the client name "%s" is refused',
    async (name) => {
      const answer = await client.request(ApiVersions, 3, { ...software, clientSoftwareName: name })
      expect(answer).toMatchObject({ errorCode: errorCode('INVALID_REQUEST'), apiKeys: [] })
    },
  )
})
