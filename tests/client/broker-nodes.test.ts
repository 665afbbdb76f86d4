import { brokersByNode } from '../../client/broker-nodes.ts'

function nodesOf(...brokers: readonly `${number}@${string}:${number}`[]): number[][] {
  return brokersByNode(
    brokers.map((text) => {
      const [id, host, port] = text.split(/[@:]/)
      return { nodeId: Number(id), host: host!, port: Number(port) }
    }),
  )
}

test('brokers share a node if they have one host, and their ports differ like their ids', () => {
  expect(nodesOf('1002@b:10092', '2@b:9092', '2001@a:11092', '1@a:9092')).toEqual([
    [1, 2001],
    [2, 1002],
  ])
  expect(nodesOf('1001@a:10092', '2001@a:11092')).toEqual([[1001, 2001]])
})

test('other brokers are nodes of their own', () => {
  expect(nodesOf('1@a:9092', '1001@b:10092', '2001@a:9093', '2@a:9094')).toEqual([[1], [2], [1001], [2001]])
})
