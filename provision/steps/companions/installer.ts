/** The half of a companion's description that says what its hosts get. Only `companion`, `files` and `grants` are required. */
import type { MetadataImage } from '../../../broker/metadata/image.ts'
import type { Companion } from '../../cluster-file/companions/companion.ts'
import type { InventoryNode } from '../../cluster-file/inventory.ts'
import type { HostsTarget } from '../../hosts/fleet.ts'
import type { Node } from '../../hosts/node.ts'
import type { Grant } from '../../plan/connect-rights.ts'
import type { KeptSecrets } from '../../secrets/service-secrets.ts'
import type { UsersDifference } from '../../users/differences.ts'
import type { CompanionHost, NodeChange } from '../companion.ts'
import type { AuthorityPlace } from '../../certificates/authority.ts'

/** What a companion must have on all hosts. */
export interface Wanted<Desired = object> {
  readonly cluster: string
  readonly nodes: readonly InventoryNode[]
  /** The hosts keep a copy. So a verb can update the companion after a change of addresses, and apply no edit of cluster.yaml. */
  readonly desired: Desired
  /** Each of these counts unless a host has a newer one. */
  readonly secrets: KeptSecrets
  /** The operator's own key and certificate, as PEM. Without it, the hosts keep theirs. */
  readonly certificate?: string | undefined
  /** Where the cluster's authority is. Only a certificate for programs needs it. */
  readonly authority?: AuthorityPlace
  readonly renewsCertificate?: boolean
}

export interface CompanionFile {
  /** Its path in the companion's folder. */
  readonly name: string
  readonly text: string
  /** On a host only root can read it, and systemd hands it to the service. */
  readonly isSecret?: true
  /** A plan shows these words in the place of the lines. They are part of the unit's digest, so other words restart the service. */
  readonly shownAs?: string
}

/** Where a companion runs: on a host, or on this machine. */
export interface Place {
  readonly cluster: string
  readonly address: string
  /** Java's settings of its client, with the login. */
  readonly kafka: Readonly<Record<string, string>>
  readonly secrets: KeptSecrets
  readonly stateFolder: string
  /** Where the running service finds one of its files. */
  readonly pathOf: (file: Pick<CompanionFile, 'name' | 'isSecret'>) => string
}

export interface HostPlace extends Place, CompanionHost, Pick<Wanted, 'nodes'> {
  /** Undefined on a cluster without security. */
  readonly login: Readonly<Record<string, string>> | undefined
}

export interface Scene<Own extends Wanted> {
  /** Null if the cluster must not have the companion. */
  readonly wanted: Own | null
  /** The desired state of the last `apply`. */
  readonly kept: Own['desired'] | undefined
  readonly hosts: readonly CompanionHost[]
  readonly secrets: KeptSecrets
  readonly isSecure: boolean
  readonly image: MetadataImage | undefined
  readonly ofUser: readonly UsersDifference[]
}

/** Work for the whole cluster before and after the hosts change, and what the operator must know. */
export interface Besides {
  readonly first?: readonly NodeChange[]
  readonly last?: readonly NodeChange[]
  readonly remarks?: readonly string[]
  readonly weakened?: readonly string[]
}

export interface Installer<Own extends Wanted = Wanted> {
  readonly companion: Companion
  /** A copy of the desired state that lacks one of these keys is damaged. */
  readonly requiredKeys?: readonly string[]
  /** If false, a plan does not show the lines of the desired state. */
  readonly showsDesired?: false
  /** Folders in the companion's folder. */
  readonly folders?: readonly string[]
  /** One of them is the `settingsFile`. The secrets get their file by themselves, unless the service must read it. */
  files(desired: Own['desired'], place: HostPlace): CompanionFile[]
  /** With this, the local cluster runs the companion if its services.yaml has the keys. It is usually the same as `files`. */
  localFiles?(desired: Own['desired'], place: Place): CompanionFile[]
  /** Reads the secrets that services.yaml refers to. They replace the `kept` ones of the same names. Throws ProvisionError. */
  localSecrets?(desired: Own['desired'], servicesFile: string, kept: KeptSecrets): Promise<KeptSecrets>
  /** Throws ProvisionError if the cluster still needs the companion, although `file` no longer has it. */
  refuseRemoval?(file: string, image: MetadataImage | undefined): void
  /** The rights of its Kafka user. */
  grants(desired: Own['desired']): readonly Grant[]
  /** For a desired state that needs more than `companion.desired`, such as other files. Throws ProvisionError. */
  wanted?(target: HostsTarget, isSecure: boolean): Promise<Own | null>
  /** The hosts must remember that a default companion is off. */
  isOff?(desired: Own['desired']): boolean
  /** Undefined without TLS. The certificate is for the node's address and host name, and for `names`. For programs, all nodes share an issuer. */
  certificate?(
    desired: Own['desired'],
    place: HostPlace,
  ):
    | { readonly names?: readonly string[]; readonly isOwn?: boolean; readonly isForPrograms?: true }
    | undefined
  /** Waits until a started service works, in the place of `healthPort`. Throws ProvisionError. */
  awaitReady?(node: Node): Promise<unknown>
  besides?(scene: Scene<Own>): Promise<Besides> | Besides
}
