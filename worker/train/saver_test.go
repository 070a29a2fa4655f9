package train

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/wire"
	"cohort/dkt"
	"cohort/kernels"
	"cohort/worker/task"
	"cohort/worker/train/traintest"
)

// slowStore is a blob store that delays each Put.
type slowStore struct {
	traintest.Blobs
	takes time.Duration
}

func (s *slowStore) Put(ctx context.Context, r io.Reader) (string, int64, error) {
	select {
	case <-time.After(s.takes):
	case <-ctx.Done():
		return "", 0, ctx.Err()
	}
	return s.Blobs.Put(ctx, r)
}

func TestSaver_SpendsAtMostFivePercentOfTimeSaving(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		takes time.Duration
		want  []int // which of the 25 epochs (3.1 s each) are saved; finish flushes the last epoch
	}{
		{time.Millisecond, []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25}},
		{time.Second, []int{1, 7, 13, 20, 25}},
		{15 * time.Second, []int{1}}, // the saver then pauses for a minute, and its final save takes longer than saveWait
	} {
		synctest.Test(t, func(t *testing.T) {
			var saved []int
			begin := time.Now()
			env := task.Env{
				Blobs: &slowStore{takes: c.takes}, Logger: slog.New(slog.DiscardHandler),
				Checkpoint: func(_ context.Context, c wire.Checkpoint) error {
					saved = append(saved, c.Epoch)
					return nil
				},
			}
			s := newSaver(t.Context(), env, "job/train")
			st := dkt.NewState(dkt.Config{Shape: kernels.Shape{Skills: 1, Embed: 1, Hidden: 1, Layers: 1}})
			epochs := time.NewTicker(3100 * time.Millisecond)
			defer epochs.Stop()
			for st.Epoch = 1; st.Epoch < 25; st.Epoch++ {
				s.enqueue(st, 1)
				<-epochs.C
			}
			s.enqueue(st, 1)
			at := time.Since(begin)
			s.finish(true)
			if !slices.Equal(saved, c.want) {
				t.Errorf("a save takes %v: saved %v, want %v", c.takes, saved, c.want)
			}
			if took := time.Since(begin) - at; took > saveWait {
				t.Errorf("the last save was waited for during %v", took)
			}
		})
	}
}

// absentStore is a blob store that is unreachable until a given time.
type absentStore struct {
	traintest.Blobs
	until time.Time
}

func (a *absentStore) Put(ctx context.Context, r io.Reader) (string, int64, error) {
	away := max(0, time.Until(a.until))
	<-time.After(away)
	AddWait(ctx, away)
	return a.Blobs.Put(ctx, r)
}

func TestSaver_CoordinatorOutageDoesNotDelayNextSave(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const outage = 10 * time.Minute
		begin := time.Now()
		var saved []time.Duration
		env := task.Env{
			Blobs: &absentStore{until: begin.Add(outage)}, Logger: slog.New(slog.DiscardHandler),
			Checkpoint: func(context.Context, wire.Checkpoint) error {
				if len(saved) == 0 {
					<-time.After(time.Minute) // the lease is renewed a minute later
				}
				saved = append(saved, time.Since(begin))
				return nil
			},
		}
		s := newSaver(t.Context(), env, "job/train")
		st := dkt.NewState(dkt.Config{Shape: kernels.Shape{Skills: 1, Embed: 1, Hidden: 1, Layers: 1}})
		s.enqueue(st, 1)
		synctest.Wait()
		s.enqueue(st, 1) // another epoch ends during the outage
		<-time.After(outage + 2*time.Minute)
		s.finish(false)
		if want := []time.Duration{outage + time.Minute, outage + time.Minute}; !slices.Equal(saved, want) {
			t.Errorf("saved after %v, want %v", saved, want)
		}
	})
}

// BenchmarkOffer measures how long a checkpoint delays training, which is the time to copy the state. The model is
// sized for ASSISTments 2009.
func BenchmarkOffer(b *testing.B) {
	env := task.Env{Blobs: &slowStore{}, Logger: slog.New(slog.DiscardHandler), Checkpoint: func(context.Context, wire.Checkpoint) error { return nil }}
	s := newSaver(b.Context(), env, "job/train")
	defer s.finish(false)
	st := dkt.NewState(dkt.Config{Shape: kernels.Shape{Skills: 124, Embed: 200, Hidden: 200, Layers: 1}})
	for b.Loop() {
		s.enqueue(st, 1)
	}
}
