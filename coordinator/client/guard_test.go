package client_test

import (
	"context"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/wire"
)

// serve starts a fake coordinator on h, and returns its address and a counter of blob uploads. slow is the duration of
// each upload.
func serve(t *testing.T, h *simnet.Host, slow time.Duration) (addr string, puts *atomic.Int32) {
	t.Helper()
	puts = &atomic.Int32{}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/status", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("PUT /v1/blobs/{hash}", func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		puts.Add(1)
		select {
		case <-time.After(slow):
		case <-r.Context().Done():
		}
	})
	l := h.Listen(0)
	s := &http.Server{Handler: mux, ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0)}
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = s.Serve(l) // returns when the server is closed
	}()
	t.Cleanup(func() {
		_ = s.Close() // the error is irrelevant to the test
		<-done
	})
	return l.Addr().String(), puts
}

func TestClient_FailsOverFromUnresponsiveCoordinator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := simnet.New(1)
		first, tries := serve(t, net.Host("c1"), time.Minute)
		second, taken := serve(t, net.Host("c2"), 0)
		tr := &http.Transport{DialContext: net.Host("person").Dial}
		defer tr.CloseIdleConnections()
		api := client.New([]string{first, second}, client.Options{HTTP: &http.Client{Transport: tr}})
		put := func(text string) time.Duration {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			start := time.Now()
			if _, _, err := api.Blobs().Put(ctx, strings.NewReader(text)); err != nil {
				t.Error(err)
			}
			return time.Since(start)
		}
		if took := put("slow"); took != time.Minute || tries.Load() != 1 || taken.Load() != 0 {
			t.Errorf("a slow one is waited for: %v, %d, %d", took, tries.Load(), taken.Load())
		}
		time.AfterFunc(10*time.Second, func() { net.Silence("c1") })
		if took := put("frozen"); took > 16*time.Second || taken.Load() != 1 {
			t.Errorf("a frozen one is given up: %v, %d", took, taken.Load())
		}
		if took := put("next"); took != 0 || taken.Load() != 2 {
			t.Errorf("the next call goes to the other: %v, %d", took, taken.Load())
		}
		net.Heal("c1")
	})
}

// The error names the addresses that did not respond, and includes the reason that the other addresses gave.
func TestClient_ErrorListsUnresponsiveAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := simnet.New(1)
		frozen, _ := serve(t, net.Host("c1"), 0)
		l := net.Host("c2").Listen(0)
		s := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = io.WriteString(w, `{"code":"unavailable","error":"1 of 3 coordinators up, 2 needed"}`)
		})}
		done := make(chan struct{})
		go func() {
			defer close(done)
			_ = s.Serve(l) // returns when the server is closed
		}()
		defer func() {
			_ = s.Close() // the error is irrelevant to the test
			<-done
		}()
		tr := &http.Transport{DialContext: net.Host("person").Dial}
		defer tr.CloseIdleConnections()
		defer net.Heal("c1")
		ask := func(addrs ...string) (silent []string, took time.Duration, err error) {
			start := time.Now()
			api := client.New(addrs, client.Options{HTTP: &http.Client{Transport: tr}, OnSilent: func(addr string) { silent = append(silent, addr) }})
			_, err = api.Jobs(t.Context())
			return silent, time.Since(start), err
		}
		if _, _, err := ask(frozen); err == nil { // opens the connection before c1 freezes
			t.Error("a coordinator without jobs has listed them")
		}
		net.Silence("c1")
		for _, addrs := range [][]string{{frozen}, {frozen, l.Addr().String()}, {l.Addr().String(), frozen}} {
			silent, took, err := ask(addrs...)
			want := "1 of 3 coordinators up, 2 needed; no response from http://" + frozen
			if len(addrs) == 1 {
				want = "no coordinator responds: http://" + frozen
			}
			if reply, ok := errors.AsType[*wire.Error](err); !ok || reply.Code != wire.CodeNoLeader || !strings.HasPrefix(reply.Message, want) {
				t.Errorf("%v: %v", addrs, err)
			}
			if len(silent) != 1 || silent[0] != "http://"+frozen || took > 5*time.Second {
				t.Errorf("%v: told of %v after %v", addrs, silent, took)
			}
		}
	})
}

// A request is retried if its response is truncated, as happens when a follower loses its leader.
func TestClient_RetriesTruncatedResponse(t *testing.T) {
	t.Parallel()
	var asked atomic.Int64
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"nodes": [`)
		if asked.Add(1) == 1 {
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}
		_, _ = io.WriteString(w, `]}`)
	}))
	defer s.Close()
	c := client.New([]string{s.URL}, client.Options{})
	defer c.Close()
	if _, err := c.Status(t.Context()); err != nil || asked.Load() != 2 {
		t.Errorf("%v after %d requests", err, asked.Load())
	}
}
