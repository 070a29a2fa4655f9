package gossip

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
)

// Hosts maps the host names that live members advertise to their current IP addresses. DNS caches keep
// the previous address of a replaced container for a while, whereas gossip learns the new address as soon
// as the member starts. The zero value knows no names. Config.Hosts connects it to a member.
type Hosts struct{ gossip atomic.Pointer[Gossip] }

// Dial connects to an address, as net.Dialer.DialContext does.
type Dial = func(ctx context.Context, network, addr string) (net.Conn, error)

// Dialer wraps dial so that it resolves each address with Locate first.
func (h *Hosts) Dialer(dial Dial) Dial {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		return dial(ctx, network, h.Locate(addr))
	}
}

// Locate replaces the host name in addr, HOST:PORT, with the IP address of the live member that advertises
// the name. If there is no such member, it returns addr unchanged, so that DNS resolves the name.
func (h *Hosts) Locate(addr string) string {
	g := h.gossip.Load()
	name := hostOf(addr)
	if g == nil || name == "" || net.ParseIP(name) != nil {
		return addr
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	located := addr
	newest := ""
	for full, m := range g.alive {
		// Prefer the newest process, because a node's previous process may not have been declared dead yet.
		started := full[strings.LastIndex(full, "/")+1:]
		if started > newest && strings.EqualFold(m.hostName(), name) {
			located = replaceHost(addr, name, hostOf(m.Addr))
			newest = started
		}
	}
	return located
}

// hostName returns the host name that resolves to the member's gossip IP address, or "" if there is none. A coordinator
// does not publish Meta.Host, because its metadata has no room for another copy of the name. Instead, Meta.HTTP
// contains the name, and Meta.Raft contains the name's IP address.
func (m Member) hostName() string {
	if m.Raft != "" && hostOf(m.Raft) == hostOf(m.Addr) {
		return hostOf(m.HTTP)
	}
	return m.Host
}

// withAddress returns the metadata to publish for a member whose host name resolves to ip. The Raft and Route fields
// get the IP address, so that peers need no DNS to reach those ports. The HTTP and Stream fields keep the name, because
// other nodes store these addresses.
func (meta Meta) withAddress(name, ip string) Meta {
	meta.Raft = replaceHost(meta.Raft, name, ip)
	meta.Route = replaceHost(meta.Route, name, ip)
	if meta.HTTP == "" {
		meta.Host = name
	}
	return meta
}

// followAddress restarts this member if its host name resolves to a new address. This is needed if DNS still returned
// the address of the node's previous container at startup: the node is then unreachable until the restart.
func (g *Gossip) followAddress(ctx context.Context) {
	if g.conf.Resolve == nil || !g.conf.advertises() {
		return
	}
	g.change.Lock()
	old := g.advertised
	g.change.Unlock()
	ip := g.conf.Resolve(ctx, old)
	g.change.Lock()
	defer g.change.Unlock()
	if ip == old || g.closed || ctx.Err() != nil {
		return
	}
	g.advertised = ip
	err := g.setMeta(g.current)
	if err == nil {
		err = g.reopen(g.encrypts)
	}
	if err != nil {
		g.advertised = old // the next call tries again
		g.log.Warn("gossip could not be restarted yet", "error", err)
		return
	}
	g.log.Info("the advertised host name has a new address", "host", g.conf.Host, "address", ip, "previous", old)
}

// advertises reports whether the member uses Advertise.
func (c Config) advertises() bool {
	return c.Transport == nil && c.Advertise != "" && net.ParseIP(c.Bind).IsUnspecified()
}

// hostOf returns the host of HOST:PORT, or an empty string if addr has another form.
func hostOf(addr string) string {
	host, _, _ := net.SplitHostPort(addr)
	return host
}

// replaceHost turns the address "from:PORT" into "to:PORT". It returns an address with any other host unchanged.
func replaceHost(addr, from, to string) string {
	if host, port, err := net.SplitHostPort(addr); err == nil && host == from {
		return net.JoinHostPort(to, port)
	}
	return addr
}
