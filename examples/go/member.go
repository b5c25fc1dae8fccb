// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"sync"
	"time"

	pb "almadia.dev/almadia/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// The broker ends the stream if it hears nothing for so long. Otherwise a dead machine would keep its partitions for about 70 s.
const sessionTimeoutMs = 10_000

// process is the application's work. After a failure it may see a record again.
func process(partition int32, offset int64, record *pb.Record) error {
	_, err := fmt.Printf("%d %d %s %s\n", partition, offset, record.Key, record.Value)
	return err
}

// consume is a member of the group until running ends. Each new stream starts at the committed offsets.
func consume(running context.Context, cluster *brokers, topic, group, memberID string) error {
	// The progress messages wake an idle member, so that it notices the end of running.
	open := &pb.ConsumeOpen{Group: group, MemberId: memberID, Topics: []string{topic}, ProgressIntervalMs: 1000,
		SessionTimeoutMs: sessionTimeoutMs}
	for running.Err() == nil {
		err := serve(running, cluster.connections[cluster.current], open)
		if err == nil {
			break
		}
		failed := failureOf(err)
		hasExpired := failed.reason == "MEMBER_FENCED" && failed.metadata["cause"] == "expired"
		if !failed.isTemporary() && !hasExpired {
			return failed
		}
		log.Printf("reconnecting after %v", failed)
		cluster.moveOn()
		time.Sleep(200*time.Millisecond + failed.retryDelay)
	}
	return nil
}

// member is the state of one Consume stream.
type member struct {
	stream     pb.ConsumerService_ConsumeClient
	sending    sync.Mutex      // gRPC allows one Send at a time
	partitions map[int64]int32 // by partition session id
}

// serve handles the messages of one stream, until it fails or running ends.
func serve(running context.Context, broker *grpc.ClientConn, open *pb.ConsumeOpen) error {
	streaming, cancel := context.WithCancel(context.Background())
	defer cancel()
	stream, err := pb.NewConsumerServiceClient(broker).Consume(streaming)
	if err != nil {
		return err
	}
	m := &member{stream: stream, partitions: map[int64]int32{}}
	m.send(&pb.ConsumeRequest{Message: &pb.ConsumeRequest_Open{Open: open}})
	m.grant(1 << 20)
	go m.sendHeartbeats(streaming)
	for running.Err() == nil {
		response, err := stream.Recv()
		if err == io.EOF || response.GetGoingAway() != nil {
			return status.Error(codes.Unavailable, "the broker ends the stream")
		}
		if err == nil {
			err = m.handle(response)
		}
		if err != nil {
			return err
		}
	}
	m.leave()
	return nil
}

// sendHeartbeats runs beside process, so that a slow record does not end the stream.
func (m *member) sendHeartbeats(streaming context.Context) {
	for {
		select {
		case <-time.After(sessionTimeoutMs * time.Millisecond / 4):
			m.send(&pb.ConsumeRequest{Message: &pb.ConsumeRequest_Heartbeat{Heartbeat: &pb.ConsumeHeartbeat{}}})
		case <-streaming.Done():
			return
		}
	}
}

func (m *member) handle(response *pb.ConsumeResponse) error {
	switch message := response.Message.(type) {
	case *pb.ConsumeResponse_Opened:
		for _, topic := range message.Opened.MissingTopics {
			log.Printf("waiting for the topic %q, which does not exist", topic)
		}
	case *pb.ConsumeResponse_Assigned:
		m.partitions[message.Assigned.PartitionSessionId] = message.Assigned.Source.Partition
	case *pb.ConsumeResponse_Records:
		return m.processAndCommit(message.Records)
	case *pb.ConsumeResponse_Committed:
		for _, result := range message.Committed.Results {
			if result.Failure != nil {
				log.Printf("a commit failed, so its records may come again: %v", failureOfPart(result.Failure))
			}
		}
	case *pb.ConsumeResponse_Revoking:
		// The partition's last commit precedes this message in the stream.
		done := &pb.ConsumeRevokeDone{PartitionSessionIds: []int64{message.Revoking.PartitionSessionId}}
		m.send(&pb.ConsumeRequest{Message: &pb.ConsumeRequest_RevokeDone{RevokeDone: done}})
	case *pb.ConsumeResponse_Revoked:
		delete(m.partitions, message.Revoked.PartitionSessionId)
	case *pb.ConsumeResponse_PartitionError:
		// The stream would stay open, but this partition would deliver nothing more.
		m.leave()
		return failureOfPart(message.PartitionError.Failure)
	}
	return nil
}

func (m *member) processAndCommit(part *pb.ConsumeRecords) error {
	for _, batch := range part.Batches {
		for i, record := range batch.GetRecords().GetRecords() {
			delta := int64(i)
			if len(batch.OffsetDeltas) > 0 {
				delta = batch.OffsetDeltas[i]
			}
			if err := process(m.partitions[part.PartitionSessionId], batch.FirstOffset+delta, record); err != nil {
				return err
			}
		}
	}
	offsets := []*pb.SessionOffset{{PartitionSessionId: part.PartitionSessionId, NextOffset: part.NextOffset}}
	m.send(&pb.ConsumeRequest{Message: &pb.ConsumeRequest_Commit{Commit: &pb.ConsumeCommit{Offsets: offsets}}})
	m.grant(part.ChargedBytes)
	return nil
}

func (m *member) grant(bytes int64) {
	m.send(&pb.ConsumeRequest{Message: &pb.ConsumeRequest_Credit{Credit: &pb.ConsumeCredit{Bytes: bytes}}})
}

// leave gives the partitions to the other members at once. It waits for the stream's end, so that the last commits arrive.
func (m *member) leave() {
	m.send(&pb.ConsumeRequest{Message: &pb.ConsumeRequest_Leave{Leave: &pb.ConsumeLeave{}}})
	for {
		if _, err := m.stream.Recv(); err != nil {
			return
		}
	}
}

func (m *member) send(request *pb.ConsumeRequest) {
	m.sending.Lock()
	defer m.sending.Unlock()
	_ = m.stream.Send(request) // A failed Send has ended the stream, and Recv says why.
}
