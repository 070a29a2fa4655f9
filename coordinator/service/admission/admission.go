// Package admission protects a coordinator from overload. It limits how many requests and TLS handshakes run at once,
// queues the others, and rejects requests when a queue keeps growing. DESIGN.md explains the rules.
package admission

import (
	"context"
	"errors"
	"net"
	"runtime"
	"sync/atomic"
	"time"
)

// ErrOverloaded means that a request was rejected before any of its work was done.
var ErrOverloaded = errors.New("the coordinator is overloaded")

// Class is a group of routes that share a limit and a queue. Overload or a stall in one class does not block the others.
type Class int

// The classes.
const (
	Exempt      Class = iota // never queued or rejected
	Students                 // attempts and knowledge states, which need the leader
	Predictions              // /invocations, which needs only a replica
	Management               // jobs, models, MLflow tracking and the other routes
	classCount
)

// String returns the value of the metric label "class".
func (c Class) String() string {
	return [classCount]string{"exempt", "students", "predictions", "management"}[c]
}

// slotsPerCPU is the minimum concurrency limit of a class, for each CPU that the process may use.
const slotsPerCPU = 32

// forwarders is the usual number of coordinators that forward requests to the leader.
const forwarders = 2

// Controller admits the requests of one coordinator. It is safe for concurrent use.
type Controller struct {
	limiters   [classCount]*limiter // nil for Exempt
	forwarded  [classCount]*limiter // like limiters, but for requests that other coordinators have admitted and forwarded
	handshakes *handshakeGate
	inFlight   [classCount]atomic.Int64
	shed       [classCount]atomic.Int64
	abandoned  [classCount]atomic.Int64
	lastShed   atomic.Int64 // Unix milliseconds
	held       atomic.Int64 // rejections that HoldRejection is delaying
}

// New returns a Controller for the CPUs that the process may use.
func New() *Controller { return newController(runtime.GOMAXPROCS(0)) }

func newController(cpus int) *Controller {
	c := &Controller{handshakes: newHandshakeGate(cpus)}
	for class := Students; class < classCount; class++ {
		c.limiters[class] = newLimiter(slotsPerCPU*cpus, &c.handshakes.waiting)
		c.forwarded[class] = newLimiter(forwarders*slotsPerCPU*cpus, &c.handshakes.waiting)
		c.forwarded[class].patient = true
	}
	return c
}

// LastShed returns when a request was last rejected, in Unix milliseconds, or 0 if none was rejected.
func (c *Controller) LastShed() int64 { return c.lastShed.Load() }

// Admit blocks until a request may run. The caller serves the request with the returned context, and then calls done.
// The error is ErrOverloaded, or context.Canceled if the client has gone.
//
// A forwarded request was already admitted by another coordinator. Forwarded requests have a separate limit and queue,
// and are rejected only if that queue is full or stuck.
func (c *Controller) Admit(ctx context.Context, class Class, forwarded bool) (_ context.Context, done func(), err error) {
	if class == Exempt {
		c.inFlight[class].Add(1)
		return ctx, func() { c.inFlight[class].Add(-1) }, nil
	}
	l := c.limiters[class]
	if forwarded {
		l = c.forwarded[class]
	}
	if err := l.acquire(ctx); err != nil {
		if errors.Is(err, ErrOverloaded) {
			c.shed[class].Add(1)
			c.lastShed.Store(time.Now().UnixMilli())
		} else {
			c.abandoned[class].Add(1)
		}
		return ctx, nil, err
	}
	c.inFlight[class].Add(1)
	s := &slot{limiter: l}
	expiry := time.AfterFunc(slotLifetime, s.park)
	return context.WithValue(ctx, slotKey{}, s), func() {
		expiry.Stop()
		s.release()
		c.inFlight[class].Add(-1)
	}, nil
}

// Park releases the slot of the request that ctx belongs to, so that the next request can run. A handler calls it
// before a wait that causes no load, such as for a failover. During overload, the request keeps its slot, because parked requests
// would then pile up and overwhelm the new leader or replica. Park reports whether the request is now without a slot.
func Park(ctx context.Context) bool {
	s, ok := ctx.Value(slotKey{}).(*slot)
	if !ok {
		return true
	}
	if s.limiter.isOverloaded() {
		return false
	}
	s.park()
	return true
}

type (
	slotKey       struct{}
	connectionKey struct{}
)

// connection is the context value that describes the connection of a request or a handshake.
type connection struct {
	conn       net.Conn
	handshakes *handshakeGate
}

// ConnContext adds a connection to its context. Set it as the http.Server.ConnContext of a server whose requests c
// admits.
func (c *Controller) ConnContext(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connectionKey{}, &connection{conn, c.handshakes})
}

// hasClientGone reports whether the client has closed its connection. The context alone does not show this, because
// net/http watches a connection only after the handler has read the body.
func hasClientGone(ctx context.Context) bool {
	c, ok := ctx.Value(connectionKey{}).(*connection)
	return ctx.Err() != nil || (ok && isClosedByPeer(c.conn))
}
