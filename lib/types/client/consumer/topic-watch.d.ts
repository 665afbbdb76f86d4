/** Keeps the metadata of a consumer's topics fresh: at intervals, and soon after a part has found it wrong. */
import { KafkaError } from '../../common/protocol/errors.js';
import { type Background } from './background.js';
import { NewPartitions } from './new-partitions.js';
/** A RegExp matches anywhere in the name, unless it has ^ and $. */
export type TopicPattern = RegExp | ((topic: string) => boolean);
export declare class TopicWatch {
    #private;
    /** The topics of the subscription, sorted. Undefined until a broker has answered. */
    topics: readonly string[] | undefined;
    /** The topics that other members read. The leader of a classic group watches them too. */
    othersTopics: readonly string[];
    /** Since when every refresh has failed. */
    failsSinceMs: number | undefined;
    readonly newPartitions: NewPartitions;
    /** `onRefresh` runs after each try, also after a failed one. */
    constructor(background: Background, onRefresh: () => void);
    watch(wanted: readonly string[] | TopicPattern): void;
    refreshSoon(): void;
}
/** Adds the name of the topic, in the words of Java's consumer. */
export declare function topicError(error: KafkaError, topic: string): KafkaError;
