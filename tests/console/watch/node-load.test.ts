import { Metrics } from '../../../common/runtime/metrics.ts'
import { LoadMeter } from '../../../console/watch/node-load.ts'

/** A broker that has used half a core and taken 100 bytes and one produce of 4 ms in each second. */
function brokerAfter(seconds: number, url = 'first'): { url: string; text: string } {
  const metrics = new Metrics()
  metrics.watch('kafka_runtime_uptime_seconds', () => seconds)
  metrics.watch('kafka_runtime_cpu_seconds_total', () =>
    Object.entries({ user: seconds / 4, system: seconds / 4 }),
  )
  metrics.watch('kafka_runtime_memory_bytes', () => Object.entries({ resident: 900, heap: 50 }))
  metrics.watch('kafka_network_received_bytes_total', () => 100 * seconds)
  for (const api of ['Fetch', 'Produce']) {
    for (let done = 0; done < seconds; done++) metrics.countRequest(api, 'answered', 4)
    Object.assign(metrics.phasesMs(api), { local: seconds, remote: (api === 'Produce' ? 3 : 500) * seconds })
  }
  return { url, text: metrics.text() }
}

test('sums the brokers of a node, and takes the mean of their produce requests', () => {
  const meter = new LoadMeter()
  expect(meter.take([brokerAfter(10), brokerAfter(20, 'extra')])).toEqual({ heapBytes: 100 })
  expect(meter.take([brokerAfter(14), brokerAfter(24, 'extra')])).toMatchObject({
    cpuPercent: 100,
    receivedRate: 200,
    localMs: expect.closeTo(1),
    remoteMs: expect.closeTo(3),
    queueMs: 0,
  })
})

test('a restart gives a gap, and a release without phases gives no times', () => {
  const meter = new LoadMeter()
  meter.take([brokerAfter(100)])
  expect(meter.take([brokerAfter(2)])).toEqual({ heapBytes: 50 })
  const { url, text } = brokerAfter(4)
  const load = meter.take([{ url, text: text.replaceAll('phase_seconds', 'other') }])
  expect(load).toEqual({ heapBytes: 50, cpuPercent: 50, receivedRate: 100, sentRate: 0 })
})
