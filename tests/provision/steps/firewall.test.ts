/** The nodes are addresses of the loopback interface, and their commands run on this machine. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'

import { execa } from 'execa'

import type { Node } from '../../../provision/hosts/node.ts'
import type { Host } from '../../../provision/ssh/host.ts'
import { blockedBetween } from '../../../provision/steps/firewall.ts'
import { tryFromHere } from '../../../provision/cluster/ports.ts'
import { freePorts } from '../../support/free-ports.ts'
import { describeWith } from '../../support/requires.ts'

const PROGRAM = '/usr/bin/systemd-socket-activate'
const systemd = {
  name: 'systemd',
  find: () =>
    Promise.resolve(
      existsSync(PROGRAM)
        ? ({ available: true, value: PROGRAM } as const)
        : ({ available: false, missing: PROGRAM } as const),
    ),
}

/** A node that really listens at another address refuses connections, like one behind a firewall that rejects them. */
function nodeAt(id: number, listensAt = `127.0.0.${id}`): Node {
  const address = `127.0.0.${id}`
  const run: Host['run'] = async ({ argv }) => {
    const { stdout, stderr } = await execa(argv[0]!, argv.slice(1))
    return { stdout, stderr, exitCode: 0 }
  }
  const hold: Host['hold'] = async ({ argv }, isReady) => {
    const words = argv.slice(1).map((word) => word.replace(address, listensAt))
    const child = spawn(argv[0]!, words)
    const ended = once(child, 'close')
    expect(isReady(String(await once(child.stdout, 'data')))).toBe(true)
    const release = async (): Promise<void> => {
      child.stdin.end()
      await ended
    }
    return { isAlive: () => true, write: () => {}, release }
  }
  return {
    inventory: { id, name: `b-${id}`, address, sshHost: '', sshPort: 22, sshUser: '', hostKeys: [] },
    host: { name: `node ${id}`, run, attempt: run, hold, close: () => {} },
  }
}

await describeWith(systemd, 'ports on which no broker listens yet', () => {
  test('are open without a firewall, and free again after the check', async () => {
    const port = await freePorts(1)
    expect(await blockedBetween([nodeAt(1), nodeAt(2)], [port])).toEqual([])
    expect(await tryFromHere({ host: '127.0.0.2', port })).toMatchObject({ result: 'refused' })
  })

  test('are blocked behind a firewall that rejects connections', async () => {
    const port = await freePorts(1)
    expect(await blockedBetween([nodeAt(1), nodeAt(2, '127.0.0.3')], [port])).toContain(
      `node 1 cannot reach port ${port} of 127.0.0.2`,
    )
  })

  test('count as open on a node that cannot listen', async () => {
    const port = await freePorts(1)
    expect(await blockedBetween([nodeAt(1), nodeAt(2, 'no address')], [port])).toEqual([])
  })
})
