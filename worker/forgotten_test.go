package worker

import (
	"context"
	"sync"
	"testing"

	"cohort/coordinator/wire"
)

// erasingLeader serves the erased students. With an empty digest, it behaves like an older release.
type erasingLeader struct {
	Coordinator
	digest    string
	students  []*wire.ForgottenStudent
	downloads int
}

func (l *erasingLeader) erase(student, digest string) {
	salt := []byte("salt")
	l.students = append(l.students, &wire.ForgottenStudent{Salt: salt, ID: wire.HashStudent(salt, student)})
	l.digest = digest
}

func (l *erasingLeader) ForgottenIfChanged(_ context.Context, digest string) (wire.ForgottenReply, error) {
	if digest != "" && digest == l.digest {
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
	for _, step := range []struct {
		student, digest string
		wantDownloads   int
	}{
		{student: "ada", digest: "1", wantDownloads: 1},
		{student: "ben", digest: "2", wantDownloads: 1},
		{student: "cy", digest: "", wantDownloads: parts},
		{student: "dee", digest: "", wantDownloads: parts},
		{student: "eve", digest: "3", wantDownloads: 1},
	} {
		leader.erase(step.student, step.digest)
		leader.downloads = 0
		var readers sync.WaitGroup
		for range parts {
			readers.Go(func() {
				set, err := cache.loadCurrent(t.Context(), leader)
				if err != nil {
					t.Error(err)
				}
				if !set.Has(step.student) {
					t.Errorf("the set lacks %s, want the latest erasure", step.student)
				}
			})
		}
		readers.Wait()
		if leader.downloads != step.wantDownloads {
			t.Errorf("after erasing %s: got %d downloads, want %d", step.student, leader.downloads, step.wantDownloads)
		}
	}
}
