package serve

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/support/ballast"
	"cohort/dataplane/support/panics"
)

// pathPrefix is the common prefix of all replicas' paths.
const pathPrefix = "/replicas/"

// headroomBytes is the size of the GC ballast, unless the process has little memory.
const headroomBytes = 128 << 20

// Server is the listener that a worker's replicas share. Each replica has its own path, which is part of its address,
// so gateways need not know that replicas share a port.
//
// Requests for paths outside pathPrefix go to the oldest replica.
type Server struct {
	addr        string
	http        *http.Server
	unusedConns unusedConns
	done        chan struct{} // closed when the server stops accepting connections; err is set by then
	err         error
	closing     context.Context //nolint:containedctx // ends when Close begins
	beginClose  func()
	states      *cacheBudget // shared by the replicas that have no cache size of their own

	// headroom is a GC ballast for all replicas. With a small heap, collections would otherwise take several percent of
	// the time and delay requests.
	headroom *ballast.Ballast

	mu       sync.Mutex // guards the fields below
	replicas []*mount   // oldest first
}

// mount is a replica's path and handler on a server.
type mount struct {
	path     string // begins with pathPrefix
	handler  http.Handler
	requests sync.WaitGroup // running requests; Add is called under Server.mu
	cancel   func()         // cancels the running requests
}

// NewServer starts serving on l, which Close closes. addr is the advertised address, as HOST:PORT.
func NewServer(l net.Listener, addr string, log *slog.Logger) *Server {
	s := &Server{addr: addr, done: make(chan struct{}), unusedConns: unusedConns{conns: map[net.Conn]bool{}}}
	s.states = &cacheBudget{limit: jobfile.DefaultCacheMB << 20}
	s.headroom = ballast.Get(headroomBytes)
	s.closing, s.beginClose = context.WithCancel(context.Background())
	s.http = &http.Server{
		Handler: s, ReadHeaderTimeout: headerTimeout, ReadTimeout: defaultTimeout, IdleTimeout: idleTimeout,
		MaxHeaderBytes: maxHeader, ConnState: s.unusedConns.connState,
		ErrorLog: panics.ServerLog(log),
	}
	go func() {
		s.err = s.http.Serve(l)
		close(s.done)
	}()
	return s
}

// Close shuts down the server. Responses in progress have closeGrace to finish.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeGrace)
	defer cancel()
	s.beginClose()
	s.unusedConns.Close()
	err := s.http.Shutdown(ctx)
	if err != nil {
		err = errors.Join(err, s.http.Close())
	}
	<-s.done
	return err
}

// ResizeCache sets the total size in bytes of the state caches of the replicas that have no cache size of their own. It reports
// whether it evicted states.
func (s *Server) ResizeCache(bytes int64) (hasEvicted bool) { return s.states.resize(bytes) }

// Done returns a channel that is closed when the server stops accepting connections. Err then returns the reason.
func (s *Server) Done() <-chan struct{} { return s.done }

// Err returns the error with which the server has ended.
func (s *Server) Err() error { return s.err }

// add mounts a replica's handler at a new random path.
func (s *Server) add(h http.Handler) *mount {
	ended, cancel := context.WithCancel(context.Background())
	m := &mount{path: pathPrefix + strings.ToLower(rand.Text()[:12]), cancel: cancel}
	m.handler = http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		ctx, cancel := context.WithCancel(req.Context())
		defer cancel()
		defer context.AfterFunc(ended, cancel)()
		within := req.WithContext(ctx) //nolint:contextcheck // derived from the request's context, and also cancelled with the replica
		url := *req.URL
		url.Path = strings.TrimPrefix(url.Path, m.path)
		url.RawPath = ""
		within.URL = &url
		h.ServeHTTP(w, within)
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replicas = append(s.replicas, m)
	return m
}

// remove unmounts a replica, and waits up to closeGrace for its running requests.
func (s *Server) remove(m *mount) error {
	defer m.cancel()
	s.mu.Lock()
	s.replicas = slices.DeleteFunc(s.replicas, func(o *mount) bool { return o == m })
	s.mu.Unlock()
	answered := make(chan struct{})
	go func() {
		m.requests.Wait()
		close(answered)
	}()
	timer := time.NewTimer(closeGrace)
	defer timer.Stop()
	select {
	case <-answered:
		return nil
	case <-timer.C:
		return errors.New("the replica did not finish its last requests in time")
	}
}

// begin returns the replica for a path, and registers a running request. It returns nil if there is no such replica.
func (s *Server) begin(path string) *mount {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.replicas {
		if !strings.HasPrefix(path, pathPrefix) || strings.HasPrefix(path, m.path+"/") {
			m.requests.Add(1)
			return m
		}
	}
	return nil
}

// ServeHTTP forwards a request to its replica. If the replica has stopped, the connection is closed without a response,
// so that a gateway tries another replica.
func (s *Server) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	m := s.begin(req.URL.Path)
	if m == nil {
		panic(http.ErrAbortHandler)
	}
	defer m.requests.Done()
	m.handler.ServeHTTP(w, req)
}
