// Coordination as a program in Go does it, with etcd's own library: two workers take turns at a
// lock and count up under it, two candidates take turns at leading, and a watch is told each count
// once and in order. It goes on until SIGTERM, whichever members stop meanwhile, and prints a line
// for each step. Exit status 1: a law is broken, and the last line says which.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	prefix       = "clients/go/"
	counter      = prefix + "counter"
	leaseSeconds = 20
	retryWait    = 50 * time.Millisecond
	lastEvents   = 30 * time.Second
)

// Repeats what a member's death has interrupted. All that is done here may be done twice.
func again(ctx context.Context, step func() error) error {
	for {
		err := step()
		if err == nil || ctx.Err() != nil {
			return err
		}
		fmt.Println("again:", err)
		time.Sleep(retryWait)
	}
}

// Ends the program if somebody else is inside, too.
func alone(inside *atomic.Int32, place string, during func() error) error {
	if inside.Add(1) != 1 {
		log.Fatalf("BROKEN: two at a time %s", place)
	}
	defer inside.Add(-1)
	return during()
}

func session(client *clientv3.Client) *concurrency.Session {
	made, err := concurrency.NewSession(client, concurrency.WithTTL(leaseSeconds))
	if err != nil {
		log.Fatalf("BROKEN: no session: %v", err)
	}
	go func() {
		<-made.Done()
		if client.Ctx().Err() == nil {
			log.Fatal("BROKEN: a lease ended although it was kept")
		}
	}()
	return made
}

// Adds one, if the lock is still held and nobody else has counted since.
func countUp(client *clientv3.Client, mutex *concurrency.Mutex) error {
	ctx := client.Ctx()
	var value, revision int64
	err := again(ctx, func() error {
		answer, err := client.Get(ctx, counter)
		if err == nil && len(answer.Kvs) == 1 {
			value, _ = strconv.ParseInt(string(answer.Kvs[0].Value), 10, 64)
			revision = answer.Kvs[0].ModRevision
		}
		return err
	})
	if err != nil {
		return err
	}
	next := strconv.FormatInt(value+1, 10)
	unchanged := clientv3.Compare(clientv3.ModRevision(counter), "=", revision)
	return again(ctx, func() error {
		answer, err := client.Txn(ctx).If(mutex.IsOwner(), unchanged).
			Then(clientv3.OpPut(counter, next)).Else(clientv3.OpGet(counter)).Commit()
		if err != nil || answer.Succeeded {
			return err
		}
		// An earlier try may have counted although its answer was lost.
		found := answer.Responses[0].GetResponseRange().Kvs
		if len(found) != 1 || string(found[0].Value) != next {
			log.Fatalf("BROKEN: the lock was lost, or somebody else counted: %v, not %s", found, next)
		}
		return nil
	})
}

// Only the wait for the lock is given up when `ctx` ends; what has begun is finished.
func lockAndCount(ctx context.Context, client *clientv3.Client, inside *atomic.Int32) {
	mutex := concurrency.NewMutex(session(client), prefix+"lock")
	for again(ctx, func() error { return mutex.Lock(ctx) }) == nil {
		err := alone(inside, "hold the lock", func() error { return countUp(client, mutex) })
		if err == nil {
			err = again(client.Ctx(), func() error { return mutex.Unlock(client.Ctx()) })
		}
		if err != nil {
			log.Fatalf("BROKEN: %v", err)
		}
		fmt.Println("lock")
	}
}

func lead(ctx context.Context, client *clientv3.Client, name string, inside *atomic.Int32) {
	election := concurrency.NewElection(session(client), prefix+"election")
	mustLead := func() error {
		leader, err := election.Leader(client.Ctx())
		if err == nil && string(leader.Kvs[0].Value) != name {
			log.Fatalf("BROKEN: %s was elected, and %s leads", name, leader.Kvs[0].Value)
		}
		return err
	}
	for again(ctx, func() error { return election.Campaign(ctx, name) }) == nil {
		err := alone(inside, "lead", func() error { return again(client.Ctx(), mustLead) })
		if err == nil {
			err = again(client.Ctx(), func() error { return election.Resign(client.Ctx()) })
		}
		if err != nil {
			log.Fatalf("BROKEN: %v", err)
		}
		fmt.Println("lead")
	}
}

// Expects 1, 2, 3 and so on, and keeps in `seen` how far it came.
func watch(client *clientv3.Client, seen *atomic.Int64) {
	for answer := range client.Watch(client.Ctx(), counter, clientv3.WithRev(1)) {
		if err := answer.Err(); err != nil && client.Ctx().Err() == nil {
			log.Fatalf("BROKEN: the watch ended: %v", err)
		}
		for _, event := range answer.Events {
			if expected := strconv.FormatInt(seen.Load()+1, 10); string(event.Kv.Value) != expected {
				log.Fatalf("BROKEN: the watch was told %s, not %s", event.Kv.Value, expected)
			}
			seen.Add(1)
			fmt.Println("watch")
		}
	}
}

// The watch is told all that was counted.
func settle(client *clientv3.Client, seen *atomic.Int64) {
	ctx, cancel := context.WithTimeout(client.Ctx(), lastEvents)
	defer cancel()
	var counted string
	err := again(ctx, func() error {
		answer, err := client.Get(ctx, counter)
		if err == nil {
			counted = string(answer.Kvs[0].Value)
		}
		return err
	})
	for err == nil && strconv.FormatInt(seen.Load(), 10) != counted {
		if ctx.Err() != nil {
			log.Fatalf("BROKEN: the watch was told %d of %s counts", seen.Load(), counted)
		}
		time.Sleep(retryWait)
	}
	if err != nil {
		log.Fatalf("BROKEN: no answer: %v", err)
	}
	fmt.Println("counted", counted)
}

// With a folder of ca.crt, tls.crt and tls.key: over TLS, and each side shows a certificate.
func connect(endpoints string, folder ...string) (*clientv3.Client, error) {
	config := clientv3.Config{
		Endpoints: strings.Split(endpoints, ","),
		Username:  os.Getenv("CLIENT_USER"),
		Password:  os.Getenv("CLIENT_PASSWORD"),
	}
	if len(folder) > 0 {
		files := transport.TLSInfo{
			TrustedCAFile: filepath.Join(folder[0], "ca.crt"),
			CertFile:      filepath.Join(folder[0], "tls.crt"),
			KeyFile:       filepath.Join(folder[0], "tls.key"),
		}
		tls, err := files.ClientConfig()
		if err != nil {
			return nil, err
		}
		config.TLS = tls
	}
	return clientv3.New(config)
}

func main() {
	log.SetFlags(0)
	client, err := connect(os.Args[1], os.Args[2:]...)
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	var holders, leaders atomic.Int32
	var seen atomic.Int64
	go watch(client, &seen)
	var workers sync.WaitGroup
	for _, name := range []string{"a", "b"} {
		workers.Go(func() { lockAndCount(ctx, client, &holders) })
		workers.Go(func() { lead(ctx, client, name, &leaders) })
	}
	workers.Wait()
	settle(client, &seen)
}
