"""librdkafka writes the batches of stdin with zstd, and prints the purchases that its group reads."""
import json
import os
import sys
import threading

from confluent_kafka import Consumer, Producer

config = {
    'bootstrap.servers': os.environ['BOOTSTRAP'],
    'security.protocol': 'SASL_SSL',
    'ssl.ca.location': '../ca.pem',
    'sasl.mechanism': 'SCRAM-SHA-512',
    'sasl.username': os.environ['KAFKA_USER'],
    'sasl.password': os.environ['KAFKA_PASSWORD'],
    'log_level': 4,
}


def end_on(error, _message=None):
    if error is not None:
        print(error, file=sys.stderr, flush=True)
        os._exit(1)


def write():
    producer = Producer(
        {**config, 'enable.idempotence': True, 'compression.type': 'zstd', 'partitioner': 'murmur2_random'}
    )
    for line in sys.stdin:
        batch = json.loads(line)
        for purchase in batch['purchases']:
            producer.produce('purchases', json.dumps(purchase), batch['cart'], on_delivery=end_on)
        producer.flush()


threading.excepthook = lambda failure: end_on(failure.exc_value)
threading.Thread(target=write, daemon=True).start()
consumer = Consumer({**config, 'group.id': 'shop-librdkafka', 'auto.offset.reset': 'earliest'})
consumer.subscribe(['purchases'])
while True:
    message = consumer.poll(1)
    if message is not None:
        end_on(message.error())
        print(json.loads(message.value())['id'], flush=True)
