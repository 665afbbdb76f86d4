import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.*;
import java.time.*;
import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.processor.internals.ProcessorTopology;
import org.apache.kafka.streams.test.TestRecord;

/** Reads runs as JSON, and prints what TopologyTestDriver writes in each. The argument is a folder for RocksDB. See record.ts. */
public class Recorder {
  public record Written(int step, String topic, String key, String value, Long timestamp, List<String> headers) {}

  public record Answer(String description, List<Written> written) {}

  public static void main(String[] args) throws Exception {
    var json = new ObjectMapper();
    var answers = new ArrayList<Answer>();
    for (var run : json.readTree(System.in)) answers.add(answer(run, args[0]));
    json.writeValue(System.out, answers);
  }

  static Answer answer(JsonNode run, String folder) throws Exception {
    var builder = new StreamsBuilder();
    Topologies.ALL.get(run.get("name").asText()).accept(builder);
    var topology = builder.build();
    boolean hasDelays = run.get("hasDelays").asBoolean();
    var settings = new Properties();
    settings.put("application.id", "test");
    settings.put("state.dir", folder);
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    settings.put("statestore.cache.max.bytes", run.get("cacheBytes").asText());
    if (!hasDelays) settings.put(StreamsConfig.InternalConfig.EMIT_INTERVAL_MS_KSTREAMS_OUTER_JOIN_SPURIOUS_RESULTS_FIX, 0L);
    var answer = new Answer(topology.describe().toString(), new ArrayList<>());
    try (var driver = new TopologyTestDriver(topology, settings, Instant.EPOCH)) {
      for (int step = 0; step < run.get("inputs").size(); step++) {
        if (!hasDelays) wakeJoins(driver);
        pipe(driver, run.get("inputs").get(step));
        for (var topic : driver.producedTopicNames()) read(driver, topic, step, answer.written());
      }
    }
    return answer;
  }

  static void pipe(TopologyTestDriver driver, JsonNode input) {
    driver.advanceWallClockTime(Duration.ofMillis(input.get("waitMs").asLong()));
    var record = new TestRecord<>(input.get("key").textValue(), input.get("value").textValue(), null, input.get("at").asLong());
    input.get("headers").properties().forEach(one -> record.headers().add(one.getKey(), one.getValue().asText().getBytes()));
    driver.createInputTopic(input.get("topic").asText(), new StringSerializer(), new StringSerializer()).pipeInput(record);
  }

  static void read(TopologyTestDriver driver, String topic, int step, List<Written> written) {
    var bytes = new ByteArrayDeserializer();
    for (var record : driver.createOutputTopic(topic, bytes, bytes).readRecordsToList()) {
      var headers = Arrays.stream(record.headers().toArray()).map(one -> one.key() + ":" + packed(one.value())).toList();
      written.add(new Written(step, topic, packed(record.key()), packed(record.value()), record.timestamp(), headers));
    }
  }

  static String packed(byte[] bytes) {
    return bytes == null ? null : new String(bytes, ISO_8859_1);
  }

  /** Java's outer joins skip some searches for closed windows, which delays results. No setting turns that off, so this does. */
  static void wakeJoins(TopologyTestDriver driver) throws Exception {
    for (var node : ((ProcessorTopology) field(driver, "processorTopology").get(driver)).processors()) {
      var processor = field(node, "processor").get(node);
      if (processor == null || !processor.getClass().getName().contains("KStreamKStreamJoin")) continue;
      var tracker = field(processor, "sharedTimeTracker").get(processor);
      field(tracker, "minTime").setLong(tracker, Integer.MIN_VALUE);
    }
  }

  static java.lang.reflect.Field field(Object owner, String name) {
    for (Class<?> type = owner.getClass(); ; type = type.getSuperclass())
      for (var field : type.getDeclaredFields()) if (field.getName().equals(name) && field.trySetAccessible()) return field;
  }
}
