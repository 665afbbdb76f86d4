/** What plugins get from `brokerkit/connect`. After a change, run `npm run generate`. */
export * from './plugin/data.ts'
export * from './plugin/plugins.ts'
export * from './plugin/settings.ts'
