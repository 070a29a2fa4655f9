package node

import (
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
)

// JetStream stores the key of each encrypted stream in streamKeyFile, which has at least minStreamKeySize bytes.
const (
	streamKeyFile    = "meta.key"
	minStreamKeySize = 64
)

// removeUnreadableStreams removes the streams under dir whose key file is truncated, so that the stream server creates
// them again. Their content cannot be decrypted, and JetStream panics or fails when it reads such a key. Streams hold
// only job logs and copies of shards.
func removeUnreadableStreams(dir string, log *slog.Logger) error {
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.Name() != streamKeyFile {
			return nil //nolint:nilerr // the stream server reports the directories that it needs but cannot read
		}
		info, err := e.Info()
		if err != nil || info.Size() >= minStreamKeySize {
			return err
		}
		log.Warn("the key of a stream is truncated, so the stream is removed; job logs may be lost", "file", path)
		if err := os.RemoveAll(filepath.Dir(path)); err != nil {
			return err
		}
		return fs.SkipDir
	})
	if err != nil {
		return fmt.Errorf("check the keys of the streams: %w", err)
	}
	return nil
}
