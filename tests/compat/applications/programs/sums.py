"""Adds up the numbers of each key. Arguments: consumer group, input, output."""
import sys

from kafka_config import config
from quixstreams import Application

group, source, target = sys.argv[1:]


def add(number, state):
    state.set("sum", state.get("sum", 0) + number)
    return state.get("sum")


app = Application(**config, consumer_group=group)
app.dataframe(app.topic(source)).apply(add, stateful=True).to_topic(app.topic(target))
app.run()
