"""`main.py TOPIC GROUP VALUE` writes the value, reads it in the group, and prints it. The snippet is on PYTHONPATH."""

import sys

from kafka import KafkaConsumer, KafkaProducer
from kafka_config import config, consumer_config

topic, group, value = sys.argv[1:]
producer = KafkaProducer(**config)
producer.send(topic, value.encode()).get(timeout=60)
producer.close()
consumer = KafkaConsumer(topic, group_id=group, **consumer_config)
print(next(consumer).value.decode())
consumer.commit()
consumer.close()
