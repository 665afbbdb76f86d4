import { type Environment } from '../common/properties/config-providers.js';
import { ClientProperties } from './properties.js';
/**
 * The file may be in UTF-8, or in UTF-16 with a byte order mark, with any line ends. If it sets `config.providers`, references such as
 * `${env:KAFKA_PASSWORD}` are replaced. Throws a ConfigError if the file or a reference cannot be read.
 */
export declare function readClientProperties(file: string | URL, environment?: Environment): ClientProperties;
