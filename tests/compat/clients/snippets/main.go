// `main TOPIC GROUP VALUE` writes the value, reads it in the group, and prints it. It is built together with a snippet.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	topic, group, value := os.Args[1], os.Args[2], os.Args[3]
	ctx := context.Background()
	client, err := kgo.NewClient(append(kafkaOptions(), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic))...)
	check(err)
	defer client.Close()
	check(client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr())
	fetches := client.PollRecords(ctx, 1)
	check(fetches.Err())
	check(client.CommitUncommittedOffsets(ctx))
	fmt.Println(string(fetches.Records()[0].Value))
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
