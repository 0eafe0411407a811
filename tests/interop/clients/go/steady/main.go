// A steady load on a store, directly and through a kube-apiserver, for tests/bench/gray_failures.py.
// It prints "ready", runs until its input ends, and then prints what its clients noticed as JSON.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	clients      = 12 // each has a lease and a watch
	apiWatches   = 3
	leaseSeconds = 10
	timeout      = 5 * time.Second
	interval     = 40 * time.Millisecond // between requests, whether or not earlier ones returned
	catchUp      = 30 * time.Second      // for a watch to deliver the last write
	configMaps   = "/api/v1/namespaces/default/configmaps"
	lastValue    = "the-last-write"
)

// Result is what the clients of one interface noticed.
type Result struct {
	Requests     int
	Failed       int
	LostLeases   int
	EndedWatches int
	PauseSeconds float64        // the longest time without an acknowledged write
	Errors       map[string]int // by text

	lock      sync.Mutex
	lastWrite time.Time
	watches   sync.WaitGroup
	complete  atomic.Int32 // watches that delivered the last write
}

func (r *Result) record(write bool, err error) {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.Requests++
	if err != nil {
		r.Failed++
		r.Errors[err.Error()]++
	} else if write {
		r.endPause()
	}
}

func (r *Result) endPause() {
	r.PauseSeconds = max(r.PauseSeconds, time.Since(r.lastWrite).Seconds())
	r.lastWrite = time.Now()
}

// An operation writes the value, or reads if it is empty. Its number chooses the client.
type operation func(ctx context.Context, number int, value string) error

func attempt(do operation, number int, value string) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return do(ctx, number, value)
}

// run alternates writes and reads until stop is closed. Then the watches have until endWatches.
func (r *Result) run(do operation, stop <-chan struct{}, watches int, endWatches func()) {
	r.Errors, r.lastWrite = map[string]int{}, time.Now()
	var open sync.WaitGroup
	ticks := time.Tick(interval)
	for number, running := 0, true; running; number++ {
		value := ""
		if number%2 == 0 {
			value = fmt.Sprint(number)
		}
		open.Go(func() { r.record(value != "", attempt(do, number/2, value)) })
		select {
		case <-ticks:
		case <-stop:
			running = false
		}
	}
	open.Wait()
	r.endPause()
	deadline := time.Now().Add(catchUp)
	for attempt(do, 0, lastValue) != nil {
		if time.Now().After(deadline) {
			log.Fatal("the store takes no write after the fault")
		}
		<-ticks
	}
	time.AfterFunc(catchUp, endWatches)
	r.watches.Wait()
	r.EndedWatches = watches - int(r.complete.Load())
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// direct starts the leases and watches of etcd's Go client, and returns the rest of its work.
func (r *Result) direct(endpoints []string, stop <-chan struct{}) func() {
	background := context.Background()
	watching, endWatches := context.WithCancel(background)
	var all []*clientv3.Client
	var givenUp [clients]atomic.Bool
	for number := range clients {
		client := must(clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()}))
		all = append(all, client)
		lease := must(client.Grant(background, leaseSeconds)).ID
		must(client.Put(background, fmt.Sprint("leased/", number), "", clientv3.WithLease(lease)))
		renewals := must(client.KeepAlive(background, lease))
		go func() {
			for range renewals {
			}
			givenUp[number].Store(true)
		}()
		responses := client.Watch(watching, "steady", clientv3.WithCreatedNotify())
		<-responses
		r.watches.Go(func() {
			for response := range responses {
				for _, event := range response.Events {
					if string(event.Kv.Value) == lastValue {
						r.complete.Add(1)
						return
					}
				}
			}
		})
	}
	do := func(ctx context.Context, number int, value string) (err error) {
		if client := all[number%clients]; value == "" {
			_, err = client.Get(ctx, "steady")
		} else {
			_, err = client.Put(ctx, "steady", value)
		}
		return err
	}
	return func() {
		r.run(do, stop, clients, endWatches)
		for number, client := range all {
			found := must(client.Get(background, fmt.Sprint("leased/", number)))
			if found.Count == 0 || givenUp[number].Load() {
				r.LostLeases++
			}
		}
	}
}

type apiServer struct {
	url, token string
	client     http.Client
}

// call returns the body of a successful response.
func (s *apiServer) call(ctx context.Context, method, path, body string) (io.ReadCloser, error) {
	request := must(http.NewRequestWithContext(ctx, method, s.url+configMaps+path,
		strings.NewReader(body)))
	request.Header.Set("Authorization", "Bearer "+s.token)
	request.Header.Set("Content-Type", "application/json")
	response, err := s.client.Do(request)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, err
	}
	if response.StatusCode >= 300 {
		defer response.Body.Close()
		var status struct{ Message string }
		_ = json.NewDecoder(response.Body).Decode(&status)
		return nil, fmt.Errorf("%s: %s", response.Status, status.Message)
	}
	return response.Body, nil
}

// through does the same as direct with ConfigMaps, and without leases.
func (r *Result) through(server *apiServer, stop <-chan struct{}) func() {
	// Writes that overlap have different objects, so that they do not conflict.
	const objects = 100
	object := func(number int, value string) string {
		return fmt.Sprintf(`{"metadata":{"name":"steady-%d"},"data":{"v":%q}}`, number%objects, value)
	}
	watching, endWatches := context.WithCancel(context.Background())
	for number := range objects {
		must(server.call(watching, "POST", "", object(number, "first"))).Close()
	}
	for range apiWatches {
		events := bufio.NewScanner(must(server.call(watching, "GET", "?watch=true", "")))
		r.watches.Go(func() {
			for events.Scan() {
				if strings.Contains(events.Text(), lastValue) {
					r.complete.Add(1)
					return
				}
			}
		})
	}
	do := func(ctx context.Context, number int, value string) error {
		method, body := "GET", ""
		if value != "" {
			method, body = "PUT", object(number, value)
		}
		response, err := server.call(ctx, method, fmt.Sprint("/steady-", number%objects), body)
		if err != nil {
			return err
		}
		defer response.Close()
		_, err = io.Copy(io.Discard, response)
		return err
	}
	return func() { r.run(do, stop, apiWatches, endWatches) }
}

func main() {
	server := apiServer{client: http.Client{Transport: &http.Transport{
		ForceAttemptHTTP2: true,
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true}, // its certificate is self-signed
	}}}
	endpoints := flag.String("endpoints", "", "of the store, separated by commas")
	flag.StringVar(&server.url, "api-server", "", "its URL")
	flag.StringVar(&server.token, "token", "", "for the API server")
	flag.Parse()

	stop := make(chan struct{})
	var results struct{ Client, APIServer Result }
	direct := results.Client.direct(strings.Split(*endpoints, ","), stop)
	through := results.APIServer.through(&server, stop)
	var loads sync.WaitGroup
	loads.Go(direct)
	loads.Go(through)
	fmt.Println("ready")
	must(io.Copy(io.Discard, os.Stdin))
	close(stop)
	loads.Wait()
	fmt.Println(string(must(json.Marshal(&results))))
}
