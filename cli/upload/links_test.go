package upload

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/cli/session"
)

// fullStore already has every file.
type fullStore struct{}

func (fullStore) Has(context.Context, string) (bool, error) { return true, nil }

func (fullStore) PutHashed(context.Context, string, int64, io.ReadSeeker) error { return errRejected }

func TestUpload_NamesOutsideLinksBeforeItSendsThem(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		links    []string
		isStored bool
		want     string
	}{
		"no link":        {},
		"omitted links":  {links: []string{".env", "__pycache__"}},
		"already stored": {links: []string{"a"}, isStored: true},
		"one link":       {links: []string{"a"}, want: "1 link out of the directory: a -> LOG"},
		"three links":    {links: []string{"a", "b", "c"}, want: "3 links out of the directory: a -> LOG, b -> LOG, c -> LOG"},
		"four links":     {links: []string{"a", "b", "c", "d"}, want: "4 links out of the directory: a -> LOG, b -> LOG, c -> LOG, ..."},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, log := directoryWithLinks(t, c.links)
			var printed strings.Builder
			var to store = rejectingStore(func() error {
				printed.WriteString("\nsent ")
				return nil
			})
			if c.isStored {
				to = fullStore{}
			}

			_, err := upload(t.Context(), &session.Session{Err: &session.Sink{W: &printed}}, to, dir, false)

			if err != nil && !errors.Is(err, errRejected) {
				t.Fatal(err)
			}
			beforeSending, _, _ := strings.Cut(printed.String(), "\nsent ")
			_, warning, _ := strings.Cut(beforeSending, " follows ")
			got, _, _ := strings.Cut(strings.ReplaceAll(warning, log, "LOG"), "\n")
			if got != c.want {
				t.Errorf("the warning in %q ends with %q, want %q", &printed, got, c.want)
			}
		})
	}
}

// directoryWithLinks returns a directory with a script and with links, and the file elsewhere to which they all lead.
func directoryWithLinks(t *testing.T, links []string) (dir, target string) {
	t.Helper()
	elsewhere, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	dir = t.TempDir()
	target = filepath.Join(elsewhere, "log.csv")
	err = errors.Join(os.WriteFile(target, nil, 0o600), os.WriteFile(filepath.Join(dir, "fit.py"), nil, 0o600))
	for _, link := range links {
		err = errors.Join(err, os.Symlink(target, filepath.Join(dir, link)))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir, target
}
