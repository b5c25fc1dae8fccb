// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"

	pb "almadia.dev/almadia/v1"
	"google.golang.org/grpc"
)

const (
	batchRecordsMax = 500
	batchBytesMax   = 128 << 10
)

// producer numbers its records across the topic, so it makes one call at a time.
type producer struct {
	cluster      *brokers
	topic, id    string
	epoch        int64
	nextSequence int64
}

func openProducer(cluster *brokers, topic string) (*producer, error) {
	// A new name has no records yet. A stable name must continue after the response's highest LastSequence.
	p := &producer{cluster: cluster, topic: topic, nextSequence: 1}
	err := cluster.retry(context.Background(), func(ctx context.Context, broker *grpc.ClientConn) error {
		// Each try takes a new name, because an earlier try that arrives late would fence this one.
		name := make([]byte, 16)
		if _, err := rand.Read(name); err != nil {
			return err
		}
		p.id = fmt.Sprintf("~%x", name)
		opened, err := pb.NewProducerServiceClient(broker).OpenProducer(ctx, &pb.OpenProducerRequest{Topic: topic, ProducerId: p.id})
		p.epoch = opened.GetProducerEpoch()
		return err
	})
	return p, err
}

// send returns when all records are stored. After an error some may be stored, and the producer must not be used again.
func (p *producer) send(records []*pb.Record) error {
	request := &pb.ProduceRequest{
		Topic:         p.topic,
		Batch:         &pb.RecordBatch{Content: &pb.RecordBatch_Records{Records: &pb.RecordSet{Records: records}}},
		ProducerId:    p.id,
		ProducerEpoch: p.epoch,
		FirstSequence: p.nextSequence,
	}
	p.nextSequence += int64(len(records))
	return p.cluster.retry(context.Background(), func(ctx context.Context, broker *grpc.ClientConn) error {
		_, err := pb.NewProducerServiceClient(broker).Produce(ctx, request)
		return err
	})
}

// produce stores all events of the input. Those that arrive during one call form the next batch.
func produce(cluster *brokers, topic string, input io.Reader) error {
	p, err := openProducer(cluster, topic)
	if err != nil {
		return err
	}
	records := make(chan *pb.Record, batchRecordsMax)
	var inputErr error
	go func() {
		inputErr = readEvents(input, records)
		close(records)
	}()
	stored := 0
	for first := range records {
		waiting := []*pb.Record{first}
		for len(records) > 0 && len(waiting) < batchRecordsMax {
			waiting = append(waiting, <-records)
		}
		for len(waiting) > 0 {
			count := batchLength(waiting)
			if err := p.send(waiting[:count]); err != nil {
				return fmt.Errorf("%d events are stored, and some of the next %d may be: %w", stored, count, err)
			}
			stored, waiting = stored+count, waiting[count:]
		}
	}
	log.Printf("%d events are stored", stored)
	return inputErr
}

// batchLength says how many of the first records fit into one batch. A large record goes alone.
func batchLength(records []*pb.Record) int {
	bytes := 0
	for i, record := range records {
		if bytes += len(record.Key) + len(record.Value); bytes > batchBytesMax && i > 0 {
			return i
		}
	}
	return len(records)
}

// readEvents reads JSON objects such as {"key": "customer-7", "value": {"order": "A1"}}.
func readEvents(input io.Reader, records chan<- *pb.Record) error {
	text := bufio.NewReader(input)
	if start, _ := text.Peek(3); string(start) == "\uFEFF" {
		_, _ = text.Discard(3) // A byte order mark is not JSON.
	}
	decoder := json.NewDecoder(text)
	for number := 1; ; number++ {
		var event struct {
			Key   string
			Value json.RawMessage
		}
		err := decoder.Decode(&event)
		if err == io.EOF {
			return nil
		}
		if err == nil && (event.Key == "" || event.Value == nil) {
			err = errors.New(`it needs a "key" and a "value"`)
		}
		if err != nil {
			return fmt.Errorf("event %d of the input: %w", number, err)
		}
		records <- &pb.Record{Key: []byte(event.Key), Value: event.Value}
	}
}
