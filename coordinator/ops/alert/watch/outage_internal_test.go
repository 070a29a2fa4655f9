package watch

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// survivor is a coordinator's data directory and its alert receiver.
type survivor struct {
	t        *testing.T
	path     string
	state    *state.Store // visible only with a leader
	failures int          // number of further deliveries that fail
	got      []alert.Kind
}

func (s *survivor) Send(_ context.Context, n alert.Notice) error {
	if s.failures > 0 {
		s.failures--
		return errors.New("down")
	}
	s.got = append(s.got, n.Kind)
	return nil
}

func simulateSurvivor(t *testing.T, test func(*survivor)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &survivor{t: t, path: filepath.Join(t.TempDir(), OutageFile), state: state.New()}
		s.applyCommand(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
		test(s)
	})
}

func (s *survivor) applyCommand(number wire.Number, body any) {
	s.t.Helper()
	env, err := state.Envelope(number, body, "test", "")
	if err != nil {
		s.t.Fatal(err)
	}
	if out := s.state.Apply(s.state.Read().Index()+1, env); out.Code != wire.OK {
		s.t.Fatal(out.Error)
	}
}

// runMinute starts the coordinator, stops it after a simulated minute, and checks its notices.
func (s *survivor) runMinute(outage *alert.Outage, want ...alert.Kind) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	c := Config{
		Core: service.Core{State: state.New(), Log: slog.New(slog.DiscardHandler)},
		Settings: func(ctx context.Context, f func(context.Context, Settings)) {
			f(ctx, Settings{Rules: jobfile.DefaultAlertRules(), Receivers: []notify.Named{{Name: "pager", Receiver: s}}})
		},
		Outages: OutageConfig{
			Path: s.path, Reported: new(atomic.Bool),
			Find:     func(context.Context) *alert.Outage { return outage },
			CaughtUp: func() bool { return outage == nil },
		},
	}
	if outage == nil {
		c.State = s.state
	}
	s.got = nil
	c.watchOutages(ctx)
	if !slices.Equal(s.got, want) {
		s.t.Errorf("notices = %q, want %q", s.got, want)
	}
}

var noLeader = &alert.Outage{Coordinator: "c1"}

func TestOutage_IsSilentAtFirstStart(t *testing.T) {
	simulateSurvivor(t, func(s *survivor) {
		s.runMinute(noLeader)
		s.runMinute(noLeader)
	})
}

func TestOutage_NotifiesOnceAcrossRestartsAndRetries(t *testing.T) {
	simulateSurvivor(t, func(s *survivor) {
		s.runMinute(nil)
		s.failures = 2
		s.runMinute(noLeader, alert.Fired)
		s.runMinute(noLeader)
		s.failures = 100
		s.runMinute(nil)
		s.failures = 0
		s.runMinute(nil, alert.Resolved)
		s.runMinute(nil)
		s.runMinute(noLeader, alert.Fired)
	})
}

func TestOutage_KeepsSilencesAcrossRestart(t *testing.T) {
	simulateSurvivor(t, func(s *survivor) {
		silence := wire.Silence{ID: "s", Rule: jobfile.WhenQuorumLost, Reason: "move", Until: time.Now().Add(150 * time.Second).UnixMilli()}
		s.applyCommand(wire.CmdPutSilence, wire.PutSilence{Silence: silence})
		s.runMinute(nil)
		s.runMinute(noLeader)
		s.runMinute(noLeader, alert.Fired)
	})
}

func TestOutage_KeepsStoredSettingsAcrossRestart(t *testing.T) {
	simulateSurvivor(t, func(s *survivor) {
		s.applyCommand(wire.CmdPutAlertSettings, wire.PutAlertSettings{Text: "alerts: {rules: [{name: a, when: drift}]}"})
		s.runMinute(nil)
		s.runMinute(noLeader)
	})
}

func TestOutage_NotifiesDespiteUnusableFile(t *testing.T) {
	simulateSurvivor(t, func(s *survivor) {
		if err := os.Mkdir(s.path, 0o700); err != nil {
			s.t.Fatal(err)
		}
		s.runMinute(noLeader, alert.Fired)
	})
}

func FuzzParseOutageRecord(f *testing.F) {
	for _, seed := range []string{`{`, `{"incidents":[null]}`, `{"incidents":[{"status":"firing"}],"silences":[null]}`, `{"incidents":[{}]}`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(_ *testing.T, text []byte) {
		record, _ := parseOutageRecord(text) // the record must be usable even after an error
		alert.Due(alert.DueInput{Open: record.Incidents, Silences: record.Silences, Receivers: []string{"pager"}})
	})
}
