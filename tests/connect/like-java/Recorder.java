import com.fasterxml.jackson.databind.*;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.*;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.runtime.standalone.StandaloneConfig;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.*;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;

/** The twin of play.ts. It reads cases from stdin and prints the answers. It also loads and saves the offsets file that it is given. */
@SuppressWarnings("unchecked")
public class Recorder {
  static final ObjectMapper MAPPER = new ObjectMapper();
  static final JsonConverter JSON = new JsonConverter();

  public static void main(String[] args) throws Exception {
    JSON.configure(Map.of("replace.null.with.default", "false"), false);
    List<List<String>> answers = new ArrayList<>();
    for (JsonNode one : MAPPER.readTree(System.in)) {
      Object plugin = Class.forName(one.get("plugin").asText()).getConstructor().newInstance();
      try {
        answers.add(play(plugin, MAPPER.convertValue(one.get("settings"), Map.class), one));
      } catch (RuntimeException error) {
        answers.add(List.of("error"));
      }
    }
    addOffset(args[0]);
    MAPPER.writeValue(System.out, answers);
  }

  static List<String> play(Object plugin, Map<String, String> settings, JsonNode one) {
    SchemaAndValue key = read(one.get("key")), value = read(one.get("value"));
    if (plugin instanceof HeaderConverter converter) {
      settings.put("converter.type", "value");
      converter.configure(settings);
      if (one.has("bytes")) {
        var data = converter.toConnectHeader("t", "h", one.get("bytes").asText().getBytes(StandardCharsets.ISO_8859_1));
        return List.of(shown(data.schema(), data.value()));
      }
      return List.of("bytes " + text(converter.fromConnectHeader("t", "h", value.schema(), value.value())));
    }
    ConnectRecord<?> record = plugin.getClass().getName().startsWith("io.debezium")
        ? new SourceRecord(null, null, "db.shop.orders", 3, key.schema(), key.value(), value.schema(), value.value(), 1798761599123L)
        : new SinkRecord("db.shop.orders", 3, key.schema(), key.value(), value.schema(), value.value(), 42, 1798761599123L, TimestampType.CREATE_TIME);
    record.headers().addString("trace", "a");
    if (plugin instanceof Predicate predicate) {
      predicate.configure(settings);
      return List.of(String.valueOf(predicate.test(record)));
    }
    var transform = (Transformation) plugin;
    transform.configure(settings);
    ConnectRecord<?> out = transform.apply(record);
    if (out == null) return List.of("dropped");
    var parts = new ArrayList<>(List.of(
        out.topic() + " " + out.kafkaPartition() + " " + out.timestamp(),
        "key " + shown(out.keySchema(), out.key()),
        shown(out.valueSchema(), out.value())));
    for (var header : out.headers())
      parts.add(header.key() + "=" + text(new SimpleHeaderConverter().fromConnectHeader("t", "h", header.schema(), header.value())));
    return parts;
  }

  static SchemaAndValue read(JsonNode envelope) {
    return JSON.toConnectData("t", envelope == null ? null : envelope.asText().getBytes(StandardCharsets.UTF_8));
  }

  static String shown(Schema schema, Object value) {
    return text(JSON.fromConnectData("t", schema, value));
  }

  static String text(byte[] bytes) {
    return bytes == null ? "none" : new String(bytes, StandardCharsets.ISO_8859_1);
  }

  static void addOffset(String file) throws Exception {
    var keys = new JsonConverter();
    keys.configure(Map.of("schemas.enable", "false"), true);
    var store = new FileOffsetBackingStore(keys);
    String json = JsonConverter.class.getName();
    store.configure(new StandaloneConfig(Map.of(
        "offset.storage.file.filename", file, "key.converter", json, "value.converter", json, "bootstrap.servers", "localhost:9092")));
    store.start();
    // Two keys share one array, so the file has a reference.
    var offset = ByteBuffer.wrap("{\"position\":6}".getBytes());
    for (int part = 1; part <= 2; part++)
      store.set(Map.of(ByteBuffer.wrap(("[\"java\",{\"part\":" + part + "}]").getBytes()), offset), null).get();
    store.stop();
  }
}
