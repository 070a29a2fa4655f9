package serve

import "net/http"

// HandlerOf returns a replica's handler, to be called without a network.
func HandlerOf(r *Replica) http.Handler { return r.handler() }
