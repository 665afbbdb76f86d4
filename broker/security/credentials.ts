/** Users' passwords, as the broker has them in its image. */
import type { MetadataImage } from '../metadata/image.ts'
import type { ScramCredential, ScramMechanism } from '../../common/security/scram.ts'

export function credentialOf(
  image: Pick<MetadataImage, 'credentials'>,
  user: string,
  mechanism: ScramMechanism,
): ScramCredential | undefined {
  return image.credentials.get(user)?.get(mechanism)
}
