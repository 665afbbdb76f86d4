"""Sends each line of stdin with one producer. Arguments: bootstrap, topic, and perhaps a transactional id."""
import sys

from confluent_kafka import Producer

bootstrap, topic, *ids = sys.argv[1:]
producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, **{"transactional.id": id for id in ids}})
if ids:
    producer.init_transactions()
for line in sys.stdin:
    if ids:
        producer.begin_transaction()
    producer.produce(topic, line.strip())
    producer.flush()
    if ids:
        producer.commit_transaction()
