package diskwatch_test

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/diskwatch"
)

func check(t *testing.T, m *diskwatch.Monitor, when string, slow, faulty bool) {
	t.Helper()
	if m.IsSlow() != slow || (m.Fault() != nil) != faulty {
		t.Errorf("%s: IsSlow = %t and Fault = %v, want %t and a fault: %t", when, m.IsSlow(), m.Fault(), slow, faulty)
	}
}

func TestMonitor_ReportsAStalledWrite(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m, finish := diskwatch.New(5*time.Second), make(chan error)
		go m.Track("the log", func() error { return <-finish }) //nolint:errcheck // the error is nil
		<-time.After(900 * time.Millisecond)
		check(t, m, "after 0.9 s", false, false)
		<-time.After(4 * time.Second)
		check(t, m, "after 4.9 s", true, false)
		<-time.After(time.Second)
		check(t, m, "after 5.9 s", true, true)
		close(finish)
		synctest.Wait()
		check(t, m, "after the write", true, false)
		<-time.After(16 * time.Second)
		check(t, m, "much later", false, false)
	})
}

func TestMonitor_ReportsFailureUntilNextSuccessfulWriteToSameStore(t *testing.T) {
	t.Parallel()
	m := diskwatch.New(time.Hour)
	if err := m.Track("the log", func() error { return syscall.EIO }); !errors.Is(err, syscall.EIO) {
		t.Errorf("Track = %v, want EIO", err)
	}
	_ = m.Track("the probe", func() error { return nil })
	check(t, m, "after a write to another store", true, true)
	_ = m.Track("the log", func() error { return nil })
	check(t, m, "after a write to the same store", false, false)
}

func TestOpenProbe_LeavesNoFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p, err := diskwatch.OpenProbe(dir, filepath.Join(dir, "missing"))
	if err != nil {
		t.Fatal(err)
	}
	files, err := os.ReadDir(dir)
	if err := errors.Join(err, p.Write(), p.Close()); err != nil || len(files) > 0 {
		t.Errorf("the directory has %v, error %v; want no file and no error", files, err)
	}
	if p.Write() == nil {
		t.Error("Write succeeds after Close, so the probe has no file")
	}
}
