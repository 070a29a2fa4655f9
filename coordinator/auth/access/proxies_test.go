package access_test

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"cohort/coordinator/auth/access"
)

func trustedProxies(t testing.TB) access.Proxies {
	t.Helper()
	proxies, err := access.ParseProxies([]string{"10.0.0.0/24", "192.0.2.9", "2001:db8:1::/48", "::ffff:172.16.0.0/108", "fe80::1"})
	if err != nil {
		t.Fatal(err)
	}
	return proxies
}

func forwardedRequest(peer string, headers ...string) *http.Request {
	return &http.Request{RemoteAddr: peer, Header: http.Header{"X-Forwarded-For": headers}}
}

func TestCallerAddress_IsRightmostUntrustedEntry(t *testing.T) {
	proxies := trustedProxies(t)
	for name, c := range map[string]struct {
		peer    string
		headers []string
		want    string
	}{
		"untrusted peer":        {"10.0.1.1:1", []string{"203.0.113.5"}, "10.0.1.1"},
		"no header":             {"10.0.0.1:1", nil, "10.0.0.1"},
		"one proxy":             {"192.0.2.9:1", []string{"203.0.113.5"}, "203.0.113.5"},
		"two proxies":           {"10.0.0.1:1", []string{"203.0.113.5,\t192.0.2.9"}, "203.0.113.5"},
		"caller's own entries":  {"10.0.0.1:1", []string{"junk, 10.0.0.7, 198.51.100.1, 203.0.113.5"}, "203.0.113.5"},
		"several header lines":  {"10.0.0.1:1", []string{"198.51.100.1", "203.0.113.5", "10.0.0.2"}, "203.0.113.5"},
		"only trusted entries":  {"10.0.0.1:1", []string{"10.0.0.3, 10.0.0.2"}, "10.0.0.3"},
		"port":                  {"10.0.0.1:1", []string{"203.0.113.5:4711"}, "203.0.113.5"},
		"IPv6":                  {"[2001:db8:1::1]:1", []string{"2001:DB8:2:0::5"}, "2001:db8:2::5"},
		"IPv6 in brackets":      {"10.0.0.1:1", []string{"[2001:db8:2::5], [2001:db8:1::2]:443"}, "2001:db8:2::5"},
		"IPv6 zones":            {"[fe80::1%eth0]:1", []string{"fe80::2%any text"}, "fe80::2"},
		"IPv4-mapped addresses": {"172.16.3.4:1", []string{"::ffff:203.0.113.5, ::ffff:10.0.0.2"}, "203.0.113.5"},
		"malformed entry":       {"10.0.0.1:1", []string{"198.51.100.1, unknown, 10.0.0.2"}, "10.0.0.2"},
		"empty entry":           {"10.0.0.1:1", []string{"198.51.100.1,"}, "10.0.0.1"},
		"peer without address":  {"pipe", []string{"203.0.113.5"}, ""},
	} {
		if got := proxies.CallerAddress(forwardedRequest(c.peer, c.headers...)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCallerAddress_TrustsNobodyByDefault(t *testing.T) {
	var none access.Proxies
	if got := none.CallerAddress(forwardedRequest("127.0.0.1:1", "203.0.113.5")); got != "127.0.0.1" {
		t.Errorf("got %q, want 127.0.0.1", got)
	}
}

func TestParseProxies_RejectsInvalidEntries(t *testing.T) {
	for entry, want := range map[string]string{
		"":                  "not an IP address",
		"proxy.example.org": "not an IP address",
		"10.0.0.9:443":      "not an IP address",
		"10.0.0.0/33":       "not an IP address",
		"fe80::1%eth0":      "not an IP address",
		"10.0.0.9/8":        "10.0.0.9 for the address, or 10.0.0.0/8",
		"::ffff:0.0.0.0/64": "ambiguous",
	} {
		if _, err := access.ParseProxies([]string{"::1", entry}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", entry, err, want)
		}
	}
}

// Whatever a caller sends, the result is an IP address, and the caller cannot override the entry of a trusted proxy.
func FuzzCallerAddress(f *testing.F) {
	for _, seed := range []string{"", "10.0.0.2", "[::1]:80, x", "[", "fe80::1%\n", "::ffff:10.0.0.0/104"} {
		f.Add(seed)
	}
	proxies := trustedProxies(f)
	f.Fuzz(func(t *testing.T, text string) {
		got := proxies.CallerAddress(forwardedRequest("10.0.0.1:1", text))
		if address, err := netip.ParseAddr(got); err != nil || address.Zone() != "" {
			t.Errorf("got %q, want an IP address without a zone", got)
		}
		if got := proxies.CallerAddress(forwardedRequest("10.0.0.1:1", text+", 203.0.113.5")); got != "203.0.113.5" {
			t.Errorf("got %q, want the address that the proxy appended", got)
		}
		if prefix, err := access.ParseProxy(text); err == nil && !prefix.IsValid() {
			t.Errorf("ParseProxy returned the invalid range %v", prefix)
		}
	})
}
