/**
 * The program that a container runs: `node container/main.ts [ROOT]`. It becomes the broker that the variables describe
 * (docs/containers.md). ROOT is for trying it without a container: the image's fixed paths are then below that folder.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { type Config, loadConfig } from '../broker/config/config.ts'
import { usesTls } from '../broker/config/listeners.ts'
import { askedLogLevel, runBroker } from '../broker/run.ts'
import { brokerStartLine, controllerStartLine } from '../cli/servers/start-line.ts'
import { createLogger, type Logger } from '../common/runtime/logger.ts'
import { addressesFileOf, addressesForTools, isEveryAddress } from './addresses.ts'
import { checkWritable, formatIfUnused, refuseKafkaVolume, writeSettingsCopy } from './data.ts'
import type { EtcdMember } from './etcd-member.ts'
import { createFirstTopics } from './first-topics.ts'
import type { Probe } from './health.ts'
import { readyFileOf, thisMachine } from './machine.ts'
import { applyPasswords } from './passwords.ts'
import { type Plan, planOf } from './plan.ts'
import { runAsRegistry, wantsRegistry } from './schemas.ts'

const machine = thisMachine(process.argv[2] ?? '')
const readyFile = readyFileOf(machine.root)

async function main(): Promise<void> {
  rmSync(readyFile, { force: true })
  if (wantsRegistry(process.env)) return reportReady(await runAsRegistry(process.env))
  const logger = createLogger(askedLogLevel())
  const plan = planOf(process.env, machine)
  const { broker } = plan
  for (const note of plan.notes) logger.info({}, note)
  for (const warning of plan.warnings) logger.warn({}, warning)
  refuseKafkaVolume(plan)
  for (const directory of plan.directories) checkWritable(directory)
  if (broker === undefined) return runAlone((await memberOf(plan, logger))!, plan.member!.own.id, logger)
  const config = loadConfig(Object.fromEntries(broker.settings), { file: 'variables' })
  if (broker.jaasFile !== undefined)
    process.env['KAFKA_OPTS'] =
      `${process.env['KAFKA_OPTS'] ?? ''} -Djava.security.auth.login.config=${broker.jaasFile}`
  if (broker.noKeyFiles !== undefined) process.env['BROKERKIT_NO_KEY_FILES'] = broker.noKeyFiles
  writeJson(addressesFileOf(machine.root), addressesForTools(config))
  writeSettingsCopy(broker, machine)
  await formatIfUnused(broker, config, logger)
  const server = await runBroker({
    loadSettings: () => config,
    logger,
    companion: await memberOf(plan, logger),
  })
  if (server === undefined) return
  await applyPasswords(broker.passwords, config.logDirs[0]!, server.metadata, logger)
  // The topics may need brokers that start only after this line.
  logger.info({}, brokerStartLine(config.brokerId))
  await createFirstTopics(broker.topics, server.topics, logger)
  reportReady(probeOf(config))
}

async function memberOf({ member }: Plan, logger: Logger): Promise<EtcdMember | undefined> {
  return member && (await import('./etcd-member.ts')).startMember(member, logger)
}

/** Runs a node that is only a controller. */
async function runAlone(member: EtcdMember, nodeId: number, logger: Logger): Promise<void> {
  for (const signal of ['SIGTERM', 'SIGINT'])
    process.on(signal, () => void member.stop().then(() => process.exit(0)))
  reportReady({ ...member.address, speaks: 'http' })
  logger.info({}, controllerStartLine(nodeId))
  throw await member.failure
}

/** A listener without TLS is best, because the check then needs no certificate. */
function probeOf({ listeners }: Config): Probe {
  const plain = listeners.find(({ securityProtocol }) => !usesTls(securityProtocol))
  const { host, port } = plain ?? listeners[0]!
  return { host, port, speaks: plain === undefined ? 'tls' : 'kafka' }
}

function reportReady(probe: Probe): void {
  writeJson(readyFile, { ...probe, host: isEveryAddress(probe.host) ? '127.0.0.1' : probe.host })
}

function writeJson(file: string, value: object): void {
  mkdirSync(path.dirname(file), { recursive: true })
  writeFileSync(file, JSON.stringify(value))
}

await main().catch((error: Error) => {
  process.stderr.write(`The container cannot run: ${error.message}\n`)
  process.exit(1)
})
