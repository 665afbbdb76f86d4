/** Where everything of a node lies on its host: the user, folders, files, services and ports. */
import { UNIT_FOLDER } from './units.ts'

export const USER = 'kafka'
export const USER_HOME = '/home/kafka'
/** The folder of releases, settings and output. Root owns it, so that a broker cannot change what it runs. */
export const HOME = `${USER_HOME}/kafka`
export const CONFIG_FOLDER = `${HOME}/config`
export const CONFIG_ACCESS = { owner: `root:${USER}`, mode: '0750' } as const
/** A link to Kafka's tools in a release. */
export const TOOLS_FOLDER = `${HOME}/bin`
/** The folder of a node's first data disk. data-disks.ts has the others. */
export const LOG_FOLDER = `${USER_HOME}/logs`
/** An empty file beside the records of a secure cluster. It outlives the settings, which `destroy` removes. */
export const SECURE_MARK = `${LOG_FOLDER}/secure-cluster`
export const LOG_ACCESS = { owner: `${USER}:${USER}`, mode: '0750' } as const
export const QUORUM_FOLDER = `${USER_HOME}/quorum`
export const BACKUP_FOLDER = `${USER_HOME}/backups`
export const QUORUM_UNIT = 'quorum.service'
export const BROKER_UNIT = 'broker.service'
export const ROTATION_TIMER = 'log-rotation.timer'
export const OUTPUT_FILES = {
  [BROKER_UNIT]: `${HOME}/kafka.log`,
  [QUORUM_UNIT]: `${HOME}/quorum.log`,
} as const
/** The settings that each service reads when it starts. */
export const CONFIG_FILES = {
  [BROKER_UNIT]: `${CONFIG_FOLDER}/server.properties`,
  [QUORUM_UNIT]: `${CONFIG_FOLDER}/quorum.json`,
} as const
/**
 * All files with which services are started, besides the release. A host keeps them when another release replaces
 * theirs.
 */
export const STARTED_WITH: readonly string[] = [
  ...Object.values(CONFIG_FILES),
  `${UNIT_FOLDER}/${BROKER_UNIT}`,
  `${UNIT_FOLDER}/${QUORUM_UNIT}`,
]
/** For files that the services may read, but not write. */
export const READABLE = { owner: `root:${USER}`, mode: '0640' } as const
export const ROOT_ONLY = { owner: 'root:root', mode: '0600' } as const
export const CERTIFICATES_FOLDER = `${CONFIG_FOLDER}/certificates`
/**
 * PEM files: the trusted authorities, and the certificates with private keys of the quorum member and of the broker.
 */
export const CERTIFICATE_FILES = {
  trust: `${CERTIFICATES_FOLDER}/ca.pem`,
  [QUORUM_UNIT]: `${CERTIFICATES_FOLDER}/quorum.pem`,
  [BROKER_UNIT]: `${CERTIFICATES_FOLDER}/broker.pem`,
} as const
/** PEM files that only some secure clusters have: the users' authority, and the operator's own certificate with its key. */
export const CLIENT_CERTIFICATE_FILES = {
  usersTrust: `${CERTIFICATES_FOLDER}/users-ca.pem`,
  forClients: `${CERTIFICATES_FOLDER}/for-clients.pem`,
} as const
/** Only a cluster with a bucket has these. */
export const BUCKET_FILES = {
  loginFile: `${CONFIG_FOLDER}/bucket-login`,
  authority: `${CONFIG_FOLDER}/bucket-ca.pem`,
  recipientsFile: `${CONFIG_FOLDER}/bucket-recipients.txt`,
} as const
export const BUCKET_PROGRAM = 'provision/on-host/ask-bucket.ts'

/** What commands must know of a companion. A host without `settings` does not have our service. */
export interface Companion {
  readonly unit: string
  /** Its Unix user, Kafka user and client id. */
  readonly user: string
  readonly settings: string
}

export interface CompanionLayout extends Companion {
  readonly unitFile: string
  readonly folder: string
  /** What cluster.yaml said of it at the last `apply`. */
  readonly desiredPath: string
  /** With the time at which each secret was set. */
  readonly secretsPath: string
  /** The only lasting folder in which it can write. */
  readonly stateFolder: string
  /** With `DynamicUser`, systemd keeps the state here, and `stateFolder` is a link. */
  readonly privateFolder: string
  readonly output: string
}

export function companionLayout(name: string, settingsFile: string): CompanionLayout {
  const user = `brokerkit-${name}`
  const folder = `/etc/${user}`
  return {
    unit: `${name}.service`,
    unitFile: `${UNIT_FOLDER}/${name}.service`,
    user,
    folder,
    settings: `${folder}/${settingsFile}`,
    desiredPath: `${folder}/from-cluster-file.json`,
    secretsPath: `${folder}/secrets.json`,
    stateFolder: `/var/lib/${user}`,
    privateFolder: `/var/lib/private/${user}`,
    output: `${HOME}/${name}.log`,
  }
}

const CONSOLE = companionLayout('console', 'console.json')
export const {
  unit: CONSOLE_UNIT,
  stateFolder: CONSOLE_STATE_LINK,
  privateFolder: CONSOLE_STATE_FOLDER,
} = CONSOLE
export const CONSOLE_FILES = {
  desired: CONSOLE.desiredPath,
  settings: CONSOLE.settings,
  secrets: CONSOLE.secretsPath,
  certificate: `${CONSOLE.folder}/page.pem`,
} as const
const CONNECT = companionLayout('connect', 'worker.properties')
export const { unit: CONNECT_UNIT, stateFolder: CONNECT_STATE_FOLDER } = CONNECT
export const CONNECT_FILES = {
  desired: CONNECT.desiredPath,
  settings: CONNECT.settings,
  /** `references` and `restUsers` follow from it. */
  secrets: CONNECT.secretsPath,
  references: `${CONNECT.folder}/secrets.properties`,
  restUsers: `${CONNECT.folder}/rest-users.properties`,
  trust: `${CONNECT.folder}/ca.pem`,
} as const
export const CONNECT_PLUGINS = `${CONNECT.folder}/plugins`
/** Tells the console the users and topics of cluster.yaml. */
export const MANAGED_FILE = '/var/lib/brokerkit/managed.json'
export const CHECK_PROGRAM = 'provision/watch/host-check-main.ts'
/** Tells the consoles which nodes a run restarts or stops. */
export const PLANNED_FILE = '/run/brokerkit-planned.json'
/** The port of the listener BROKERS, which only secure clusters have. */
export const BROKERS_PORT = 9091
export const PORTS = { [BROKER_UNIT]: [9092], [QUORUM_UNIT]: [2379, 2380] } as const

/** The port through which a node's first broker replicates. */
export function replicationPort(isSecure: boolean): number {
  return isSecure ? BROKERS_PORT : PORTS[BROKER_UNIT][0]
}

export type Unit = typeof QUORUM_UNIT | typeof BROKER_UNIT
export type UnitTexts = Readonly<Record<Unit, string>>

/** The name of a node's quorum member. */
export function memberName(node: number): string {
  return `node-${node}`
}

/** Names the server.properties of the broker beside a tool. */
export const PROPERTIES_VARIABLE = 'BROKERKIT_SERVER_PROPERTIES'

/** The BROKERKIT_METRICS_FOLDER of broker.service. */
export const METRICS_SOCKETS_FOLDER = '/run/brokerkit-broker'
