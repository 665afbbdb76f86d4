import { readFileSync } from 'node:fs'
import path from 'node:path'

import { parseDocument } from 'yaml'

import { withNodeFields, withoutNode, type NodeFields } from '../../../provision/cluster-file/nodes.ts'
import { ProvisionError } from '../../../provision/operator/provision-error.ts'
import { randomFrom } from '../../support/seeded-random.ts'

const KEYS = ['ssh-ed25519 AAAAC3Nz', 'ecdsa-sha2-nistp256 AAAAE2Vj']

const set = (text: string, id: number, fields: NodeFields, environment?: string): string =>
  withNodeFields(text, id, fields, 'cluster.yaml', environment)
const remove = (text: string, id: number): string => withoutNode(text, id, 'cluster.yaml')

const BLOCK = `# the cluster
name: demo
nodes: # ours
  # the first
  - id: 1 # stays
    address: 10.0.1.11   # rack a
  - address: "10.0.1.12"
    hostKeys:
      # of sshd
      - 'ssh-ed25519 BBBB' # mine
    id: 2

  # the last
  - id: 3
    # For each of them, too: rack
ssh: { user: ubuntu }
`

test("an edit replaces the value of a node's field and nothing else", () => {
  expect(set(BLOCK, 1, { address: '10.0.1.21' })).toBe(BLOCK.replace('10.0.1.11', '10.0.1.21'))
  expect(set(BLOCK, 2, { address: 'fd00::12' })).toBe(BLOCK.replace('10.0.1.12', 'fd00::12'))
  expect(set(BLOCK, 2, { hostKeys: KEYS })).toBe(
    BLOCK.replace("- 'ssh-ed25519 BBBB'", `- "${KEYS[0]}"\n      - "${KEYS[1]}"`),
  )
})

test('an alias is replaced by the new value', () => {
  const text = 'a: &a 10.0.1.11\nnodes:\n  - id: 1\n    address: *a\n'
  expect(set(text, 1, { address: '10.0.1.21' })).toBe(text.replace('*a', '10.0.1.21'))
})

test("a new field is added after the node's last field", () => {
  expect(set(BLOCK, 1, { rack: '7', hostKeys: [KEYS[0]!] })).toBe(
    BLOCK.replace('# rack a\n', `# rack a\n    rack: "7"\n    hostKeys: ["${KEYS[0]}"]\n`),
  )
  expect(set(BLOCK, 3, { address: '10.0.1.13' })).toBe(
    BLOCK.replace('- id: 3\n', '- id: 3\n    address: 10.0.1.13\n'),
  )
  expect(set('nodes:\n- id: 1', 1, { rack: 'a' })).toBe('nodes:\n- id: 1\n  rack: a\n')
})

test('removing a node removes only its own lines', () => {
  expect(remove(BLOCK, 1)).toBe(BLOCK.replace(/  - id: 1.*\n.*\n/, ''))
  expect(remove(BLOCK, 2)).toBe(BLOCK.replace(/  - address: [^]*id: 2\n/, ''))
  expect(remove(BLOCK, 3)).toBe(BLOCK.replace('  - id: 3\n', ''))
})

test('nodes in brackets stay in brackets, and JSON stays JSON', () => {
  const flow = 'nodes: [{ id: 1, address: 10.0.1.11 }, { id: 2 }] # all\n'
  expect(set(flow, 1, { address: '10.0.1.21' })).toBe(flow.replace('10.0.1.11', '10.0.1.21'))
  expect(set(flow, 2, { rack: 'b' })).toBe(flow.replace('id: 2', 'id: 2, rack: b'))
  expect(remove(flow, 1)).toBe('nodes: [{ id: 2 }] # all\n')
  expect(remove(flow, 2)).toBe('nodes: [{ id: 1, address: 10.0.1.11 }] # all\n')
  const nodes = [{ id: 1, address: '10.0.1.11' }, { id: 2 }]
  const json = JSON.stringify({ name: 'demo', nodes }, undefined, 2)
  expect(JSON.parse(set(json, 1, { address: '10.0.1.21', hostKeys: KEYS }))).toEqual({
    name: 'demo',
    nodes: [{ id: 1, address: '10.0.1.21', hostKeys: KEYS }, nodes[1]],
  })
  expect(JSON.parse(set(json, 2, { rack: 'b' }))).toEqual({
    name: 'demo',
    nodes: [nodes[0], { id: 2, rack: 'b' }],
  })
  for (const id of [1, 2]) {
    expect(JSON.parse(remove(json, id))).toEqual({
      name: 'demo',
      nodes: nodes.filter((one) => one.id !== id),
    })
  }
})

test('an edit for an environment changes its own nodes, or else the shared nodes', () => {
  const text = `nodes:
  - id: 1
    address: 10.0.1.11
environments:
  staging:
    nodes: [{ id: 1, address: 10.9.1.11 }]
  production:
`
  expect(set(text, 1, { address: '10.9.1.21' }, 'staging')).toBe(text.replace('10.9.1.11', '10.9.1.21'))
  expect(set(text, 1, { address: '10.0.1.21' }, 'production')).toBe(text.replace('10.0.1.11', '10.0.1.21'))
})

test('removing a node from one environment is refused if other environments share the nodes', () => {
  const text = `aws: {}
nodes: [{ id: 1 }, { id: 2 }, { id: 3 }, { id: 4 }]
environments:
  staging:
    aws: {}
  production:
`
  expect(() => withoutNode(text, 4, 'cluster.yaml', 'staging')).toThrow(
    /cluster.yaml: its nodes are also those of production: .*its own nodes under environments: staging/,
  )
  const own = text.replace('production:', 'production: { nodes: [{ id: 1 }] }')
  expect(withoutNode(own, 4, 'cluster.yaml', 'staging')).toBe(own.replace(', { id: 4 }', ''))
})

test.each([
  ['an alias in place of the node', 'a: &a { id: 1, address: 10.0.1.11 }\nnodes: [*a]\n'],
  ['a value that others refer to', 'nodes:\n  - id: 1\n    address: &a 10.0.1.11\n  - id: 2\n    rack: *a\n'],
  ['no list', 'nodes: { id: 1 }\n'],
  ['a text that is no YAML', 'nodes: [{ id: 1 }\n'],
])('%s is refused', (_, text) => {
  expect(() => set(text, 1, { address: '10.0.1.21' })).toThrow(ProvisionError)
})

test('an unknown node is refused by its id', () => {
  expect(() => set(BLOCK, 4, { rack: 'a' })).toThrow('cluster.yaml has no node 4')
  expect(() => remove(BLOCK, 4)).toThrow('cluster.yaml has no node 4')
})

test('an edit of examples/vms.yaml keeps all other lines', () => {
  const text = readFileSync(path.resolve(import.meta.dirname, '../../../examples/vms.yaml'), 'utf8')
  expect(set(text, 2, { address: '10.0.1.22' })).toBe(text.replace('10.0.1.12', '10.0.1.22'))
  expect(remove(text, 2)).toBe(text.replace(/  - id: 2\n.*\n/, ''))
})

/**
 * Returns a cluster.yaml whose nodes have random layouts, with comments in all possible places. It has three parts: the
 * lines before the nodes, the nodes, and the lines after them.
 */
function anyLayout(
  random: () => number,
  nodes: readonly Record<string, unknown>[],
): readonly [string, string, string] {
  const one = <T>(...choices: readonly T[]): T => choices[Math.floor(random() * choices.length)]!
  const comment = (indent: string): string => one('', '', `${indent}# a: - b, "c"\n`, '\n')
  const behind = (): string => one('', '', ' # x: [y', '  ')
  const quoted = (value: unknown): string => {
    if (typeof value !== 'string') return Array.isArray(value) ? JSON.stringify(value) : String(value)
    return one(JSON.stringify(value), `'${value}'`, value)
  }
  const indent = one('', '  ', '    ')
  const entries = nodes.map((node) => {
    const fields = Object.entries(node)
    if (random() < 0.3) {
      const inner = fields.map(([key, value]) => `${key}: ${quoted(value)}`).join(one(', ', ',\n        '))
      return `${comment(indent)}${indent}- { ${inner} }${behind()}\n`
    }
    const lines = fields.map(([key, value]) => {
      if (!Array.isArray(value) || random() < 0.5) return `${key}: ${quoted(value)}${behind()}\n`
      const items = value.map(
        (item) => `${comment(indent)}${indent}    - ${JSON.stringify(item)}${behind()}\n`,
      )
      return `${key}:${behind()}\n${items.join('')}`
    })
    const first = one('- ', `- # z: -\n${indent}  `)
    return `${comment(indent)}${indent}${first}${lines.join(`${comment(`${indent}  `)}${indent}  `)}`
  })
  return [`name: demo\nnodes:${behind()}\n`, entries.join(''), `${comment('')}accept: [] # end\n`]
}

test('edits and removals give the right content in random layouts, and keep all lines around the nodes', () => {
  for (let seed = 1; seed <= 400; seed += 1) {
    const random = randomFrom(seed)
    const nodes = [1, 2, 3].map((id) => {
      const fields: [string, unknown][] = [
        ['id', id],
        ['address', `10.0.1.${id}`],
        ['rack', 'a'],
        ['hostKeys', KEYS],
      ]
      return Object.fromEntries(
        fields.filter(([key]) => key === 'id' || random() < 0.6).toSorted(() => random() - 0.5),
      )
    })
    const parts = anyLayout(random, nodes)
    const [before, , behind] = parts
    const text = parts.join('')
    const read = (yaml: string): unknown => parseDocument(yaml).toJS()
    expect({ seed, text: read(text) }).toEqual({ seed, text: { name: 'demo', nodes, accept: [] } })
    const id = 1 + Math.floor(random() * 3)
    const fields = { address: '10.0.2.9', hostKeys: ['ssh-ed25519 CCCC'] }
    const after = set(text, id, fields)
    const request = nodes.map((node) => (node['id'] === id ? { ...node, ...fields } : node))
    expect({ seed, text: read(after) }).toEqual({ seed, text: { name: 'demo', nodes: request, accept: [] } })
    const rest = nodes.filter((node) => node['id'] !== id)
    expect({ seed, text: read(remove(text, id)) }).toEqual({
      seed,
      text: { name: 'demo', nodes: rest, accept: [] },
    })
    for (const edited of [after, remove(text, id)]) {
      expect({ seed, start: edited.slice(0, before.length) }).toEqual({ seed, start: before })
      expect({ seed, end: edited.slice(-behind.length) }).toEqual({ seed, end: behind })
    }
  }
})
