/** node word-count-main.ts SETTINGS_AS_JSON */
import { KafkaStreams, type StreamsConfig } from '../../../streams/api.ts'
import { wordCount } from './word-count.ts'

const config = JSON.parse(process.argv[2]!) as StreamsConfig
await new KafkaStreams(wordCount(config['application.id']), config).run()
