import { systemClock } from '../../../common/runtime/clock.ts'
import { BROKER_UNIT } from '../../../provision/commands/host-layout.ts'
import { awaitServices } from '../../../provision/steps/services.ts'
import { MEMBERS } from '../../support/cluster-facts.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'

test('a broker whose fault was just repaired is waited for, however often it has failed before', async () => {
  const host = new ScriptedHost([
    [/systemctl show/, 'ActiveState=activating\nSubState=start\nNRestarts=7\n'],
    [/--input-type/, JSON.stringify({ members: MEMBERS.slice(0, 1) })],
  ])
  const inventory = {
    id: 1,
    name: 'b-1',
    address: '10.0.1.11',
    sshHost: '',
    sshPort: 22,
    sshUser: '',
    hostKeys: [],
  }
  const problems = [['broker 1 is not registered'], []]
  await awaitServices([{ host, inventory }], BROKER_UNIT, () => problems.shift()!, systemClock)
  expect(problems).toEqual([])
})
