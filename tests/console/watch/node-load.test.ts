import { LoadMeter } from '../../../console/watch/node-load.ts'

/** A broker that has used half a core and taken 100 bytes and one produce of 4 ms in each second. */
function brokerAfter(seconds: number, broker = 1) {
  const produceMs = { queue: 0, local: seconds, remote: 3 * seconds, throttle: 0, send: 0 }
  const counters = { cpuMs: 500 * seconds, receivedBytes: 100 * seconds, sentBytes: 0, produces: seconds }
  return { broker, uptimeMs: 1000 * seconds, load: { ...counters, heapBytes: 50, produceMs } }
}

test('sums the brokers of a node, and takes the mean of their produce requests', () => {
  const meter = new LoadMeter()
  expect(meter.take([brokerAfter(10), brokerAfter(20, 1001)])).toEqual({})
  const next = [brokerAfter(14), brokerAfter(25, 1001)]
  const load = meter.take(next)
  expect(load).toMatchObject({ cpuPercent: 100, heapBytes: 100, receivedRate: 200, localMs: 1, remoteMs: 3 })
  expect(meter.take(next)).toEqual(load)
})

test('a restart gives a gap, and so does a release without counters', () => {
  const meter = new LoadMeter()
  meter.take([brokerAfter(100)])
  expect(meter.take([brokerAfter(2)])).toEqual({})
  expect(meter.take([brokerAfter(4)])).toMatchObject({ cpuPercent: 50 })
  expect(meter.take([{ broker: 1, uptimeMs: 9000 }])).toEqual({})
})
