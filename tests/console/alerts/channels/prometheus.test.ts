/** Prometheus' real Alertmanager takes our alerts, and its own webhook has the form of ours. */
import { writeFileSync } from 'node:fs'

import { execa } from 'execa'

import { alertmanager, webhook } from '../../../../console/alerts/channels/prometheus.ts'
import { prometheus } from '../../../setup/prometheus.ts'
import { aboutGroup, alertMessage, destination } from '../../../support/alert-messages.ts'
import { startAlertReceiver, type AlertReceiver } from '../../../support/alert-receiver.ts'
import { freePorts } from '../../../support/free-ports.ts'
import { describeWith } from '../../../support/requires.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'

const newPath = tempFolder()

await describeWith(prometheus, 'Alertmanager', (programs) => {
  let receiver: AlertReceiver
  let url: string
  let stop: () => Promise<unknown>

  beforeAll(async () => {
    receiver = await startAlertReceiver()
    const [config, address] = [newPath('alertmanager.yml'), `127.0.0.1:${await freePorts(1)}`]
    const route = { receiver: 'ops', group_by: ['alertname'], group_wait: '0s', group_interval: '1s' }
    writeFileSync(
      config,
      JSON.stringify({ route, receivers: [{ name: 'ops', webhook_configs: [{ url: receiver.url }] }] }),
    )
    const flags = [
      `--config.file=${config}`,
      `--storage.path=${newPath('data')}`,
      `--web.listen-address=${address}`,
      '--cluster.listen-address=',
    ]
    const process = execa(programs.alertmanager, flags, { reject: false, stdio: 'ignore' })
    stop = () => (process.kill(), process)
    url = `http://${address}`
    await waitUntil(
      () =>
        fetch(`${url}/-/ready`).then(
          ({ ok }) => ok,
          () => false,
        ),
      'Alertmanager is ready',
    )
  })

  afterAll(async () => {
    await stop()
    await receiver.close()
  })

  const now = () => ({ sinceMs: Date.now() - 5_000, toldMs: Date.now() - 1, nowMs: Date.now() })
  async function active(rule: string): Promise<Record<string, string>[]> {
    const alerts = (await (await fetch(`${url}/api/v2/alerts`)).json()) as {
      labels: Record<string, string>
    }[]
    return alerts.map(({ labels }) => labels).filter(({ alertname }) => alertname === rule)
  }

  test('has one alert while it begins, gets worse and is repeated, and none when it is over', async () => {
    const labels = { alertname: 'node-gone', cluster: 'shop', node: '2' }
    const warning = alertMessage({ ...now(), severity: 'warning', firstSeverity: 'warning' })
    await alertmanager.send(warning, destination(url))
    expect(await active('node-gone')).toEqual([{ ...labels, severity: 'warning' }])
    expect((await receiver.alert('node-gone')).annotations['command']).toBe(warning.finding.command)

    const critical = { ...warning, news: 'worse', severity: 'critical' } as const
    await alertmanager.send(critical, destination(url))
    await alertmanager.repeat!([critical], destination(url))
    expect(await active('node-gone')).toEqual([{ ...labels, severity: 'critical' }])

    await alertmanager.send({ ...critical, news: 'over', endedMs: Date.now() - 1 }, destination(url))
    expect(await active('node-gone')).toEqual([])
    await receiver.alert('node-gone', 'resolved')
  })

  test("takes any group's name, and its webhook has the same fields as ours", async () => {
    const message = { ...aboutGroup('<b>"\n\0\uD800 ü'), ...now() }
    await alertmanager.send(message, destination(url))
    expect((await receiver.alert('group-still')).labels['group']).toBe('<b>" ?\uFFFD ü')
    await webhook.send(message, destination(`${receiver.url}/ours`))
    const [theirs, ours] = ['/', '/ours'].map((path) => {
      const { body } = receiver.received.find((one) => one.path === path && one.body.includes('group-still'))!
      const { alerts, ...rest } = JSON.parse(body) as { alerts: [{ endsAt: string }]; version: string }
      return [Object.keys(rest).toSorted(), Object.keys(alerts[0]).toSorted(), rest.version, alerts[0].endsAt]
    })
    expect(ours).toEqual(theirs)
  })
})
