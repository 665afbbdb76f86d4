import java.io.FileInputStream;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/** Counts numbers by their last digit. Arguments: client.properties, application.id, input, output. */
public class Count {
    public static void main(String[] args) throws Exception {
        var settings = new Properties();
        settings.load(new FileInputStream(args[0]));
        settings.put("application.id", args[1]);
        settings.put("state.dir", "state");
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);
        var builder = new StreamsBuilder();
        builder.<String, String>stream(args[2])
                .groupBy((key, number) -> number.substring(number.length() - 1))
                .count()
                .toStream()
                .mapValues(count -> count.toString())
                .to(args[3]);
        var streams = new KafkaStreams(builder.build(), settings);
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}
