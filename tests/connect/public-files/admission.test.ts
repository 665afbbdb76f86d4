import { admit } from '../../../connect/config/admission.ts'
import { workerConfigOf } from '../../../connect/config/worker-config.ts'
import { FILES, REFUSED } from './files.ts'

const worker = await workerConfigOf('standalone', { 'offset.storage.file.filename': 'unused' })

test.each(FILES)('%s is accepted, or refused for its known reasons', (name, file) => {
  const reasons = Object.entries(REFUSED[name] ?? {})
  expect(admit(worker, file).errors).toEqual(
    reasons.map(([key, reason]) => ({ key, message: expect.stringContaining(reason) })),
  )
})

test.each(['HttpSinkConnector', 'HttpSink'])("the short name %s means Confluent's connector", (name) => {
  expect(worker.catalog.get(name, 'sink').name).toBe('io.confluent.connect.http.HttpSinkConnector')
})
