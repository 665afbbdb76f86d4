#!/usr/bin/env node
// npm run launchers writes this file.
require('../../packaging/brokerkit.cjs').launch(['connect-mirror-maker', ...process.argv.slice(2)])
