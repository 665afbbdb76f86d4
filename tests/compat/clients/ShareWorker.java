import java.time.Duration;
import java.util.ArrayList;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The command `share` of tests/compat/share-consumers.test.ts. */
public class ShareWorker {
  public static void main(String[] args) throws Exception {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[0]);
    settings.put("group.id", args[2]);
    settings.put("max.poll.records", args[3]);
    settings.put("share.acquire.mode", "record_limit");
    settings.put("share.acknowledgement.mode", "explicit");
    int left = Integer.parseInt(args[4]);
    try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(Set.of(args[2]));
      // Each poll returns a renewed record again.
      for (int renewals = 0; left > 0; ) {
        var deliveries = new ArrayList<String>();
        for (var record : consumer.poll(Duration.ofMillis(200))) {
          String delivery = record.value() + "#" + record.deliveryCount().get();
          var type = switch (delivery) {
            case "release#1" -> AcknowledgeType.RELEASE;
            case "reject#1" -> AcknowledgeType.REJECT;
            case "renew#1" -> renewals++ < 8 ? AcknowledgeType.RENEW : AcknowledgeType.ACCEPT;
            default -> AcknowledgeType.ACCEPT;
          };
          consumer.acknowledge(record, type);
          if (type == AcknowledgeType.RENEW) Thread.sleep(500);
          else deliveries.add(delivery);
        }
        left -= deliveries.size();
        if (!deliveries.isEmpty()) System.out.println(String.join(" ", deliveries));
        for (var error : consumer.commitSync().values()) if (error.isPresent()) throw error.get();
      }
    }
  }
}
