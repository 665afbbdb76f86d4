import { writeFileSync } from 'node:fs'

import { settingsBeside } from '../../cli/own-broker.ts'
import { brokerAddresses } from '../../provision/plan/plan.ts'
import { tempFolder } from '../support/temp-folder.ts'

const newPath = tempFolder()
const NODES = [1, 2, 3].map((id) => ({ id, address: `10.0.1.1${id}` }))
const STORES = {
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.location': '/broker.pem',
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.location': '/ca.pem',
}

async function onFirstNode(isSecure: boolean, client: Record<string, string>): Promise<object> {
  const file = newPath('server.properties')
  const settings = [...brokerAddresses(NODES[0]!, NODES, isSecure), ...Object.entries(STORES)]
  writeFileSync(file, settings.map(([key, value]) => `${key}=${value}\n`).join(''))
  return Object.fromEntries(await settingsBeside(file, new Map(Object.entries(client))))
}

test.each([
  ['', '10.0.1.11:9092'],
  ['localhost:9092', '10.0.1.11:9092'],
  ['10.0.1.12:9092, [::1]:9092', '10.0.1.12:9092,10.0.1.11:9092'],
])('"%s" means %s, or the listener for brokers on a secure cluster', async (given, meant) => {
  expect(await onFirstNode(false, { 'bootstrap.servers': given })).toEqual({ 'bootstrap.servers': meant })
  expect(await onFirstNode(true, { 'bootstrap.servers': given })).toEqual({
    'bootstrap.servers': meant.replaceAll('9092', '9091'),
    'security.protocol': 'SSL',
    ...STORES,
  })
})

test('a client with a login of its own keeps it', async () => {
  const client = { 'bootstrap.servers': 'localhost:9092', 'security.protocol': 'SASL_SSL' }
  expect(await onFirstNode(true, client)).toEqual({ 'bootstrap.servers': '10.0.1.11:9092' })
})

test.each(['10.0.2.11:9092', 'localhost:19092'])("%s never gets the broker's certificate", async (other) => {
  expect(await onFirstNode(true, { 'bootstrap.servers': other })).toEqual({})
})
