import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Copy {
  public static void main(String[] args) throws Exception {
    var settings = new Properties();
    settings.load(new FileReader("client.properties"));
    settings.put("group.id", "java");
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of("orders"));
    while (true)
      for (var record : consumer.poll(Duration.ofSeconds(1)))
        producer.send(new ProducerRecord<>("java", record.key(), record.value())).get();
  }
}
