/** The mirror that copies from another cluster. */
import type { MirrorStatus } from '../../common/mirror.ts'
import { call, type NoInput } from './call.ts'

/** The status is null while the mirror of this node does not tell it. */
export const getMirror = call<NoInput, { readonly status: MirrorStatus | null }>('mirror.get', 'view')
