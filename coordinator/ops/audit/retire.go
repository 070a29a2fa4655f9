package audit

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/storage/archive"
	"cohort/dataplane/storage/durable"
)

// Rules say what becomes of full files of a trail.
type Rules struct {
	To   string        // folder, or URL of a bucket, that they are copied to; empty: nowhere
	Keep time.Duration // those whose last line is older are removed; 0: none is
}

// fullFile is a file that no line is added to any more.
type fullFile struct {
	file
	last *lastLine
}

// fullFiles lists the full files, oldest first. known has those of the last call, whose ends are not read again.
func (l *Log) fullFiles(known []fullFile) (all []fullFile, err error) {
	files, err := l.files()
	if err != nil {
		return nil, err
	}
	for _, f := range files[:max(0, len(files)-1)] {
		if k := slices.IndexFunc(known, func(o fullFile) bool { return o.file == f }); k >= 0 {
			all, known = append(all, known[k]), known[k+1:]
			continue
		}
		last, _, err := findLastLine(f.path)
		if err != nil || last == nil { // a damaged file stays: Verify names it
			return all, err
		}
		all = append(all, fullFile{f, last})
	}
	return all, nil
}

// copyName returns the name of a file's copy. Its hash tells the files of two trails apart that a coordinator has begun
// because its disk was lost.
func (f *fullFile) copyName(node string) string {
	return fmt.Sprintf("%s/%020d-%s.jsonl.gz", node, f.first, f.last.hash[:16])
}

// copyTo stores a compressed copy of a file.
func (f *fullFile) copyTo(ctx context.Context, store archive.Store, name string) error {
	from, err := os.Open(f.path)
	if err != nil {
		return err
	}
	defer from.Close() //nolint:errcheck // read only
	packed, w := io.Pipe()
	go func() {
		zip := gzip.NewWriter(w)
		_, err := io.Copy(zip, from)
		w.CloseWithError(errors.Join(err, zip.Close()))
	}()
	err = store.Put(ctx, name, packed)
	_ = packed.Close() // ends the goroutine if not all was read
	return err
}

// retire copies full files as the rules say, and removes the old ones. Before a file goes, the cluster learns which line
// was its last, so that the trail is known to begin after it.
func (s *Service) retire(ctx context.Context) error {
	if s.c.Rules == (Rules{}) {
		return nil
	}
	files, err := s.c.Trail.fullFiles(s.full)
	if s.full = files; err != nil || len(files) == 0 {
		return err
	}
	if err := s.copyFiles(ctx, files); err != nil {
		return err
	}
	if s.c.Rules.Keep == 0 || s.c.State.Read().Level() < wire.LevelSenders {
		return nil
	}
	now, err := s.c.TrueTime(ctx)
	if err != nil {
		return err
	}
	old := 0
	for old < len(files) && now.Earliest.Sub(time.UnixMilli(files[old].last.Time)) > s.c.Rules.Keep {
		old++
	}
	if old == 0 {
		return nil
	}
	last := files[old-1].last
	removed := &wire.AuditHead{Seq: last.Seq, Hash: last.hash, Time: time.Now().UnixMilli()}
	if err := s.c.PutHead(ctx, wire.PutAudit{Coordinator: s.c.ID, Cluster: s.c.Consensus.Cluster(), Removed: removed}); err != nil {
		return err
	}
	for _, f := range files[:old] {
		if err := os.Remove(f.path); err != nil {
			return err
		}
	}
	s.c.Log.Info("old audit trail files were removed", "files", old, "through", last.Seq)
	return durable.SyncFolder(s.c.Trail.Dir)
}

// copyFiles copies those files that were not copied yet.
func (s *Service) copyFiles(ctx context.Context, files []fullFile) error {
	newest := files[len(files)-1].copyName(s.c.ID)
	if s.c.Rules.To == "" || s.copied[newest] {
		return nil
	}
	store, err := archive.OpenStore(ctx, s.c.Rules.To)
	if err != nil {
		return err
	}
	defer store.Close() //nolint:errcheck // what was put is durable
	copied := map[string]bool{}
	if err := store.List(ctx, s.c.ID+"/", func(name string, _ int64) { copied[name] = true }); err != nil {
		return err
	}
	for _, f := range files {
		if name := f.copyName(s.c.ID); !copied[name] {
			if err := f.copyTo(ctx, store, name); err != nil {
				return fmt.Errorf("copy %s: %w", f.path, err)
			}
			copied[name] = true
		}
	}
	s.copied = copied
	return nil
}
