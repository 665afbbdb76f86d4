/** Reads the versions of etcd on a node: that of the quorum's data, and that of the program in each release. */
import { asRoot, script, type Command } from './shell.ts'

export interface FoundEtcds {
  /**
   * The cluster version in the data: the highest version that all members supported. etcd compares it with its own
   * version before it starts. Undefined if there is no data.
   */
  readonly ofData: string | undefined
  /** The version by release id. The release in use comes first. */
  readonly ofReleases: ReadonlyMap<string, string>
}

/**
 * Prints "data <version>", then "<id> <version>" for each release. The member may not run, so the cluster version is
 * read from etcd's database file. Keys and values lie side by side in that file, and it may still have older values, so
 * the highest version counts.
 */
export function lookAtEtcds(home: string, data: string): Command {
  return asRoot(
    script(
      `LC_ALL=C grep -D skip -aoE 'clusterVersion[0-9]+\\.[0-9]+\\.[0-9]+' "$2/member/snap/db" 2> /dev/null | sort -Vu | sed -n '$s/clusterVersion/data /p'
for release in "$(readlink -f "$1/current" || echo "$1/current")" "$1"/releases/*; do
  if [ -x "$release/bin/etcd" ]; then echo "$(basename "$release") $("$release/bin/etcd" --version | sed -n 's/^etcd Version: //p')"; fi
done`,
      home,
      data,
    ),
  )
}

export function parseEtcds(stdout: string): FoundEtcds {
  const lines = stdout.split('\n').filter((line) => line !== '')
  const versions = new Map(lines.map((line) => line.split(' ') as [string, string]))
  const ofData = versions.get('data')
  versions.delete('data')
  return { ofData, ofReleases: versions }
}
