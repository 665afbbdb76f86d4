/**
 * `node recorder.ts FOLDER` runs in the checkout of a release, where `record.ts` starts it. That release stores data of every kind.
 * The samples in FOLDER are the stored files, and what clients saw of the data.
 */
import { mkdirSync, rmSync } from 'node:fs'
import process from 'node:process'

import { offerOfThis } from './offer/offer.ts'
import {
  recordCapture,
  recordConnect,
  recordConsole,
  recordConsoleLogin,
  recordConsoleWatch,
  recordShop,
  recordStreams,
} from './recording/applications.ts'
import { recordBroker, recordLocalCluster, recordQuorum } from './recording/brokers.ts'
import { recordClusterFiles } from './recording/cluster-files.ts'
import { recordHosts, recordSecureHosts } from './recording/hosts.ts'
import { recordMirror } from './recording/mirror.ts'
import { OUTPUT, PLACE, write } from './recording/output.ts'
import { recordSchemas } from './recording/schemas.ts'
import {
  recordSecureBroker,
  recordSecureLocalCluster,
  recordSecureQuorum,
} from './recording/secure-brokers.ts'
import { recordBucket, recordJournal, recordPoints } from './recording/storage.ts'
import { recordRuns, recordSecrets } from './recording/team.ts'

mkdirSync(OUTPUT, { recursive: true })
write('offer.json', await offerOfThis())
await recordClusterFiles()
for (const record of [
  recordConsole,
  recordConsoleLogin,
  recordConsoleWatch,
  recordConnect,
  recordCapture,
  recordStreams,
  recordShop,
  recordSchemas,
  recordMirror,
  recordHosts,
  recordSecureHosts,
  recordBroker,
  recordSecureBroker,
  recordQuorum,
  recordSecureQuorum,
  recordLocalCluster,
  recordSecureLocalCluster,
  recordJournal,
  recordBucket,
  recordPoints,
  recordSecrets,
  recordRuns,
]) {
  rmSync(PLACE, { recursive: true, force: true })
  mkdirSync(PLACE)
  await record()
  rmSync(PLACE, { recursive: true })
}
process.exit()
