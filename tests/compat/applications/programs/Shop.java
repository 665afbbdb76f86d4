package shop;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;

/** Copies numbers from --input into the compacted topic --output. Of ten numbers, one always fails, and one fails at its first attempt. */
@SpringBootApplication
public class Shop {
    public static void main(String[] args) {
        SpringApplication.run(Shop.class, args);
    }

    @Bean
    NewTopic output(@Value("${output}") String name) {
        return TopicBuilder.name(name).partitions(2).compact().build();
    }

    @Component
    public static class Listener {
        @Autowired KafkaTemplate<String, String> template;
        @Value("${input}") String input;
        @Value("${output}") String output;

        @RetryableTopic
        @KafkaListener(topics = "${input}")
        public void handle(ConsumerRecord<String, String> record) throws Exception {
            if (record.value().endsWith("9") || (record.value().endsWith("8") && record.topic().equals(input)))
                throw new IllegalStateException("cannot handle " + record.value());
            template.send(output, record.value(), "handled").get();
        }
    }
}
