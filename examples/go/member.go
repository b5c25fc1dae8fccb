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

const (
	creditBytes = 1 << 20
	// The part of it that one partition may take, so that its backlog holds up no other.
	partitionCreditBytes = creditBytes / 4
	// The broker ends the stream if it hears nothing of this process for so long.
	sessionTimeoutMs = 10_000
	// An idle stream gets a progress message every 5 s.
	silenceMax = 20 * time.Second
)

// process is the application's work. After a failure it may see a record again.
func process(partition int32, offset int64, record *pb.Record) error {
	_, err := fmt.Printf("%d %d %s %s\n", partition, offset, record.Key, record.Value)
	return err
}

// consume is a member of the group until running ends. Each new stream starts at the committed offsets.
func consume(running context.Context, cluster *brokers, topic, group, memberID string) error {
	open := &pb.ConsumeOpen{Group: group, MemberId: memberID, Topics: []string{topic},
		SessionTimeoutMs: sessionTimeoutMs, PartitionCreditBytes: partitionCreditBytes}
	for running.Err() == nil {
		var joined *member
		err := cluster.retry(running, func(ctx context.Context, broker *grpc.ClientConn) (err error) {
			joined, err = join(ctx, broker, open)
			return err
		})
		if err != nil {
			return err
		}
		failed := failureOf(joined.serve(running))
		joined.cancel()
		hasExpired := failed.reason == "MEMBER_FENCED" && failed.metadata["cause"] == "expired"
		if !failed.isTemporary() && !hasExpired {
			return failed
		}
		if running.Err() == nil {
			log.Printf("reconnecting after %v", failed)
			cluster.moveOn()
			time.Sleep(200*time.Millisecond + failed.retryDelay)
		}
	}
	return nil
}

// member is the state of one Consume stream.
type member struct {
	stream     pb.ConsumerService_ConsumeClient
	sending    sync.Mutex // gRPC allows one Send at a time
	cancel     context.CancelFunc
	opened     *pb.ConsumeOpened
	responses  chan *pb.ConsumeResponse
	streamErr  error           // set before responses is closed
	partitions map[int64]int32 // by partition session id
}

// join opens a stream, and waits until the member is in the group. The stream outlives ctx.
func join(ctx context.Context, broker *grpc.ClientConn, open *pb.ConsumeOpen) (*member, error) {
	streaming, cancel := context.WithCancel(context.Background())
	stream, err := pb.NewConsumerServiceClient(broker).Consume(streaming)
	if err != nil {
		cancel()
		return nil, err
	}
	m := &member{stream: stream, cancel: cancel, responses: make(chan *pb.ConsumeResponse), partitions: map[int64]int32{}}
	go m.receive(streaming)
	m.send(&pb.ConsumeRequest{Message: &pb.ConsumeRequest_Open{Open: open}})
	m.grant(0, creditBytes)
	first, err := m.next(ctx)
	if err != nil {
		cancel()
		return nil, err
	}
	m.opened = first.GetOpened()
	for _, topic := range m.opened.GetMissingTopics() {
		log.Printf("waiting for the topic %q, which does not exist", topic)
	}
	// An older broker confirms no timeout, and would refuse a heartbeat.
	if timeoutMs := m.opened.GetSessionTimeoutMs(); timeoutMs > 0 {
		go m.sendHeartbeats(streaming, time.Duration(timeoutMs)*time.Millisecond/4)
	}
	return m, nil
}

// sendHeartbeats runs beside process, so that a slow record does not end the stream.
func (m *member) sendHeartbeats(streaming context.Context, interval time.Duration) {
	for {
		select {
		case <-time.After(interval):
			m.send(&pb.ConsumeRequest{Message: &pb.ConsumeRequest_Heartbeat{Heartbeat: &pb.ConsumeHeartbeat{}}})
		case <-streaming.Done():
			return
		}
	}
}

// serve handles responses, and returns why it has stopped.
func (m *member) serve(running context.Context) error {
	for {
		response, err := m.next(running)
		if running.Err() != nil {
			m.leave()
			return status.Error(codes.Canceled, "the member has left")
		}
		if err == nil {
			err = m.handle(response)
		}
		if err != nil {
			return err
		}
	}
}

func (m *member) handle(response *pb.ConsumeResponse) error {
	switch message := response.Message.(type) {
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
	case *pb.ConsumeResponse_GoingAway:
		return status.Error(codes.Unavailable, "the broker asked for it")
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
	m.grant(0, part.ChargedBytes)
	if m.opened.GetPartitionCreditBytes() > 0 {
		m.grant(part.PartitionSessionId, part.ChargedBytes)
	}
	return nil
}

// grant adds to the credit of a partition, or to that of the stream if the id is 0.
func (m *member) grant(partitionSessionID, bytes int64) {
	if bytes > 0 {
		credit := &pb.ConsumeCredit{PartitionSessionId: partitionSessionID, Bytes: bytes}
		m.send(&pb.ConsumeRequest{Message: &pb.ConsumeRequest_Credit{Credit: credit}})
	}
}

// leave gives the partitions to the other members at once. It waits for the stream's end, so that the last commits arrive.
func (m *member) leave() {
	defer time.AfterFunc(callTimeout, m.cancel).Stop()
	m.send(&pb.ConsumeRequest{Message: &pb.ConsumeRequest_Leave{Leave: &pb.ConsumeLeave{}}})
	for range m.responses {
	}
}

func (m *member) send(request *pb.ConsumeRequest) {
	m.sending.Lock()
	defer m.sending.Unlock()
	_ = m.stream.Send(request) // A failed Send has ended the stream, and Recv says why.
}

func (m *member) receive(streaming context.Context) {
	defer close(m.responses)
	for {
		response, err := m.stream.Recv()
		if err == io.EOF {
			err = status.Error(codes.Unavailable, "the broker ended the stream")
		}
		if err != nil {
			m.streamErr = err
			return
		}
		select {
		case m.responses <- response:
		case <-streaming.Done():
		}
	}
}

func (m *member) next(parent context.Context) (*pb.ConsumeResponse, error) {
	ctx, cancel := context.WithTimeout(parent, silenceMax)
	defer cancel()
	select {
	case response, isOpen := <-m.responses:
		if !isOpen {
			return nil, m.streamErr
		}
		return response, nil
	case <-ctx.Done():
		return nil, status.FromContextError(ctx.Err()).Err()
	}
}
