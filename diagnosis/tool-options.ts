/** The connection options of the Kafka commands in findings, for both `doctor` and the console. */
import { shellWord } from '../common/runtime/words.ts'

/** A string is the bootstrap address of a plaintext cluster. */
export type ToolTarget = string | { readonly bootstrap: string; readonly isSecure?: boolean }

export function toolOptions(target: ToolTarget): string {
  if (typeof target === 'string') return toolOptions({ bootstrap: target })
  const config = target.isSecure ? ' --command-config client.properties' : ''
  return `--bootstrap-server ${shellWord(target.bootstrap)}${config}`
}

/** The cluster that a client with these options connects to. */
export function toolTargetOf(client: {
  readonly bootstrap: readonly string[]
  readonly tls?: unknown
  readonly login?: unknown
}): Exclude<ToolTarget, string> {
  return {
    bootstrap: client.bootstrap[0] ?? '',
    isSecure: client.tls !== undefined || client.login !== undefined,
  }
}
