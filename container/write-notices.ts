/** For the Dockerfile: writes the licences of Node, etcd and the installed packages beside brokerkit's own. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'

import { installedPackages, NOTICES_FILE, thirdPartyNotices } from '../provision/release/notices.ts'

const ROOT = path.resolve(import.meta.dirname, '..')

writeFileSync(path.join(ROOT, NOTICES_FILE), thirdPartyNotices(ROOT, installedPackages(ROOT)))
