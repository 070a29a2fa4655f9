package node

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
)

func TestWorker_ListensOnAddressReachableByCoordinators(t *testing.T) {
	t.Parallel()
	away, here := route{"10.0.0.5", true}, route{"10.0.0.5", false}
	for name, c := range map[string]struct {
		worker Worker
		route  route
		open   bool
		want   string // the expected listen, serve and gossip addresses
		warned string
	}{
		"elsewhere":        {Worker{Listen: OwnAddress, Serve: OwnAddress, Gossip: OwnAddress}, away, true, "10.0.0.5:0 10.0.0.5:0 10.0.0.5:0", ""},
		"IPv6":             {Worker{Listen: OwnAddress, Serve: OwnAddress, Gossip: OwnAddress}, route{"fd00::5", true}, true, "[fd00::5]:0 [fd00::5]:0 [fd00::5]:0", ""},
		"on loopback":      {Worker{Listen: OwnAddress, Serve: OwnAddress, Gossip: OwnAddress}, route{"127.0.0.1", false}, false, "127.0.0.1:0 127.0.0.1:0 127.0.0.1:0", ""},
		"without TLS":      {Worker{Listen: OwnAddress, Serve: OwnAddress, Gossip: OwnAddress}, away, false, "127.0.0.1:0 127.0.0.1:0 127.0.0.1:0", "[listen serve gossip]"},
		"without TLS here": {Worker{Listen: OwnAddress, Serve: OwnAddress, Gossip: OwnAddress}, here, false, "127.0.0.1:0 127.0.0.1:0 127.0.0.1:0", ""},
		"named loopback":   {Worker{Listen: "127.0.0.1:0", Serve: "10.0.0.5:7076", Gossip: OwnAddress}, away, true, "127.0.0.1:0 10.0.0.5:7076 10.0.0.5:0", "[listen]"},
		"behind a proxy":   {Worker{Listen: "127.0.0.1:7075", Advertise: "10.0.0.9:7075", Serve: "localhost:0"}, away, true, "127.0.0.1:7075 localhost:0 ", "[serve]"},
	} {
		var log bytes.Buffer
		w := c.worker
		w.route, w.Logger = c.route, slog.New(slog.NewTextHandler(&log, nil))
		w.useRoute(c.open)
		if got := strings.Join([]string{w.Listen, w.Serve, w.Gossip}, " "); got != c.want {
			t.Errorf("%s: got %s", name, got)
		}
		if text := log.String(); (text != "") != (c.warned != "") || !strings.Contains(text, c.warned) {
			t.Errorf("%s: warned of %q", name, text)
		}
	}
}

// everywhere is a listener on the wildcard address.
type everywhere struct{ net.Listener }

func (everywhere) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv6zero, Port: 7075} }

// Other nodes cannot dial a wildcard address, so the worker must advertise a specific address.
func TestWorker_AdvertisesSpecificAddressForWildcardListener(t *testing.T) {
	t.Parallel()
	for want, w := range map[string]Worker{
		"10.0.0.5": {route: route{"10.0.0.5", true}},
		"10.0.0.9": {route: route{"10.0.0.5", true}, Advertise: "10.0.0.9:1"},
	} {
		if got := w.reachableAddress(everywhere{}); got != want+":7075" {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestFindRoute_UsesFirstValidCoordinatorAddress(t *testing.T) {
	t.Parallel()
	for _, addr := range []string{"127.0.0.1:7070", "http://127.0.0.1:7070/", "https://127.0.0.1", "[::1"} {
		r, err := findRoute(t.Context(), nil, []string{"nowhere:no", addr})
		if addr == "[::1" {
			if err == nil {
				t.Errorf("%s: got %+v", addr, r)
			}
		} else if err != nil || r != (route{"127.0.0.1", false}) {
			t.Errorf("%s: got %+v, %v", addr, r, err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := awaitRoute(ctx, nil, nil, slog.New(slog.DiscardHandler)); err == nil {
		t.Error("a way to no coordinator")
	}
}
