package chaos

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// A sealed segment of the attempt log is deleted on all three coordinators. An alert must fire even though no request
// arrives, "snapshot save" must fail, and pruning must keep the last good backup. "operator verify" then restores the
// segment from that backup.
func TestLostSegment_IsNoticedAndRestoredFromTheLastGoodBackup(t *testing.T) {
	needProcesses(t)
	s := newSiteOf(t, binary(t), Layout{Coordinators: 3})
	s.awaitVoters()
	if _, err := s.API.SendAttempts(s.ctx, "", "ann", []wire.Attempt{{ID: "1", Skill: "area", Correct: true}}); err != nil {
		t.Fatal(err)
	}
	segments, err := s.API.SealAttempts(s.ctx, 0)
	if err != nil || len(segments) != 1 {
		t.Fatalf("got segments %v, %v, want one", segments, err)
	}
	hash, place := segments[0].Hash, filepath.Join(t.TempDir(), "backups")+"/"
	path := func(id string) string { return filepath.Join(s.Dir, id, "blobs", hash[:2], hash) }
	everywhere := func() bool {
		return !slices.ContainsFunc(s.IDs(), func(id string) bool {
			content, _ := os.ReadFile(path(id))
			return lake.Hash(content) != hash
		})
	}
	s.poll("three copies", everywhere)
	good := strings.TrimSpace(s.do("operator", "snapshot", "save", "-q", place))

	for _, id := range s.IDs() {
		if err := os.Remove(path(id)); err != nil {
			t.Fatal(err)
		}
	}
	deleted := time.Now()
	s.poll("the alert in a log", func() bool { // read the log files, because an API request could itself trigger the alert
		return slices.ContainsFunc(s.IDs(), func(id string) bool {
			text, _ := os.ReadFile(s.LogFile(id))
			return strings.Contains(string(text), jobfile.WhenBlobLost)
		})
	})
	t.Logf("the alert fired after %v", time.Since(deleted).Round(time.Second))
	s.awaitAlerts(true, jobfile.WhenBlobLost)

	if text := s.refused(1, "operator", "snapshot", "save", place); !strings.Contains(text, hash) {
		t.Errorf("save does not name blob %s: %s", hash, text)
	}
	s.awaitAlerts(true, jobfile.WhenBackupLate)
	if out, err := s.Run(s.ctx, "operator", "snapshot", "inspect", place); err == nil || !strings.Contains(out, "incomplete") {
		t.Errorf("inspect: got %q, %v, want an incomplete snapshot", out, err)
	}

	names, _ := s.Run(s.ctx, "operator", "snapshot", "list", "-q", place)
	incomplete := strings.TrimSpace(strings.TrimPrefix(names, good))

	backdate(t, place, 30*24*time.Hour)
	for _, args := range [][]string{{"prune", "--keep", "24h"}, {"inspect", "--snapshot", good}} {
		if _, err := s.Run(s.ctx, slices.Concat([]string{"operator", "snapshot"}, args, []string{place})...); err != nil {
			t.Fatal(err)
		}
	}

	s.refused(1, "operator", "verify")
	var verified struct{ Restored, Lost []wire.LostBlob }
	if err := json.Unmarshal([]byte(s.do("operator", "verify", "--from", place, "-o", "json")), &verified); err != nil {
		t.Fatal(err)
	}
	if len(verified.Restored) != 1 || verified.Restored[0].Hash != hash || len(verified.Lost) != 0 || !everywhere() {
		t.Errorf("verify: got %+v, want %s restored on all coordinators", verified, hash)
	}
	s.do("operator", "snapshot", "save", place)
	s.awaitAlerts(false, jobfile.WhenBlobLost, jobfile.WhenBackupLate)

	s.loseAll()
	if err := s.Start("c1"); err != nil {
		t.Fatal(err)
	}
	s.refused(1, "operator", "snapshot", "restore", "--snapshot", incomplete, place)
	s.do("operator", "snapshot", "restore", "--snapshot", incomplete, "--allow-incomplete", place)
	s.refused(1, "operator", "verify")
	s.do("operator", "verify", "--from", place)
}

// awaitAlerts waits until each rule has an open incident or, if open is false, until it has none.
func (s *site) awaitAlerts(open bool, rules ...string) {
	s.t.Helper()
	for _, rule := range rules {
		s.pollCommand("a change of the alert "+rule, func() bool {
			return strings.Contains(s.do("alert", "list", "-o", "json"), `"`+rule+`"`) == open
		})
	}
}

// backdate moves the modification time of every file under dir back by the same duration.
func backdate(t *testing.T, dir string, by time.Duration) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		return os.Chtimes(path, time.Time{}, info.ModTime().Add(-by))
	})
	if err != nil {
		t.Fatal(err)
	}
}
