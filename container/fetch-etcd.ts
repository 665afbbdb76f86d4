/** For the Dockerfile: `node container/fetch-etcd.ts FILE` downloads the etcd that hosts get, and checks its SHA-256. */
import { chmodSync, copyFileSync } from 'node:fs'
import os from 'node:os'

import { DEFAULT_ETCD, etcdBinary } from '../provision/release/sources.ts'

const file = process.argv[2]!
const report = (line: string): void => void process.stdout.write(`${line}\n`)
if (process.arch !== 'x64' && process.arch !== 'arm64')
  throw new Error(`The image can be built for amd64 and arm64, but not for ${process.arch}.`)
copyFileSync(await etcdBinary(DEFAULT_ETCD, process.arch, { cache: os.tmpdir(), report, fetch }), file)
chmodSync(file, 0o755)
