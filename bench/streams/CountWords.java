/* Java's side of the benchmark, with RocksDB: `java CountWords INPUT OUTPUT KEY=VALUE...`. count-words.mjs is the other side. */
import java.util.Arrays;
import java.util.Properties;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.processor.StateRestoreListener;

public final class CountWords {
    public static void main(String[] args) {
        var settings = new Properties();
        for (var pair : Arrays.copyOfRange(args, 2, args.length)) {
            var parts = pair.split("=", 2);
            settings.put(parts[0], parts[1]);
        }

        var builder = new StreamsBuilder();
        builder.stream(args[0], Consumed.with(Serdes.String(), Serdes.String()))
            .flatMapValues(line -> Arrays.asList(line.split(" ")))
            .groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String()))
            .count(Materialized.as("counts"))
            .toStream()
            .to(args[1], Produced.with(Serdes.String(), Serdes.Long()));

        var streams = new KafkaStreams(builder.build(), settings);
        streams.setGlobalStateRestoreListener(new RestoreTimer());
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }

    private static final class RestoreTimer implements StateRestoreListener {
        private long startNanos;

        public void onRestoreStart(TopicPartition partition, String store, long from, long to) {
            startNanos = System.nanoTime();
        }

        public void onBatchRestored(TopicPartition partition, String store, long offset, long records) {}

        public void onRestoreEnd(TopicPartition partition, String store, long records) {
            System.out.println("restored in " + (System.nanoTime() - startNanos) / 1_000_000);
        }
    }
}
