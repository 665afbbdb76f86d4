import { METRICS, type MetricRow } from '../../../common/runtime/metric-table.ts'

test.each(Object.entries<MetricRow>(METRICS))('%s follows the naming rules', (name, { type, buckets }) => {
  expect(name).toMatch(
    /^kafka_(bucket|controller|coordinator|network|fetch|storage|replication|metadata|runtime|security)_[a-z_]+$/,
  )
  expect(name.endsWith('_total')).toBe(type === 'counter')
  expect(buckets !== undefined).toBe(type === 'histogram')
})
