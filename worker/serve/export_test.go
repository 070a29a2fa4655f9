package serve

import "net/http"

// HandlerOf returns a replica's handler, to be called without a network.
func HandlerOf(r *Replica) http.Handler { return r.handler() }

// SetCacheBudget sets the total size of the state caches of a server's replicas. The server must have no replica yet.
func SetCacheBudget(s *Server, bytes int64) { s.states.limit = bytes }
