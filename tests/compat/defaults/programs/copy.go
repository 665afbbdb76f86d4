package main

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	ctx := context.Background()
	client, err := kgo.NewClient(append(kafkaOptions(), kgo.ConsumerGroup("go"), kgo.ConsumeTopics("orders"))...)
	if err != nil {
		panic(err)
	}
	for {
		client.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
			if err := client.ProduceSync(ctx, &kgo.Record{Topic: "go", Key: record.Key, Value: record.Value}).FirstErr(); err != nil {
				panic(err)
			}
		})
	}
}
