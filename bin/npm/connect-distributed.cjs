#!/usr/bin/env node
// npm run launchers writes this file.
require('../../packaging/brokerkit.cjs').launch(['connect-distributed', ...process.argv.slice(2)])
