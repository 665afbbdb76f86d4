import { METRICS } from '../../../common/runtime/metric-table.ts'
import { MetricsListener } from '../../../broker/network/metrics-listener.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { Metrics } from '../../../common/runtime/metrics.ts'
import manifest from '../../../package.json' with { type: 'json' }
import { parsePrometheusText, type MetricFamily } from '../../support/prometheus-text.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { WireClient } from '../../support/wire-client.ts'

describe('the metrics listener', () => {
  const metrics = new Metrics()
  const listener = new MetricsListener({ host: '127.0.0.1', port: 0 }, metrics, silentLogger)

  beforeAll(() => listener.open())

  afterAll(() => listener.close())

  test('serves metrics at /metrics, and answers 404 for other paths', async () => {
    metrics.countRequest('Fetch', 'answered', 3)
    const response = await fetch(listener.url)
    expect(response.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8')
    const requests = parsePrometheusText(await response.text()).get('kafka_network_requests_total')
    expect(requests?.samples.get('kafka_network_requests_total{api="Fetch",outcome="answered"}')).toBe(1)
    const elsewhere = await fetch(new URL('/', listener.url))
    expect([elsewhere.status, await elsewhere.text()]).toEqual([404, 'there is only /metrics here\n'])
  })

  test('accepts only GET and HEAD', async () => {
    expect((await fetch(listener.url, { method: 'HEAD' })).status).toBe(200)
    const posted = await fetch(listener.url, { method: 'POST', body: 'x' })
    expect([posted.status, posted.headers.get('allow')]).toEqual([405, 'GET, HEAD'])
  })

  test('names metrics.listener in the error if the port is taken', async () => {
    const port = Number(new URL(listener.url).port)
    const second = new MetricsListener({ host: '127.0.0.1', port }, metrics, silentLogger)
    await expect(second.open()).rejects.toThrow(
      `metrics.listener: cannot listen on 127.0.0.1:${port}: the port is taken by another process, or for up to a minute by a closed connection in TIME-WAIT (EADDRINUSE)`,
    )
  })
})

describe('the metrics of a broker', () => {
  let broker: BrokerProcess
  let client: WireClient

  beforeAll(async () => {
    broker = await startBroker({ overrides: { 'metrics.listener': 'http://127.0.0.1:0' } })
    client = new WireClient([broker.address])
    await client.createTopic('measured', { replicationFactor: 1 })
    await client.write('measured', 0, ['x'.repeat(5000)])
  }, 120_000)

  afterAll(async () => {
    await client.close()
    await broker.stop()
  })

  async function read(): Promise<Map<string, MetricFamily>> {
    const [served] = broker.logged('serving metrics')
    return parsePrometheusText(await (await fetch(served!['url'] as string)).text())
  }

  test('match the metric table in name, type and help text', async () => {
    const families = await read()
    const told = [...families].map(([name, { type, help }]) => `${name} ${type} ${help}`)
    const rows = Object.entries(METRICS).map(([name, { type, help }]) => `${name} ${type} ${help}`)
    // This broker has no bucket. tests/broker/bucket/ reads the metrics of one that has.
    expect(told.toSorted()).toEqual(rows.filter((row) => !row.startsWith('kafka_bucket_')).toSorted())
  })

  test('report traffic, logs, partitions and the process', async () => {
    const families = await read()
    const value = (sample: string): number | undefined =>
      families.get(sample.replace(/\{.*/, ''))?.samples.get(sample)
    expect(value('kafka_network_received_bytes_total')).toBeGreaterThan(5000)
    expect(value('kafka_storage_topic_bytes{topic="measured"}')).toBeGreaterThan(5000)
    expect(value('kafka_storage_log_bytes')).toBeGreaterThan(5000)
    expect(value('kafka_replication_led_partitions')).toBe(1)
    expect(value('kafka_metadata_offline_partitions')).toBe(0)
    expect(value('kafka_metadata_brokers')).toBe(1)
    expect(value('kafka_runtime_memory_bytes{kind="resident"}')).toBeGreaterThan(10_000_000)
    expect(value('kafka_runtime_cpu_seconds_total{mode="user"}')).toBeGreaterThan(0)
    expect(value('kafka_runtime_event_loop_longest_delay_seconds{clock="wall"}')).toBeGreaterThan(0)
    expect(value('kafka_runtime_event_loop_longest_delay_seconds{clock="cpu"}')).toBeGreaterThan(0)
    expect(value('kafka_network_connections')).toBe(1)
  })

  test('report what clients write and read, their errors, the disk and the release', async () => {
    await client.readAll('measured', 0)
    await client.produceTo(broker.address, 'unknown', 0, ['x'])
    const samples = new Map([...(await read()).values()].flatMap((family) => [...family.samples]))
    const written = samples.get('kafka_network_produced_bytes_total{topic="measured"}')
    expect(written).toBe(samples.get('kafka_storage_topic_bytes{topic="measured"}'))
    expect(samples.get('kafka_network_fetched_bytes_total{topic="measured"}')).toBe(written)
    expect(samples.get('kafka_network_produced_records_total{topic="measured"}')).toBe(1)
    expect(samples.get('kafka_network_errors_total{error="UNKNOWN_TOPIC_OR_PARTITION"}')).toBeGreaterThan(0)
    const disk = (what: string): number =>
      [...samples].find(([name]) => name.startsWith(`kafka_storage_disk_${what}_bytes{`))![1]
    expect(disk('free')).toBeGreaterThan(0)
    expect(disk('size')).toBeGreaterThan(disk('free'))
    expect(samples.get(`kafka_runtime_build_info{release="${manifest.version}"}`)).toBe(1)
    expect(samples.get(`kafka_runtime_version_info{version="${manifest.version}"}`)).toBe(1)
  })
})
