// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"strings"
	"time"

	pb "almadia.dev/almadia/v1"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

const (
	callTimeout = 10 * time.Second
	// After so long without success, the program ends with the last error.
	retryTimeout = 2 * time.Minute
)

// brokers has a connection to each broker. Any broker takes any call.
type brokers struct {
	connections []*grpc.ClientConn
	current     int
}

func connect(addresses string) (*brokers, error) {
	cluster := &brokers{}
	for _, address := range strings.Split(addresses, ",") {
		// Dial and WithInsecure also work with Debian's gRPC, which has no NewClient yet.
		connection, err := grpc.Dial(address, grpc.WithInsecure(),
			grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second, PermitWithoutStream: true}),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(16<<20)))
		if err != nil {
			return nil, fmt.Errorf("broker %q: %w", address, err)
		}
		cluster.connections = append(cluster.connections, connection)
	}
	return cluster, nil
}

func (b *brokers) moveOn() {
	b.current = (b.current + 1) % len(b.connections)
}

// retry repeats an idempotent call, each time on the next broker, until it succeeds or a retry cannot help.
func (b *brokers) retry(parent context.Context, call func(context.Context, *grpc.ClientConn) error) error {
	start, pause := time.Now(), 20*time.Millisecond
	for {
		ctx, cancel := context.WithTimeout(parent, callTimeout)
		err := call(ctx, b.connections[b.current])
		cancel()
		if err == nil {
			return nil
		}
		failed := failureOf(err)
		if !failed.isTemporary() || parent.Err() != nil || time.Since(start) > retryTimeout {
			return failed
		}
		log.Printf("retrying after %v", failed)
		b.moveOn()
		time.Sleep(failed.retryDelay + pause/2 + time.Duration(rand.Int63n(int64(pause/2))))
		if pause *= 2; pause > time.Second {
			pause = time.Second
		}
	}
}

// failure is the error of a call, or of a part of a response. It has no reason unless a broker sent it.
type failure struct {
	code       codes.Code
	reason     string
	message    string
	metadata   map[string]string
	retryDelay time.Duration
}

func failureOf(err error) *failure {
	if known, ok := err.(*failure); ok {
		return known
	}
	reported := status.Convert(err)
	failed := &failure{code: reported.Code(), message: reported.Message()}
	for _, detail := range reported.Details() {
		switch detail := detail.(type) {
		case *errdetails.ErrorInfo:
			failed.reason, failed.metadata = detail.Reason, detail.Metadata
		case *errdetails.RetryInfo:
			failed.retryDelay = detail.RetryDelay.AsDuration()
		}
	}
	return failed
}

func failureOfPart(part *pb.Failure) *failure {
	return &failure{code: codes.Code(part.Code), reason: part.Reason, message: part.Message, metadata: part.Metadata}
}

func (f *failure) isTemporary() bool {
	if class, ok := f.metadata["retry_class"]; ok {
		return class == "BACKOFF" || class == "IF_IDEMPOTENT"
	}
	// A proxy resets the stream with INTERNAL when its broker dies.
	isReset := f.code == codes.Internal && f.reason == ""
	return isReset || f.code == codes.Unavailable || f.code == codes.Canceled || f.code == codes.DeadlineExceeded
}

func (f *failure) Error() string {
	if f.reason == "" {
		return f.message
	}
	return f.reason + ": " + f.message
}
