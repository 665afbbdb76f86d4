/** Says why a broker has taken a log directory offline, by the code of the error in its log. */
import type { Problem } from '../../diagnosis/known-problems.ts'
import { fix } from '../../diagnosis/steps.ts'
import { inLine } from '../../diagnosis/words.ts'
import { USER } from '../commands/host-layout.ts'
import { parseLine } from '../commands/log-line.ts'
import { quote } from '../commands/shell.ts'
import { DISKS_PAGE } from '../commands/data-disks.ts'
import type { SeenNode } from './facts.ts'

const MAX_PATH_CHARS = 300

/** Empty if the log does not tell. */
export function whyOffline(node: SeenNode, folder: string): Partial<Problem> {
  const failure = node.host.lastWords
    .map(({ text }) => parseLine(text))
    .findLast(
      ({ level, fields }) =>
        level === 'error' && `${String(fields['directory'])}/`.startsWith(`${folder}/`) && fields['err'],
    )
  const { err, file = err?.path ?? folder } = (failure?.fields ?? {}) as {
    file?: string
    err?: NodeJS.ErrnoException
  }
  const restart = `npm run provision -- restart --node ${node.id}`
  switch (err?.code ?? '') {
    case 'ENOENT':
      return {
        cause: `${inLine(file, MAX_PATH_CHARS)} is missing. It was deleted, moved or unmounted while the broker ran.`,
        ...fix`keep clean-up jobs away from ${folder}, then: [[${restart}]]`,
      }
    case 'EACCES':
      return {
        kind: 'permission-denied',
        cause: `the user ${USER} may not use ${inLine(file, MAX_PATH_CHARS)}.`,
        ...fix`[[${node.ssh} -- sudo chown -hR ${USER}:${USER} ${quote(quote(folder))}]]; then: [[${restart}]]`,
      }
    case 'EIO':
    case 'EROFS':
      return failingDisk(node)
    default:
      return {}
  }
}

/** For an error that the kernel has reported. */
export function failingDisk({ id, ssh }: SeenNode): Partial<Problem> {
  return {
    cause: 'a read, a write or a sync on the disk failed.',
    ...fix`[[${ssh} -- sudo dmesg --level=err,warn | tail]]. If the disk is dead: [[npm run provision -- stop --node ${id}]], then ${DISKS_PAGE}, "A disk is dead"`,
  }
}
