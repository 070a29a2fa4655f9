package consensus

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/state"
	"cohort/dataplane/support/poll"
)

var errKilled = errors.New("the process was killed")

type logOfKilledProcess struct{ raft.LogStore }

func (logOfKilledProcess) StoreLog(*raft.Log) error { return errKilled }

type valuesOfKilledProcess struct{ raft.StableStore }

func (valuesOfKilledProcess) SetUint64([]byte, uint64) error { return errKilled }

func TestBootstrap_ElectsALeaderAfterACrashBeforeEitherWrite(t *testing.T) {
	for name, kill := range map[string]func(*stores){
		"configuration": func(s *stores) { s.logs = logOfKilledProcess{s.logs} },
		"term":          func(s *stores) { s.stable = valuesOfKilledProcess{s.stable} },
	} {
		t.Run(name, func(t *testing.T) {
			addr, transport := raft.NewInmemTransport("")
			c := Config{
				ID: "c1", Dir: t.TempDir(), Transport: transport, Bootstrap: []Peer{{"c1", string(addr)}},
				Timings: DefaultTimings(), State: state.New(), Logger: slog.New(slog.DiscardHandler),
			}
			s, err := openStores(c)
			if err != nil {
				t.Fatal(err)
			}
			kill(&s)
			if err := s.bootstrapCluster(raftConfig(c), transport, c.Bootstrap); err == nil {
				t.Fatal("the interrupted bootstrap succeeded, want an error")
			}
			if err := s.file.Close(); err != nil {
				t.Fatal(err)
			}

			n, err := Open(c)
			if err != nil {
				t.Fatal(err)
			}
			defer n.Close() //nolint:errcheck // the directory is temporary
			poll.Until(t, "the first entry of a leader is applied", func() bool { return n.IsLeader() && n.raft.AppliedIndex() > 1 })
		})
	}
}
