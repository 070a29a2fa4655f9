package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"cohort/coordinator/service"
	"cohort/dataplane/atrest"
)

// CheckNewest returns an error if the newest readable snapshot may not have the latest data, so that the user must choose a
// snapshot. The error is a wire.Error with CodeConflict, unless the location cannot be read.
func CheckNewest(ctx context.Context, from Reader, newest *Manifest) error {
	encrypted, err := findNewestEncrypted(ctx, from)
	if err != nil {
		return err
	}
	if encrypted > newest.Name {
		return service.Conflict("the newest snapshot, %s, is encrypted, and its key is missing or wrong: pass the key with --key-file, "+
			"or choose an older snapshot with --snapshot, such as %s", encrypted, newest.Name)
	}
	ahead, err := findForeignAhead(ctx, from, newest)
	if err != nil || ahead == nil {
		return err
	}
	return service.Conflict("the newest snapshot, %s, does not continue another cluster's snapshot, %s: choose one with --snapshot NAME",
		newest.summarize(), ahead.summarize())
}

// summarize returns the snapshot's name, and the contents by which a user recognizes its cluster.
func (m *Manifest) summarize() string {
	return fmt.Sprintf("%s (jobs: %d, model versions: %d, attempts: %d)", m.Name, m.Contents.Jobs, m.Contents.Versions, m.Contents.Attempts)
}

// findNewestEncrypted returns the name of the newest snapshot that is encrypted with any key, or "" if there is none.
func findNewestEncrypted(ctx context.Context, from Reader) (newest string, err error) {
	err = from.List(ctx, encryptedPrefix, func(file string, _ int64) {
		_, file, _ = strings.Cut(file, "/")
		if name, ok := snapshotName(file); ok {
			newest = max(newest, name)
		}
	})
	return newest, err
}

// findForeignAhead returns the snapshot of another cluster with the highest Raft index, or nil if no such index exceeds that of
// newest. A restored or recovered cluster continues the index of its predecessor, whereas an empty replacement starts from 1.
func findForeignAhead(ctx context.Context, from Reader, newest *Manifest) (ahead *Manifest, err error) {
	names, err := List(ctx, from)
	if err != nil {
		return nil, err
	}
	highest := newest.Index
	for _, name := range slices.Backward(names) {
		m, err := Read(ctx, from, name)
		if isUnusable(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("compare the newest snapshot with the others, which --snapshot NAME skips: %w", err)
		}
		if m.Cluster != newest.Cluster && m.Index > highest {
			ahead = m
			highest = m.Index
		}
	}
	return ahead, nil
}

// findNewestOf returns the newest snapshot of a cluster, or nil if there is none. It also returns nil if a newer manifest is corrupt,
// because that manifest may be the cluster's own.
func findNewestOf(ctx context.Context, cluster, location string, keys atrest.Keys) (*Manifest, error) {
	from, err := Open(ctx, location, keys)
	if err != nil {
		return nil, err
	}
	defer from.Close() //nolint:errcheck // read only
	names, err := listReadable(ctx, from)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Backward(names) {
		m, err := Read(ctx, from, name)
		if isUnusable(err) {
			break
		}
		if err != nil || m.Cluster == cluster {
			return m, err
		}
	}
	return nil, nil
}

// isUnusable reports whether Read failed because the manifest is corrupt or has just been pruned.
func isUnusable(err error) bool { return errors.Is(err, ErrCorrupt) || errors.Is(err, fs.ErrNotExist) }
