import java.util.Properties;
import java.util.Scanner;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sends each line of stdin with one producer. Arguments: bootstrap, topic, and perhaps a transactional id. */
public class LineProducer {
  public static void main(String[] args) throws Exception {
    boolean isTransactional = args.length > 2;
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[0]);
    if (isTransactional) settings.put("transactional.id", args[2]);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      if (isTransactional) producer.initTransactions();
      for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
        if (isTransactional) producer.beginTransaction();
        producer.send(new ProducerRecord<>(args[1], lines.nextLine())).get();
        if (isTransactional) producer.commitTransaction();
      }
    }
  }
}
