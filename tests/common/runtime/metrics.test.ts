import { Metrics } from '../../../common/runtime/metrics.ts'
import { parsePrometheusText } from '../../support/prometheus-text.ts'

describe('metrics', () => {
  test('count requests by API and outcome, and time them by API', () => {
    const metrics = new Metrics()
    metrics.countRequest('Fetch', 'answered', 3)
    metrics.countRequest('Fetch', 'answered', 400)
    metrics.countRequest('Produce', 'unanswered', 1)
    const lines = metrics.text().split('\n')
    expect(lines).toEqual(
      expect.arrayContaining([
        'kafka_network_requests_total{api="Fetch",outcome="answered"} 2',
        'kafka_network_requests_total{api="Produce",outcome="unanswered"} 1',
        'kafka_network_request_seconds_bucket{api="Fetch",le="0.0025"} 0',
        'kafka_network_request_seconds_bucket{api="Fetch",le="0.005"} 1',
        'kafka_network_request_seconds_bucket{api="Fetch",le="+Inf"} 2',
        'kafka_network_request_seconds_sum{api="Fetch"} 0.403',
        'kafka_network_request_seconds_count{api="Fetch"} 2',
      ]),
    )
  })

  test('contain the present value of what is watched, separately for each broker', () => {
    const [one, other] = [new Metrics(), new Metrics()]
    let value = 1
    one.watch('kafka_network_connections', () => value)
    value = 7
    expect(one.text()).toContain('\nkafka_network_connections 7\n')
    expect(other.text()).not.toContain('kafka_network_connections')
  })

  test('contain only label values that exist when they are read', () => {
    const metrics = new Metrics()
    let topics = new Map([['gone', 1]])
    metrics.watch('kafka_storage_topic_bytes', () => topics)
    metrics.text()
    topics = new Map([['here', 2]])
    const text = metrics.text()
    expect(text).toContain('kafka_storage_topic_bytes{topic="here"} 2\n')
    expect(text).not.toContain('gone')
  })

  test('show a total as a counter, which reading does not change', () => {
    const metrics = new Metrics()
    metrics.watch('kafka_network_sent_bytes_total', () => 5)
    metrics.text()
    expect(metrics.text()).toContain(
      '# TYPE kafka_network_sent_bytes_total counter\nkafka_network_sent_bytes_total 5\n',
    )
  })

  test('escape special characters in label values', () => {
    const metrics = new Metrics()
    metrics.watch('kafka_storage_topic_bytes', () => [['a "b" \\ c\nd', 3]])
    const text = metrics.text()
    expect(text).toContain(String.raw`kafka_storage_topic_bytes{topic="a \"b\" \\ c\nd"} 3`)
    expect(() => parsePrometheusText(text)).not.toThrow()
  })
})
