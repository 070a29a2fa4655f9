package gossip_test

import (
	"bytes"
	"log/slog"
	"testing"
	"time"

	"cohort/coordinator/auth/keyring"
	"cohort/coordinator/cluster/gossip"
)

// onLoopback starts a member on a loopback socket that keeps trying to join addrs. plain sets Config.Plain.
func onLoopback(t *testing.T, name string, keys *keyring.Keys, plain bool, addrs ...string) *gossip.Gossip {
	t.Helper()
	g, err := gossip.New(gossip.Config{
		Name: name, Meta: gossip.Meta{Role: "worker"}, Bind: "127.0.0.1", Keys: keys, Plain: plain, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = g.Abandon() }) // the test may have closed the member already
	keepJoining(t, g, addrs)
	return g
}

// During a migration to encrypted gossip, members in transition first talk to members without keys, and later to
// members that accept only encrypted messages.
func TestGossip_MigratesClusterToEncryption(t *testing.T) {
	t.Parallel()
	key := bytes.Repeat([]byte{7}, 32)
	with := func() *keyring.Keys {
		k := keyring.New()
		if err := k.Set([][]byte{key}, key); err != nil {
			t.Fatal(err)
		}
		return k
	}
	late := keyring.New()
	old := onLoopback(t, "a", nil, false)
	first := onLoopback(t, "b", with(), true, old.Addr())
	second := onLoopback(t, "c", late, true, old.Addr())
	for _, g := range []*gossip.Gossip{old, first, second} {
		await(t, g, time.Minute, "worker a", "worker b", "worker c")
	}
	if err := old.Close(); err != nil {
		t.Fatal(err)
	}
	if err := late.Set([][]byte{key}, key); err != nil {
		t.Fatal(err)
	}
	strict := onLoopback(t, "d", with(), false, first.Addr(), second.Addr())
	for _, g := range []*gossip.Gossip{first, second, strict} {
		await(t, g, time.Minute, "worker b", "worker c", "worker d")
	}
	again := onLoopback(t, "e", with(), true, strict.Addr()) // starts out sending plaintext
	await(t, again, time.Minute, "worker b", "worker c", "worker d", "worker e")
}
