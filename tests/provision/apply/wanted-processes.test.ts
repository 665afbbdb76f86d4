import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'

import {
  automaticOn,
  wantedProcesses,
  withOpenPorts,
  type Surveys,
} from '../../../provision/apply/wanted-processes.ts'
import { parseClusterFile, type ClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { stateFile } from '../../../provision/cluster-file/inventory.ts'
import type { Node } from '../../../provision/hosts/node.ts'
import { silentProgress } from '../../../provision/operator/progress.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const NEW = [undefined, undefined, undefined]

function fileWith(broker = ''): ClusterFile {
  const nodes = JSON.stringify([1, 2, 3].map((id) => ({ id, address: `10.0.1.1${id}` })))
  return parseClusterFile(`name: demo\nnodes: ${nodes}\nbroker: { ${broker} }`, '/demo/cluster.yaml')
}

/** `numbers` are in the hosts' settings. Undefined stands for a host without settings. */
function nodesWith(numbers: readonly (number | undefined)[], blocked = /never/): Node[] {
  return numbers.map((number, index) => {
    const line = number === 1 ? '' : `broker.processes=${number}`
    const host = new ScriptedHost([
      [/server\.properties/, number === undefined ? '' : `listeners=PLAINTEXT://:9092\n${line}`],
      [blocked, index === 0 ? '10.0.1.12\n10.0.1.13\n' : ''],
    ])
    return { host, inventory: { id: index + 1, address: `10.0.1.1${index + 1}` } as Node['inventory'] }
  })
}

function surveysOf(nodes: readonly Node[], cores: readonly number[], folders?: readonly string[][]): Surveys {
  return new Map(
    nodes.map((node, index) => [
      node,
      { cores: cores[index]!, hasServed: folders !== undefined, brokerFolders: folders?.[index] ?? [] },
    ]),
  )
}

test('auto gives a new cluster the brokers that its smallest host has cores for', async () => {
  const nodes = nodesWith(NEW)
  expect(await wantedProcesses(nodes, fileWith(), surveysOf(nodes, [16, 8, 12]))).toEqual({
    processes: 2,
    isChosen: true,
  })
})

test.each([
  [2, 1, 1],
  [8, 1, 2],
  [64, 1, 4],
  [8, 4, 4],
  [4, 4, 2],
])('on %i cores, set-brokers auto turns %i brokers into %i', (cores, present, processes) => {
  expect(automaticOn(surveysOf(nodesWith([present]), [cores]), fileWith(), present)).toBe(processes)
})

test.each([
  [[1, 1, 1], 1],
  [[4, 4, 4], 4],
  [[2, 2, undefined], 2],
  [[2, 3, 2], 3],
])('auto keeps an existing cluster as its hosts are: %j', async (numbers, processes) => {
  const nodes = nodesWith(numbers)
  expect(await wantedProcesses(nodes, fileWith(), surveysOf(nodes, [8, 8, 8]))).toEqual({
    processes,
    isChosen: false,
  })
})

test('auto gives hosts that have kept only their records the brokers that have these records', async () => {
  const nodes = nodesWith(NEW)
  const numberFor = async (folders: string[][]): Promise<number> =>
    (await wantedProcesses(nodes, fileWith(), surveysOf(nodes, [8, 8, 8], folders))).processes
  expect(await numberFor([])).toBe(1)
  expect(await numberFor([['broker.1001'], ['broker.2002'], ['broker.5001']])).toBe(3)
})

test('a number in cluster.yaml counts as it is', async () => {
  expect((await wantedProcesses(nodesWith([4, 4, 4]), fileWith('processes: 2'))).processes).toBe(2)
})

test('an edit that does not fit the running brokers is refused, also with auto', async () => {
  await expect(wantedProcesses(nodesWith([4, 4, 4]), fileWith('memoryMiB: 1024'))).rejects.toThrow(
    /does not fit the brokers that the hosts run: with 4 brokers on a node, each gets 256 MiB.*set-brokers N$/,
  )
})

describe('a firewall that keeps the ports of extra brokers closed', () => {
  const options = { isSecure: true, progress: silentProgress }

  test('stops a raise before any change', async () => {
    const wanted = { processes: 3, isChosen: false }
    await expect(withOpenPorts(nodesWith([1, 1, 1], / 11091 /), fileWith(), wanted, options)).rejects.toThrow(
      /cannot reach port 11091 of 10.0.1.12, 10.0.1.13\n.*port 10091, 11091 between the nodes, and port 10092, 11092 to all clients/,
    )
  })

  test('is not asked if the hosts run these brokers already', async () => {
    const wanted = { processes: 3, isChosen: false }
    expect(await withOpenPorts(nodesWith([3, 3, 3], / 11091 /), fileWith(), wanted, options)).toEqual(wanted)
  })

  test('gives a new cluster with auto fewer brokers, and the run says so', async () => {
    const lines: string[] = []
    const progress = { ...silentProgress, line: (text: string) => void lines.push(text) }
    const nodes = nodesWith(NEW, / 1[12]092 /)
    const open = await withOpenPorts(
      nodes,
      fileWith(),
      { processes: 4, isChosen: true },
      { isSecure: false, progress },
    )
    expect(open.processes).toBe(2)
    expect(lines.at(-1)).toMatch(/only 2 of 4 brokers.*set-brokers auto$/)
  })

  test("is known on AWS from the stack's outputs", async () => {
    const text = 'name: demo\nnodes: [{ id: 1 }]\naws: { region: eu-central-1, sshFrom: [203.0.113.0/24] }'
    const file = parseClusterFile(text, path.join(newPath('aws'), 'cluster.yaml'))
    const raiseWith = async (outputs: object): Promise<unknown> => {
      await mkdir(path.dirname(stateFile(file)), { recursive: true })
      await writeFile(stateFile(file), JSON.stringify({ outputs }))
      return withOpenPorts(nodesWith([1]), file, { processes: 3, isChosen: false }, options)
    }
    await expect(raiseWith({})).rejects.toThrow(/ports of 1 broker on each node, not of 3.*npm run deploy/)
    await expect(raiseWith({ brokers_per_node: { value: 2 } })).rejects.toThrow('ports of 2 brokers')
    expect(await raiseWith({ brokers_per_node: { value: 4 } })).toMatchObject({ processes: 3 })
  })
})
