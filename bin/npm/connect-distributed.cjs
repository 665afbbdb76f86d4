#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['connect-distributed', ...process.argv.slice(2)])
