// The clients of the part `provisioned`, on franz-go. load.ts runs this program, and reads its one line of JSON.
package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"flag"
	"log"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

const recordBytes = 1000

var (
	brokers   = flag.String("brokers", "", "HOST:PORT,...")
	authority = flag.String("authority", "", "PEM file")
	topic     = flag.String("topic", "", "an existing topic")
	rate      = flag.Int("rate", 0, "records a second")
	seconds   = flag.Int("seconds", 0, "length of the measurement")
	producers = flag.Int("producers", 1, "clients that share the rate")
	patience  = flag.Int("patience", 30, "seconds that the consumer waits after the last record was due")
	bound     = flag.Float64("bound", math.Inf(1), "end once the p99 is certain to exceed this many ms")
	megabytes = flag.Int("megabytes", 0, "how much to send or replay")
	batch     = flag.Int("batch", 1_000_012, "most bytes of a batch")
	spread    = flag.Bool("spread", false, "let the partitions take turns")
	usesScram = flag.Bool("scram", false, "log in as LOAD_USER with LOAD_PASSWORD")
	noise     = make([]byte, recordBytes)
)

type figures map[string]float64

func main() {
	flag.Parse()
	rand.Read(noise)
	load := map[string]func() figures{"steady": steady, "deploy": deploy, "flood": flood, "replay": replay}[flag.Arg(0)]
	check(json.NewEncoder(os.Stdout).Encode(load()))
}

// Sends at a fixed rate, and reads at the end of the log. A record's wait begins when it is due, so a blocked producer
// hides nothing. One more second at the start does not count.
func steady() figures {
	clients := make([]*kgo.Client, *producers)
	for index := range clients {
		clients[index] = newClient()
		connect(clients[index])
	}
	ends, err := kadm.NewClient(clients[0]).ListEndOffsets(context.Background(), *topic)
	check(err)
	check(ends.Error())
	consumer := newClient(kgo.ConsumePartitions(ends.KOffsets()))
	total, start := *rate*(*seconds+1), time.Now()
	due := func(n int) time.Time { return start.Add(time.Duration(n) * time.Second / time.Duration(*rate)) }
	go func() {
		for n := range total {
			if wait := time.Until(due(n)); wait > 0 {
				time.Sleep(max(wait, time.Millisecond))
			}
			send(clients[n%*producers], n)
		}
	}()

	limit, cancel := context.WithDeadline(context.Background(), due(total).Add(time.Duration(*patience)*time.Second))
	defer cancel()
	// The garbage collector need not scan these numbers, so it does not delay the clients. 0 stands for an unread record.
	waits, unread := make([]float64, total), total
	mayBeLate := (total-*rate)/100 + 1
	for unread > 0 && mayBeLate >= 0 && limit.Err() == nil {
		consumer.PollFetches(limit).EachRecord(func(record *kgo.Record) {
			// An overloaded cluster may still deliver records of the load before.
			if slices.Equal(record.Value, noise) {
				n := int(binary.BigEndian.Uint32(record.Key))
				if waits[n] != 0 {
					log.Fatalf("record %d arrived twice", n)
				}
				waits[n] = msSince(due(n))
				unread--
				if n >= *rate && waits[n] > *bound {
					mayBeLate--
				}
			}
		})
	}
	for n, wait := range waits {
		if wait == 0 {
			waits[n] = msSince(due(n))
		}
	}
	result := percentiles(waits[*rate:])
	result["unread"] = float64(unread)
	return result
}

// Starts all producers at once.
func deploy() figures {
	waits, start := make([]float64, *producers), time.Now()
	var all sync.WaitGroup
	for index := range waits {
		all.Go(func() {
			connect(newClient())
			waits[index] = msSince(start)
		})
	}
	all.Wait()
	return percentiles(waits)
}

// Opens the connections to the leaders, and gets a producer id.
func connect(producer *kgo.Client) {
	var first []*kgo.Record
	for key := range byte(20) {
		first = append(first, &kgo.Record{Topic: *topic, Key: []byte{key}})
	}
	check(producer.ProduceSync(context.Background(), first...).FirstErr())
}

func msSince(start time.Time) float64 {
	return time.Since(start).Seconds() * 1000
}

func percentiles(waits []float64) figures {
	slices.Sort(waits)
	at := func(percent int) float64 { return waits[(len(waits)-1)*percent/100] }
	return figures{"p50Ms": at(50), "p99Ms": at(99), "maxMs": at(100)}
}

// Sends at full speed.
func flood() figures {
	producer, start := newClient(), time.Now()
	for n := range *megabytes * 1e6 / recordBytes {
		send(producer, n)
	}
	check(producer.Flush(context.Background()))
	return figures{"megabytesPerSecond": float64(*megabytes) / time.Since(start).Seconds()}
}

// Reads the topic from its start, until the time is over or the megabytes are read.
func replay() figures {
	consumer, start := newClient(kgo.ConsumeTopics(*topic)), time.Now()
	limit, cancel := context.WithTimeout(context.Background(), time.Duration(*seconds)*time.Second)
	defer cancel()
	bytes := 0
	for bytes < *megabytes*1e6 && limit.Err() == nil {
		bytes += consumer.PollFetches(limit).NumRecords() * recordBytes
	}
	return figures{"megabytesPerSecond": float64(bytes) / 1e6 / time.Since(start).Seconds()}
}

func send(producer *kgo.Client, n int) {
	record := &kgo.Record{Topic: *topic, Key: binary.BigEndian.AppendUint32(nil, uint32(n)), Value: noise}
	producer.Produce(context.Background(), record, func(_ *kgo.Record, err error) { check(err) })
}

// By default, franz-go's producer is idempotent and asks for acks=all.
func newClient(options ...kgo.Opt) *kgo.Client {
	pem, err := os.ReadFile(*authority)
	check(err)
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(pem)
	if *usesScram {
		login := scram.Auth{User: os.Getenv("LOAD_USER"), Pass: os.Getenv("LOAD_PASSWORD")}
		options = append(options, kgo.SASL(login.AsSha512Mechanism()))
	}
	if *spread {
		options = append(options, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	}
	client, err := kgo.NewClient(append(options,
		kgo.ProducerBatchMaxBytes(int32(*batch)),
		kgo.SeedBrokers(strings.Split(*brokers, ",")...),
		kgo.DialTLSConfig(&tls.Config{RootCAs: trusted}),
		kgo.ProducerLinger(5*time.Millisecond),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MaxBufferedRecords(50_000),
		kgo.MetadataMinAge(100*time.Millisecond),
	)...)
	check(err)
	return client
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
