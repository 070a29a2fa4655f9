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

// OwnAddress is a special value for a worker's listen addresses. It selects a free port on the IP address from which
// the worker reaches the coordinators.
const OwnAddress = "own"

// route describes a worker's network path to its coordinators.
type route struct {
	host   string // this machine's source address on the route
	remote bool   // whether a coordinator is on another machine
}

// findRoute looks up the route to the coordinators, preferring a coordinator on another machine. It sends no packets to
// them. It returns an error if none of their addresses is usable, for example because their names do not resolve.
func findRoute(ctx context.Context, resolver *net.Resolver, coordinators []string) (found route, err error) {
	err = errors.New("no coordinator addresses are configured")
	for _, addr := range nodeAddresses(coordinators) {
		addr, _, _ = strings.Cut(addr, "/")
		if _, _, err := net.SplitHostPort(addr); err != nil {
			addr += ":80" // any port gives the same route
		}
		conn, fault := (&net.Dialer{Resolver: resolver}).DialContext(ctx, "udp", addr)
		if fault != nil {
			err = fault
			continue
		}
		from, _ := conn.LocalAddr().(*net.UDPAddr) // both addresses of a UDP connection have this type
		to, _ := conn.RemoteAddr().(*net.UDPAddr)
		_ = conn.Close() // nothing was sent
		r := route{(&net.IPAddr{IP: from.IP, Zone: from.Zone}).String(), !from.IP.Equal(to.IP) && !to.IP.IsLoopback()}
		if found.host == "" || (r.remote && !found.remote) || (!isLoopback(r.host) && isLoopback(found.host)) {
			found = r
		}
	}
	if found.host != "" {
		return found, nil
	}
	return found, err
}

// awaitRoute calls findRoute until it succeeds, because a worker may start before its machine's network is up.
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

// needsRoute reports whether any of the worker's addresses must be derived from its route to the coordinators.
func (c *Worker) needsRoute() bool {
	return slices.ContainsFunc([]string{c.Listen, c.Serve, c.Gossip}, func(addr string) bool {
		return addr == OwnAddress || (c.Advertise == "" && isUnspecified(addr))
	})
}

// fillAddresses replaces each OwnAddress with a real address. It waits for a route to the coordinators if the worker
// needs one.
func (c *Worker) fillAddresses(ctx context.Context, coordinators []string, open bool) (err error) {
	if c.needsRoute() {
		c.route, err = awaitRoute(ctx, c.resolver, coordinators, c.Logger)
	} else {
		c.route, _ = findRoute(ctx, c.resolver, coordinators) // the route is only needed for a warning
	}
	if err == nil {
		c.useRoute(open)
	}
	return err
}

// useRoute replaces OwnAddress with the route's local address. The argument reports whether the worker may accept
// connections from other machines, which requires TLS or "insecure: true". If it may not, loopback is used instead.
// useRoute warns if coordinators on other machines cannot reach the worker.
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
	if !c.route.remote || len(hidden) == 0 {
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
	return c.reachableAddress(l)
}

// reachableAddress returns the address at which other nodes reach a listener. A non-loopback listener uses the advertised
// host, if there is one. Otherwise, a wildcard listener uses the local address of the route to the coordinators.
func (c *Worker) reachableAddress(l net.Listener) string {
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
