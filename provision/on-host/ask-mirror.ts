/** Reads a `MirrorCall` from stdin. Prints lines of progress, and then a `MirrorAnswer`, each as JSON. The arguments are our brokers. */
import process from 'node:process'
import { json } from 'node:stream/consumers'

import { routeTo } from './broker-route.ts'
import { callMirror, type MirrorCall } from './mirror-call.ts'

const call = (await json(process.stdin)) as MirrorCall
const print = (value: unknown): void => void process.stdout.write(`${JSON.stringify(value)}\n`)

// Only a write shows that the operator's connection is lost. A comparison then ends, and a change goes on to its end.
setInterval(() => process.stdout.write('\n'), 5000).unref()
process.stdout.on('error', () => call.command.name === 'verify' && process.exit(1))

print(await callMirror(await routeTo(process.argv.slice(2)), call, print))
