package worker

import (
	"context"
	"sync"
	"testing"

	"cohort/coordinator/wire"
)

// erasingLeader serves the erased students.
type erasingLeader struct {
	Coordinator
	digest    string
	students  []*wire.ForgottenStudent
	downloads int
}

func (l *erasingLeader) erase(student string) {
	salt := []byte("salt")
	l.students = append(l.students, &wire.ForgottenStudent{Salt: salt, ID: wire.HashStudent(salt, student)})
	l.digest += student
}

func (l *erasingLeader) ForgottenIfChanged(_ context.Context, digest string) (wire.ForgottenReply, error) {
	if digest == l.digest {
		return wire.ForgottenReply{Digest: l.digest}, nil
	}
	l.downloads++
	return wire.ForgottenReply{Digest: l.digest, Students: l.students}, nil
}

func TestErasedStudents_DownloadsTheListOncePerChange(t *testing.T) {
	t.Parallel()
	const parts = 16
	leader := &erasingLeader{}
	cache := NewErasedStudents()
	for _, student := range []string{"ada", "ben", "cy"} {
		leader.erase(student)
		leader.downloads = 0
		var readers sync.WaitGroup
		for range parts {
			readers.Go(func() {
				set, err := cache.loadCurrent(t.Context(), leader)
				if err != nil {
					t.Error(err)
				}
				if !set.Has(student) {
					t.Errorf("the set lacks %s, want the latest erasure", student)
				}
			})
		}
		readers.Wait()
		if leader.downloads != 1 {
			t.Errorf("after erasing %s: got %d downloads, want 1", student, leader.downloads)
		}
	}
}
