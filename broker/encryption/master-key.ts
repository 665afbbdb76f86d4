/** What a broker needs of a master key, whether it is a file or lives in a key service. */

export interface Wrapping {
  /** Which version of the master key was used. It changes when the master key is rotated. */
  readonly masterVersion: string
  readonly ciphertext: string
}

/** Both methods reject with MasterKeyLostError, or with any other error if the key cannot be used for now. */
export interface MasterKey {
  /** Encrypts a data key of this topic with the latest version. */
  wrap(secret: Buffer, topicId: string): Promise<Wrapping>
  unwrap(wrapping: Wrapping, topicId: string): Promise<Buffer>
}

/** The master key, or the version that is needed, does not exist. To try again does not help. */
export class MasterKeyLostError extends Error {
  override readonly name = 'MasterKeyLostError'
}
