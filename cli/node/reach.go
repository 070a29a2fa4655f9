package node

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"cohort/dataplane/support/sleep"
)

// OwnAddress leaves a worker's address to the machine: any port, where the coordinators and the other
// workers reach it.
const OwnAddress = "own"

// route is how a worker reaches its coordinators.
type route struct {
	host      string // this machine's address on the way there
	elsewhere bool   // a coordinator is on another machine
}

// findRoute asks the system for the way to the coordinators, one on another machine if there is any. Nothing
// is sent. The error says why none of their addresses can be used now, as when a name can't be resolved.
func findRoute(ctx context.Context, resolver *net.Resolver, coordinators []string) (found route, err error) {
	err = errors.New("no coordinator addresses are configured")
	for _, addr := range nodeAddresses(coordinators) {
		addr, _, _ = strings.Cut(addr, "/")
		if _, _, err := net.SplitHostPort(addr); err != nil {
			addr += ":80" // as of any URL; the port makes no difference here
		}
		conn, fault := (&net.Dialer{Resolver: resolver}).DialContext(ctx, "udp", addr)
		if fault != nil {
			err = fault
			continue
		}
		from, _ := conn.LocalAddr().(*net.UDPAddr) // both are, of a UDP connection
		to, _ := conn.RemoteAddr().(*net.UDPAddr)
		_ = conn.Close() // nothing was sent
		r := route{(&net.IPAddr{IP: from.IP, Zone: from.Zone}).String(), !from.IP.Equal(to.IP) && !to.IP.IsLoopback()}
		if found.host == "" || r.elsewhere && !found.elsewhere || !isLoopback(r.host) && isLoopback(found.host) {
			found = r
		}
	}
	if found.host != "" {
		return found, nil
	}
	return found, err
}

// awaitRoute calls findRoute until it succeeds: a worker may start before its machine's network does.
func awaitRoute(ctx context.Context, resolver *net.Resolver, coordinators []string, log *slog.Logger) (r route, err error) {
	for logged := false; ; logged = true {
		if r, err = findRoute(ctx, resolver, coordinators); err == nil {
			return r, nil
		}
		if !logged {
			log.Warn("no route to the coordinators yet", "error", err)
		}
		if !sleep.For(ctx, time.Second) {
			return r, ctx.Err()
		}
	}
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

// advertisedHost returns the host of Advertise, which is HOST or HOST:PORT.
func (c *Worker) advertisedHost() (host string, hasPort bool) {
	if host, _, err := net.SplitHostPort(c.Advertise); err == nil {
		return host, true
	}
	return c.Advertise, false
}

// needsRoute reports whether the worker takes one of its addresses from the route to the coordinators.
func (c *Worker) needsRoute() bool {
	return slices.ContainsFunc([]string{c.Listen, c.Serve, c.Gossip}, func(addr string) bool {
		return addr == OwnAddress || c.Advertise == "" && isUnspecified(addr)
	})
}

// fillAddresses replaces OwnAddress. It waits for a route to the coordinators if the worker needs one.
func (c *Worker) fillAddresses(ctx context.Context, open bool) (err error) {
	if c.needsRoute() {
		c.route, err = awaitRoute(ctx, c.resolver, c.Coordinators, c.Logger)
	} else {
		c.route, _ = findRoute(ctx, c.resolver, c.Coordinators) // without one there is nothing to warn of
	}
	if err == nil {
		c.useRoute(open)
	}
	return err
}

// useRoute replaces OwnAddress: by loopback if others must not reach the worker, since it has no TLS and the
// network is not said to be trusted. It warns if the coordinators are on other machines and can't reach the worker.
func (c *Worker) useRoute(open bool) {
	own := c.route.host
	if !open && !isLoopback(own) {
		own = "127.0.0.1"
	}
	hidden := []string{}
	for _, k := range []struct {
		name string
		addr *string
	}{{"listen", &c.Listen}, {"serve", &c.Serve}, {"gossip", &c.Gossip}} {
		if *k.addr == OwnAddress {
			*k.addr = net.JoinHostPort(own, "0")
		}
		host, _, err := net.SplitHostPort(*k.addr)
		if _, proxied := c.advertisedHost(); err == nil && isLoopback(host) && (k.name != "listen" || !proxied) {
			hidden = append(hidden, k.name)
		}
	}
	if !c.route.elsewhere || len(hidden) == 0 {
		return
	}
	help := "remove these keys from the worker's configuration file, or set them to an address of this machine"
	if !open {
		help = "set join_token to enable TLS, or set insecure: true if the network is trusted"
	}
	c.Logger.Warn("other machines cannot reach this worker because it listens on loopback", "keys", hidden, "help", help)
}

// memberAddress returns the address at which other workers reach the listener for distributed training.
func (c *Worker) memberAddress(l net.Listener) string {
	if _, hasPort := c.advertisedHost(); hasPort {
		return c.Advertise
	}
	return c.reachedAt(l)
}

// reachedAt returns the address at which others reach a listener. One at all addresses of the machine has
// the host that the worker advertises, or the one from which it reaches the coordinators.
func (c *Worker) reachedAt(l net.Listener) string {
	at, ok := l.Addr().(*net.TCPAddr)
	if !ok || at.IP.IsLoopback() {
		return l.Addr().String()
	}
	host, _ := c.advertisedHost()
	switch {
	case host != "":
	case at.IP.IsUnspecified() && c.route.host != "":
		host = c.route.host
	default:
		return at.String()
	}
	return net.JoinHostPort(host, strconv.Itoa(at.Port))
}
