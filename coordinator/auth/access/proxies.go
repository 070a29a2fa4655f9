package access

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// Proxies holds the address ranges of the trusted reverse proxies. The zero value trusts no proxy.
type Proxies []netip.Prefix

// ParseProxies parses a list of IP addresses and CIDR ranges.
func ParseProxies(entries []string) (Proxies, error) {
	var proxies Proxies
	for _, entry := range entries {
		prefix, err := ParseProxy(entry)
		if err != nil {
			return nil, err
		}
		proxies = append(proxies, prefix)
	}
	return proxies, nil
}

// mappedPrefixBits is the length of ::ffff:0:0/96, the range of IPv4-mapped IPv6 addresses.
const mappedPrefixBits = 96

// ParseProxy parses an IP address or a CIDR range. It rejects a range such as 10.0.0.9/8, because the author may
// have meant one address, and would then trust the whole network by mistake.
func ParseProxy(text string) (netip.Prefix, error) {
	prefix, err := netip.ParsePrefix(text)
	if address, addressErr := netip.ParseAddr(text); addressErr == nil && address.Zone() == "" {
		prefix = netip.PrefixFrom(address, address.BitLen())
	} else if err != nil {
		return netip.Prefix{}, fmt.Errorf("%q is not an IP address or a CIDR range, such as 10.0.0.9 or 10.0.0.0/24", text)
	}
	if prefix != prefix.Masked() {
		return netip.Prefix{}, fmt.Errorf("%q is ambiguous: write %s for the address, or %s for the range", text, prefix.Addr(), prefix.Masked())
	}
	if prefix.Addr().Is4In6() {
		return netip.PrefixFrom(prefix.Addr().Unmap(), prefix.Bits()-mappedPrefixBits), nil
	}
	return prefix, nil
}

// CallerAddress returns the IP address of a request's original sender.
//
// Each proxy appends the address of its own client to X-Forwarded-For, so an entry is reliable only if a trusted proxy
// appended it. CallerAddress therefore starts at the connection's peer and moves left while the address is trusted. At
// a malformed entry, it returns the address of the proxy that passed on the entry.
func (p Proxies) CallerAddress(r *http.Request) string {
	peer, _, _ := net.SplitHostPort(r.RemoteAddr) // empty in a simulation
	if len(p) == 0 {
		return peer
	}
	caller, ok := parseHop(peer)
	if !ok || !p.contains(caller) {
		return peer
	}
	hops := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
	for _, hop := range slices.Backward(hops) {
		address, ok := parseHop(strings.TrimSpace(hop))
		if !ok {
			break
		}
		caller = address
		if !p.contains(caller) {
			break
		}
	}
	return caller.String()
}

func (p Proxies) contains(address netip.Addr) bool {
	return slices.ContainsFunc(p, func(prefix netip.Prefix) bool { return prefix.Contains(address) })
}

// parseHop parses an entry of X-Forwarded-For. Some proxies add a port, or brackets around an IPv6 address. The result
// has no IPv6 zone, because a zone is arbitrary text and would reach the audit trail.
func parseHop(text string) (netip.Addr, bool) {
	if withPort, err := netip.ParseAddrPort(text); err == nil {
		return withPort.Addr().WithZone("").Unmap(), true
	}
	if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
		text = text[1 : len(text)-1]
	}
	address, err := netip.ParseAddr(text)
	return address.WithZone("").Unmap(), err == nil
}
