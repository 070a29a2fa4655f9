package train

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dkt"
	"cohort/dkt/sequence"
	"cohort/worker/rounds"
	"cohort/worker/task"
	"cohort/worker/train/traintest"
)

// leader is a fake coordinator that forms rounds for members in this process.
type leader struct {
	*round
	updates []*task.Updates
	onLog   func(line string) // optional; set before the members start
	logs    strings.Builder
	mu      sync.Mutex // guards logs
}

func (l *leader) Write(text []byte) (int, error) {
	if l.onLog != nil {
		l.onLog(string(text))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.logs.Write(text)
}

func newLeader(t *testing.T, members int) *leader {
	l := &leader{round: newRound(t, members, traintest.NewStudents(80))}
	l.Round.Members = append([]wire.Member(nil), l.Round.Members...)
	for range members {
		l.updates = append(l.updates, task.NewUpdates(wire.Assignment{}))
	}
	return l
}

// formRound sends all members a round that consists of the given ranks.
func (l *leader) formRound(r wire.Round, ranks ...int) {
	r.Job, r.Stage = "job", "train"
	for _, k := range ranks {
		r.Members = append(r.Members, l.Round.Members[k])
	}
	for _, o := range l.updates {
		o.Receive(wire.Assignment{Round: &r})
	}
}

// train runs the task of the member with the given rank, until it finishes or is recalled.
func (l *leader) train(ctx context.Context, rank int, s wire.TrainSettings) (wire.TaskResult, error) {
	env, a := l.env(rank), l.assignment(rank, s)
	env.Updates, a.Round, a.Stage.Run = l.updates[rank], nil, jobfile.Elastic
	env.Logger = slog.New(slog.NewTextHandler(l, nil))
	return Train(ctx, env, a)
}

// countLogs returns how often the members have logged a text.
func (l *leader) countLogs(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.logs.String(), text)
}

// epochSaver is an observer that saves the state after each epoch.
type epochSaver struct {
	*round
	saved []wire.Checkpoint
}

func (*epochSaver) StepDone(dkt.StepReport, func() (*dkt.State, error)) {}

func (d *epochSaver) EpochDone(_ dkt.EpochReport, st *dkt.State) error {
	hash, err := putState(d.t.Context(), d.env(0), st, "job/train")
	d.saved = append(d.saved, wire.Checkpoint{Hash: hash, Epoch: st.Epoch, Step: st.Step})
	return err
}

// trainSavingEpochs trains the default job, and returns its saved states and the hash of its
// weights.
func trainSavingEpochs(t *testing.T) (*epochSaver, string) {
	t.Helper()
	d := &epochSaver{round: newRound(t, 1, traintest.NewStudents(80))}
	j, err := Open(t.Context(), d.env(0), d.assignment(0, traintest.Settings()))
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	st := dkt.NewState(j.config)
	data := dkt.Data{Train: j.data.Parts[sequence.Train], Valid: j.data.Parts[sequence.Valid]}
	if err := dkt.TrainNetwork(t.Context(), j.config, data, j.engine, dkt.Member{Size: 1}, dkt.Alone{}, st, d); err != nil {
		t.Fatal(err)
	}
	return d, st.BestHash
}

// If a checkpoint is unreadable, a member logs a warning and uses the previous checkpoint. If none is readable, it
// starts from scratch. The final weights are the same in every case.
func TestMember_FallsBackToPreviousCheckpointIfNewestIsCorrupt(t *testing.T) {
	t.Parallel()
	first, want := trainSavingEpochs(t)
	older, newer := first.saved[0], first.saved[1]
	for name, c := range map[string]struct {
		spoil    func(blobs map[string][]byte)
		warnings int
	}{
		"whole":   {func(map[string][]byte) {}, 0},
		"torn":    {func(b map[string][]byte) { b[newer.Hash] = b[newer.Hash][:1000] }, 2},
		"altered": {func(b map[string][]byte) { b[newer.Hash][len(b[newer.Hash])-9] ^= 1 }, 2},
		"gone":    {func(b map[string][]byte) { delete(b, newer.Hash) }, 2},
		"both":    {func(b map[string][]byte) { delete(b, newer.Hash); b[older.Hash] = nil }, 4},
	} {
		l := newLeader(t, 2)
		l.blobs.Content = map[string][]byte{}
		for hash, text := range first.blobs.Content {
			l.blobs.Content[hash] = append([]byte(nil), text...)
		}
		c.spoil(l.blobs.Content)
		l.formRound(wire.Round{Number: 8, Checkpoints: []wire.Checkpoint{newer, older}}, 0, 1)
		var wait sync.WaitGroup
		for rank := range 2 {
			wait.Go(func() {
				result, err := l.train(t.Context(), rank, traintest.Settings())
				if err != nil {
					t.Errorf("%s: %v", name, err)
				} else if got := decode(t, result).Weights; got != want {
					t.Errorf("%s: weights %s, want %s", name, got, want)
				}
			})
		}
		wait.Wait()
		if got := l.countLogs("using the previous checkpoint"); got != c.warnings {
			t.Errorf("%s: %d warnings, want %d", name, got, c.warnings)
		}
	}
}

// A recalled member leaves after a completed step. The last member to leave saves the state, and a new member resumes
// from that state.
func TestMember_LastRecalledMemberSavesState(t *testing.T) {
	t.Parallel()
	_, result := trainAlone(t, traintest.Settings())
	want := decode(t, result).Weights
	l, s := newLeader(t, 2), traintest.Settings()
	s.Train.Epochs = 100_000 // training must not finish before the recall
	l.formRound(wire.Round{Number: 8}, 0)
	ended := make(chan error, 1)
	l.onSave = func(wire.Checkpoint) { // called with the lock held
		if l.onSave = nil; l.countLogs("round begins") > 0 {
			empty := wire.Round{Job: "job", Stage: "train", Number: 9, Orderly: true}
			l.updates[0].Receive(wire.Assignment{Round: &empty, Task: wire.Task{Recalled: "somebody else needs it"}})
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	go func() {
		_, err := l.train(ctx, 0, s)
		ended <- err
	}()
	var recalled *rounds.RecalledError
	if err := <-ended; !errors.As(err, &recalled) || recalled.Reason != "somebody else needs it" || CauseOf(err) != wire.CauseDrain {
		t.Fatalf("it ended with %v", err)
	}
	last := l.checkpoints[len(l.checkpoints)-1]
	l.formRound(wire.Round{Number: 10, Checkpoints: []wire.Checkpoint{last}}, 1)
	if last.Epoch > 3 { // the default job has 3 epochs
		t.Logf("recalled in epoch %d: nothing is left to train", last.Epoch)
	}
	s.Train.Epochs = max(last.Epoch+1, 3)
	result, err := l.train(t.Context(), 1, s)
	if err != nil {
		t.Fatal(err)
	}
	if s.Train.Epochs == 3 && decode(t, result).Weights != want {
		t.Error("another hash")
	}
	if s.Train.Epochs > 3 {
		_, through := trainAlone(t, s)
		if got, want := decode(t, result).Weights, decode(t, through).Weights; got != want {
			t.Errorf("weights %s, of one that ran through %s", got, want)
		}
	}
}

// A member that is still receiving the state stays for the step that the others have started, even though a newer round
// is waiting.
func TestMember_FinishesStartedStepBeforeSwitchingRounds(t *testing.T) {
	t.Parallel()
	l := newLeader(t, 2)
	l.onLog = func(line string) {
		switch {
		case strings.Contains(line, "first step done") && strings.Contains(line, "epoch=1 step=1"):
			l.formRound(wire.Round{Number: 9, Orderly: true}, 0, 1)
		case strings.Contains(line, "round begins") && strings.Contains(line, "round=9 members=2 rank=0"):
			l.formRound(wire.Round{Number: 10, Orderly: true}, 0, 1)
		}
	}
	l.formRound(wire.Round{Number: 8}, 0)
	var wait sync.WaitGroup
	for rank := range 2 {
		wait.Go(func() {
			if _, err := l.train(t.Context(), rank, traintest.Settings()); err != nil {
				t.Error(err)
			}
		})
	}
	wait.Wait()
	if l.countLogs("round=10 members=2") == 0 {
		t.Error("the last round never began")
	}
	if l.countLogs("round is broken") > 0 || l.countLogs("steps_twice=1") > 0 {
		t.Errorf("a step was lost:\n%s", l.logs.String())
	}
}
