package history

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

// counted is a blob store that counts the reads of one blob.
type counted struct {
	lake.Blobs
	hash string
	read atomic.Int64
}

func (c *counted) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	if hash == c.hash {
		c.read.Add(1)
	}
	return c.Blobs.Get(ctx, hash)
}

// Concurrent lookups in one part share a single scan, and each lookup returns the answers of its own student.
func TestJoin_SharesOneScanAmongConcurrentLookups(t *testing.T) {
	t.Parallel()
	const key, part, students = "key", 3, 40
	blobs, m, events := &counted{Blobs: lake.NewMemory()}, mask.New([]byte(key)), lake.NewEvents()
	var ids []string
	for n := 0; len(ids) < students; n++ {
		id := fmt.Sprint("student ", n)
		if dataplane.StudentShard(m.Mask(id), dataplane.Parts) != part {
			continue
		}
		if ids = append(ids, id); len(ids)%4 == 0 {
			continue // this student is not in the dataset
		}
		for k := range 3 {
			if err := events.Add(dataplane.Event{Student: m.Mask(id), Time: int64(k), Skill: id}); err != nil {
				t.Fatal(err)
			}
		}
	}
	data, id, err := lake.WriteDataset(t.Context(), blobs, events, m.Fingerprint())
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(wire.ModelManifest{Dataset: id, MultiSkill: lake.Combine})
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := lake.Write(t.Context(), blobs, text)
	if err != nil {
		t.Fatal(err)
	}
	blobs.hash = data.Parts[part].Hash
	synctest.Test(t, func(t *testing.T) {
		s := New(Config{
			MaskKey: []byte(key), Blobs: blobs, Logger: slog.New(slog.DiscardHandler),
			Version: func(string, int) (*wire.ModelVersion, bool) { return &wire.ModelVersion{Manifest: manifest}, true },
		})
		s.queue.semaphore <- struct{}{} // simulates a running scan of another part
		var finding sync.WaitGroup
		for k, id := range ids {
			finding.Go(func() {
				p, err := s.Join(t.Context(), "m", 1, attempts.NoAnswers(id))
				if err != nil {
					t.Error(err)
					return
				}
				if want := min((k+1)%4, 1) * 3; len(p.head) != want || want > 0 && p.head[2].Skill != id {
					t.Errorf("%s has %+v, want %d answers", id, p.head, want)
				}
			})
		}
		synctest.Wait()
		if n := len(s.queue.waiting[partKey{readingKey{dataset: id, multiSkill: lake.Combine, zone: "UTC"}, part}]); n != students {
			t.Errorf("%d of %d students wait", n, students)
		}
		<-s.queue.semaphore
		finding.Wait()
	})
	if n := blobs.read.Load(); n != 1 {
		t.Errorf("the part was read %d times", n)
	}
}
