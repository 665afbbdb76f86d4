import { readdirSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import {
  ClusterFileError,
  parseClusterFile,
  readClusterFile,
} from '../../../provision/cluster-file/cluster-file.ts'

const THREE_VMS = `name: demo
nodes:
  - { id: 1, address: 10.0.0.1 }
  - { id: 2, address: 10.0.0.2 }
  - { id: 3, address: 10.0.0.3 }
`
const AWS = `name: demo
nodes: [{ id: 1 }, { id: 2 }, { id: 3 }]
aws:
  region: eu-central-1
  sshFrom: [203.0.113.0/24]
`

/** Returns the lines of the error that a text causes. */
function mistakes(text: string): string[] {
  try {
    parseClusterFile(text, '/somewhere/cluster.yaml')
  } catch (error) {
    if (error instanceof ClusterFileError) return error.message.split('\n')
    throw error
  }
  return []
}

describe('a valid cluster.yaml', () => {
  const examples = readdirSync(path.resolve('examples')).filter(
    (name) => name.endsWith('.yaml') && !name.startsWith('compose'),
  )
  test.each(examples)('is in examples/%s', async (example) => {
    const file = await readClusterFile(`examples/${example}`)
    expect(file.nodes.map(({ id }) => id)).toEqual([1, 2, 3])
  })

  test('gets defaults for the keys that it leaves out', () => {
    expect(parseClusterFile(THREE_VMS, '/somewhere/cluster.yaml')).toEqual({
      path: '/somewhere/cluster.yaml',
      name: 'demo',
      nodes: [1, 2, 3].map((id) => ({ id, address: `10.0.0.${id}` })),
      listeners: {},
      ssh: { knownHosts: path.join(os.homedir(), '.ssh/known_hosts') },
      broker: { settings: {}, processes: 'auto', memoryMiB: 5120 },
      quorum: { memoryMiB: 1024 },
      kafkaUser: {},
      accept: [],
    })
  })

  test('names files relative to its own folder or to the home folder', () => {
    const { ssh, aws } = parseClusterFile(
      `${AWS}ssh: { identityFile: ./keys/id, knownHosts: ~/known }\n`,
      '/somewhere/c.yaml',
    )
    expect(ssh.identityFile).toBe('/somewhere/keys/id')
    expect(ssh.knownHosts).toBe(path.join(os.homedir(), 'known'))
    expect(aws?.publicKeyFile).toBe('/somewhere/keys/id.pub')
  })

  test('may reuse a value through an alias, and each use gets its own defaults', () => {
    const text = `${AWS}  clientsFrom: &office [10.20.0.0/16]\n  dataVolume: &disk { sizeGiB: 40 }\n`
    const aliased = text.replace('[203.0.113.0/24]', '&home [203.0.113.0/24]')
    const { aws } = parseClusterFile(`${aliased}  rootVolume: *disk\n`, '/x/cluster.yaml')
    expect(aws).toMatchObject({ rootVolume: { sizeGiB: 40 }, dataVolume: { sizeGiB: 40, iops: 3000 } })
  })

  test('may have numbers and booleans in quotes', () => {
    const text = `${THREE_VMS.replace('id: 1', 'id: "1"')}broker: { memoryMiB: "4096" }\nkafkaUser: { sudo: 'false' }\n`
    const { nodes, broker, kafkaUser } = parseClusterFile(text, '/somewhere/c.yaml')
    expect(nodes[0]!.id).toBe(1)
    expect(broker.memoryMiB).toBe(4096)
    expect(kafkaUser.sudo).toBe(false)
  })

  test('keeps broker settings as text, whatever type YAML gives them', () => {
    const { broker } = parseClusterFile(
      `${THREE_VMS}broker: { settings: { log.retention.hours: 72, log.retention.ms: 9223372036854775807, delete.topic.enable: false, num.partitions: 3 } }\n`,
      '/somewhere/c.yaml',
    )
    expect(broker.settings).toEqual({
      'log.retention.hours': '72',
      'log.retention.ms': '9223372036854775807',
      'delete.topic.enable': 'false',
      'num.partitions': '3',
    })
  })
})

describe('cluster.yaml is refused, with the place of the mistake, for', () => {
  test('a node id that is used twice', () => {
    expect(mistakes(THREE_VMS.replace('id: 3', 'id: 2'))).toEqual([
      'cluster.yaml:5:11: nodes[2].id: 2 is used twice; node ids must be unique',
    ])
  })

  test('an unknown key, with the most similar known key', () => {
    expect(mistakes(THREE_VMS.replace('2, address', '2, adress'))).toContain(
      'cluster.yaml:4:14: nodes[1].adress: unknown key; did you mean address?',
    )
  })

  test('an unknown key that is similar to none, with the list of known keys', () => {
    expect(mistakes(`${THREE_VMS}kafkaUser: { shell: bash }\n`)).toEqual([
      'cluster.yaml:6:14: kafkaUser.shell: unknown key; known here: sudo',
    ])
  })

  test('several mistakes at once', () => {
    expect(mistakes(`${THREE_VMS}ssh: { port: 70000 }\naccept: [corse]\n`)).toEqual([
      'cluster.yaml:6:14: ssh.port: must be <= 65535 (the port of sshd, 1 to 65535; default: the one in ~/.ssh/config, or 22)',
      'cluster.yaml:7:10: accept[0]: "corse" is not one of os, cores, memory, disk, clock, names, public; did you mean cores?',
    ])
  })

  test('settings that the broker does not have, cannot read, or gets from elsewhere', () => {
    const settings = [
      'num.partition: 3',
      'num.partitions: many',
      'log.dirs: /data',
      'zookeeper.connect: x',
      'own.key: 1',
    ]
    const lines = settings.map((line) => `    ${line}\n`).join('')
    expect(mistakes(`${THREE_VMS}broker:\n  settings:\n${lines}`)).toEqual([
      'cluster.yaml:8:20: broker.settings["num.partition"]: is unknown; did you mean num.partitions?',
      expect.stringMatching(/^cluster\.yaml:9:21: broker\.settings\["num\.partitions"\]: many: /),
      expect.stringMatching(/^cluster\.yaml:10:15: .*follows from each node's own entry/),
      expect.stringMatching(/^cluster\.yaml:11:24: .*has no effect: there is no ZooKeeper/),
      expect.stringMatching(/^cluster\.yaml:12:14: .*is not a broker setting/),
    ])
  })

  test('a missing key', () => {
    expect(mistakes(AWS.replace('  sshFrom: [203.0.113.0/24]\n', ''))).toEqual([
      expect.stringMatching(
        /^cluster\.yaml:4:3: aws\.sshFrom is missing: the address ranges that may reach port 22/,
      ),
    ])
  })

  test('a key without a value', () => {
    expect(mistakes(THREE_VMS.replace('name: demo', 'name:'))).toEqual([
      expect.stringMatching(
        /^cluster\.yaml:1:\d+: name: an empty value is not a string \(the cluster's name/,
      ),
    ])
  })

  test('a number where text is required', () => {
    expect(mistakes(`${THREE_VMS}quorum: { etcd: { version: 3.6, sha256: { x64: abc } } }\n`)).toEqual([
      'cluster.yaml:6:28: quorum.etcd.version: 3.6 is not a string; put it in quotes (an etcd release, for example 3.6.5)',
      'cluster.yaml:6:48: quorum.etcd.sha256.x64: "abc" is not valid (64 hexadecimal digits)',
    ])
  })

  test.each([
    ['a: [', /^cluster\.yaml:1:5: .*must be sufficiently indented and end with a \]/],
    ['name: a\nname: b\n', /^cluster\.yaml:2:1: Map keys must be unique, and name is set further up/],
    ['name: demo\nnodes: *n\n', /^cluster\.yaml:2:8: \*n is an undefined alias: there is no &n before it/],
    ['name: &a [*a]\n', /^cluster\.yaml:1:1: its aliases cannot be resolved/],
    ['name: a\n---\nname: b\n', /^cluster\.yaml:2:1: a second document begins here/],
    [`${THREE_VMS}? [a]\n: 1\n`, /^cluster\.yaml:1:1: \["\[ a \]"\]: unknown key/],
    ['a: [ # Marc’s', /^cluster\.yaml:1:\d+: .*must be sufficiently indented/],
    ['', /^cluster\.yaml:1:1: the file is empty: delete it, and npm run provision -- init writes one$/],
    ['# nothing yet\n', /: the file is empty: /],
    [
      `${THREE_VMS}ssh:\n\tport: 22\n`,
      /^cluster\.yaml:7:1: the line is indented with a tab; YAML needs spaces$/,
    ],
    [
      'name: demo\nnodes:\n\t- id: 1\n    address: 10.0.0.1\nssh:\n  port: 22\n',
      /:3:1: the line is indented with a tab/,
    ],
    [`${THREE_VMS}ssh:\n  user: me\n\tport: 22\n`, /^cluster\.yaml:8:1: the line is indented with a tab/],
    [THREE_VMS.replace('name: ', 'name:'), /^cluster\.yaml:1:1: a space is missing after "name:"$/],
    ['name:demo', /^cluster\.yaml:1:1: the file: a space is missing after "name:"$/],
    [`${THREE_VMS}ssh:\n  port:22\n`, /^cluster\.yaml:7:3: ssh: a space is missing after "port:"$/],
    [
      THREE_VMS.replace('name: ', 'name:\u00A0'),
      /^cluster\.yaml:1:6: a no-break space \(U\+00A0\) is not a space/,
    ],
    [
      `${THREE_VMS}ssh:\n  port:\u00A022\n`,
      /^cluster\.yaml:7:3: ssh: a no-break space \(U\+00A0\) is not a space/,
    ],
    [
      `${THREE_VMS}ssh:\n  \u200Bport: 22\n`,
      /^cluster\.yaml:7:3: ssh\["\u200Bport"\]: the character U\+200B is/,
    ],
    [
      THREE_VMS.replace('demo', '“demo”'),
      /^cluster\.yaml:1:7: name: “ is not a quote in YAML: type " in its place$/,
    ],
    [
      THREE_VMS.replace('demo', 'Demo'),
      /^cluster\.yaml:1:7: name: "Demo" is not valid \(.*lower-case letters/,
    ],
    [THREE_VMS.replace(/ {2}- \{ id: 3.*\n/, ''), /^cluster\.yaml:3:3: nodes: there are 2; .* needs 3 or 5/],
    [
      THREE_VMS.replace('10.0.0.3', '10.0.0.1'),
      /nodes\[2\]\.address: 10\.0\.0\.1 is used twice; each node needs its own/,
    ],
    [THREE_VMS.replace('10.0.0.3', '127.0.0.1'), /^cluster\.yaml:5:23: .* cannot reach 127\.0\.0\.1/],
    [
      THREE_VMS.replace('10.0.0.3', 'node-c'),
      /^cluster\.yaml:5:23: nodes\[2\]\.address: node-c is not an IP address/,
    ],
    [
      THREE_VMS.replace('10.0.0.3', '10.0.0.3, hostName: broker_3'),
      /^cluster\.yaml:5:43: nodes\[2\]\.hostName: "broker_3" is not valid \(a DNS name/,
    ],
    [THREE_VMS.replace(', address: 10.0.0.3', ''), /^cluster\.yaml:5:5: nodes\[2\]: the node has no address/],
    [
      `${THREE_VMS}quorum: { etcd: { file: ./etcd, version: 3.6.1 } }`,
      /^cluster\.yaml:6:17: quorum\.etcd: give either/,
    ],
    [`${THREE_VMS}quorum: { etcd: { version: 3.6.1 } }`, /quorum\.etcd: give version and sha256/],
  ])('%j', (text, message) => {
    expect(mistakes(text)).toEqual([expect.stringMatching(message)])
  })

  test('the fence of a code block that was pasted with the file', () => {
    expect(mistakes(`\`\`\`yaml\n${THREE_VMS}\`\`\`\n`)).toEqual([
      'cluster.yaml:1:1: ``` is the fence of a code block, which is not part of the file: remove the line',
      'cluster.yaml:7:1: ``` is the fence of a code block, which is not part of the file: remove the line',
    ])
  })

  test('a missing file, with the command that writes one', async () => {
    await expect(readClusterFile('/nowhere/cluster.yaml')).rejects.toThrow(
      '/nowhere/cluster.yaml: there is no such file; npm run provision -- init writes one, and examples/ has others',
    )
  })
})

test('cluster.yaml may not take sudo away from the user that provisioning logs in as', () => {
  const file = 'name: demo\nnodes: [{ id: 1, address: 10.0.0.1 }]\nssh: { user: kafka }\n'
  expect(mistakes(file)).toEqual([])
  expect(mistakes(`${file}kafkaUser: { sudo: false }\n`)).toEqual([
    expect.stringContaining('ssh.user: kafkaUser.sudo: false takes sudo away from kafka'),
  ])
})

describe('machines on AWS', () => {
  const aws = (line: string): string => `${AWS}  ${line}\n`

  test('may have fixed addresses in subnets that exist', () => {
    const text = AWS.replace('id: 2', 'id: 2, address: 10.0.0.2')
    expect(mistakes(`${text}  subnetIds: [subnet-0123456789abcdef0]\n`)).toEqual([])
  })

  test.each(['0.0.0.0/0', '10.0.0.0/0', '128.0.0.0/1'])(
    'are not opened to the whole internet without allowAnywhere: %s',
    (range) => {
      expect(mistakes(AWS.replace('203.0.113.0/24', '0.0.0.0/0'))).toEqual([
        'cluster.yaml:5:13: aws.sshFrom[0]: 0.0.0.0/0 is the whole internet; name your own range, or set allowAnywhere: [ssh] if you mean it',
      ])
      expect(mistakes(aws(`clientsFrom: [${range}]`))).toHaveLength(1)
    },
  )

  test('are opened to the whole internet for the services in allowAnywhere', () => {
    const open = AWS.replace('203.0.113.0/24', '0.0.0.0/0')
    expect(mistakes(`${open}  allowAnywhere: [ssh]\n`)).toEqual([])
    expect(mistakes(`${open}  allowAnywhere: [clients]\n`)).toHaveLength(1)
  })

  test.each([
    [aws('clientsFrom: [10.0.0.1]'), /clientsFrom\[0\]: "10\.0\.0\.1" is not .* write 10\.0\.0\.1\/32/],
    [aws('clientsFrom: [10.0.0.1/8]'), /host bits set; the range is 10\.0\.0\.0\/8/],
    [aws('clientsFrom: [10.0.0.0/40]'), /prefix length must be 0 to 32/],
    [
      aws('permissionsBoundary: boundary'),
      /aws\.permissionsBoundary: "boundary" is not valid .*example arn:aws:iam::/,
    ],
    [
      aws('clientsFrom: [sg-eks]'),
      /aws\.clientsFrom\[0\]: "sg-eks" is neither the id of a security group, such as sg-0/,
    ],
    [AWS.replace('203.0.113.0/24', 'sg-01234567'), /aws\.sshFrom\[0\]: "sg-01234567" is not an IPv4 range/],
    [aws('volumeKmsKey: volumes'), /aws\.volumeKmsKey: "volumes" is not valid .*alias\/NAME, a key id/],
    [
      aws('volumeKmsKey: arn:aws:kms:us-east-1:123456789012:alias/a'),
      /aws\.volumeKmsKey: arn:\S+ is in us-east-1; .* own region, eu-central-1/,
    ],
    [AWS.replace('203.0.113.0/24', ''), /aws\.sshFrom: \[\] closes port 22, .* aws\.sessionManager: true/],
    [aws('vpcCidr: 10.0.0.0/8'), /vpcCidr: 10\.0\.0\.0\/8 is not between \/16 and \/24/],
    [aws('dataVolume: { iops: 6000, sizeGiB: 10 }'), /dataVolume\.iops: 6000 is too much for 10 GiB/],
    [aws('dataVolume: { throughputMiBps: 1000 }'), /throughputMiBps: 1000 needs at least 4000 iops/],
    [
      AWS.replace('id: 2', 'id: 2, address: 10.0.0.2'),
      /^cluster\.yaml:2:38: nodes\[1\]\.address: with an aws section the stack decides/,
    ],
    [
      aws('subnetIds: [subnet-0123456789abcdef0]\n  vpcId: vpc-0123456789abcdef0'),
      /^cluster\.yaml:7:10: aws\.vpcId: is derived from aws\.subnetIds/,
    ],
    [
      AWS.replace('id: 2', 'id: 2, address: a-name') + '  subnetIds: [subnet-0123456789abcdef0]\n',
      /^cluster\.yaml:2:38: nodes\[1\]\.address: a-name is not an IP address/,
    ],
    [aws('subnetIds: [subnet-1]'), /^cluster\.yaml:6:15: aws\.subnetIds\[0\]: "subnet-1" is not valid/],
    [
      aws('keyName: mine\n  publicKeyFile: id.pub'),
      /aws\.publicKeyFile: no key pair is created if aws\.keyName/,
    ],
    [
      aws('instanceProfile: mine\n  sessionManager: true'),
      /aws\.sessionManager: .* decided by aws\.instanceProfile/,
    ],
    [aws('privateDns: { zoneId: Z0123 }'), /aws\.privateDns\.zoneId: give the zone's domain name too/],
    [aws('snapshots: { at: "3:00" }'), /aws\.snapshots\.at: "3:00" is not valid \(the time of day in UTC/],
    [
      aws('alarms: { notify: [me@example.com] }'),
      /notify\[0\]: "me@example\.com" is not valid \(an SNS topic/,
    ],
    [
      aws('state: { key: x }'),
      /^cluster\.yaml:6:10: aws\.state\.bucket is missing: an S3 bucket that exists/,
    ],
    [`${AWS}ssh: { port: 2222 }\n`, /ssh\.port: the machines that the stack makes listen on 22/],
  ])('are refused with a mistake in cluster.yaml: %j', (text, message) => {
    expect(mistakes(text)).toEqual([expect.stringMatching(message)])
  })
})
