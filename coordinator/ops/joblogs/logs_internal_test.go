package joblogs

import (
	"errors"
	"log/slog"
	"net"
	"slices"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/stream"
	"cohort/dataplane/support/poll"
)

// newMember returns a stream server that can join a cluster.
func newMember(t *testing.T, name string) *stream.Server {
	t.Helper()
	routes, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	config := stream.ServerConfig{Name: name, Dir: t.TempDir(), Host: "127.0.0.1", Routes: routes, Logger: slog.New(slog.DiscardHandler)}
	server, err := stream.NewServer(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	return server
}

// awaitStreams makes the servers follow the members until all their streams are ready.
func awaitStreams(t *testing.T, members map[string]string, servers ...*stream.Server) {
	t.Helper()
	poll.UntilNoError(t, "the streams are ready", func() (err error) {
		for _, server := range servers {
			err = errors.Join(err, server.Follow(t.Context(), members))
		}
		return err
	})
}

func TestRead_FailsUntilStandaloneLinesHaveMoved(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("it waits for elections: make test-all runs it")
	}
	c1 := newMember(t, "c1")
	awaitStreams(t, map[string]string{"c1": ""}, c1)
	n := connectLeader(t, c1)
	appendLines(t, n, "j/train/0", "alone")

	c2 := newMember(t, "c2")
	c3 := newMember(t, "c3")
	members := map[string]string{"c2": c2.Route(), "c3": c3.Route()}
	awaitStreams(t, members, c2, c3)
	members["c1"] = c1.Route()
	if err := c1.Follow(t.Context(), members); err == nil {
		t.Fatal("c1 is ready before the others have added its replicas")
	}
	poll.UntilNoError(t, "c1 reaches the cluster's empty stream", func() error {
		_, _, err := n.conn.ReadLog(t.Context(), "j", 0, 1, 0)
		return err
	})
	page, err := n.Read(t.Context(), "j", 0, 0)
	refusal, ok := errors.AsType[*wire.Error](err)
	if !ok || refusal.Code != wire.CodeNoLeader {
		t.Errorf("before the move, Read returns %+v and %v; want an error that clients retry", page, err)
	}

	awaitStreams(t, members, c1, c2, c3)
	texts := readTexts(t, n, "j")
	if !slices.Equal(texts, []string{"alone"}) {
		t.Errorf("after the move, the log is %q", texts)
	}
}
