package coordinator

import (
	"context"
	"path/filepath"

	"cohort/coordinator/membership"
	"cohort/coordinator/ops/alert/watch"
	"cohort/coordinator/ops/keys"
)

// encryptOldFiles encrypts the small files of a data directory that was previously used without encryption. Raft's
// files are encrypted by consensus.Open, and the attempt index is rebuilt.
func (n *Node) encryptOldFiles() error {
	if n.cfg.DataDir == "" {
		return nil
	}
	for _, name := range []string{keys.KeyFile, membership.PeersFile, watch.OutageFile} {
		if err := n.cfg.Keys.Keys().EncryptFile(filepath.Join(n.cfg.DataDir, name)); err != nil {
			return err
		}
	}
	return nil
}

// encryptOldBlobs encrypts the blobs that were stored before encryption was enabled. It runs in the background.
func (n *Node) encryptOldBlobs(ctx context.Context) {
	own, ok := n.cfg.Own.(interface {
		EncryptAll(ctx context.Context) (int, error)
	})
	if !ok {
		return
	}
	count, err := own.EncryptAll(ctx)
	if err != nil && ctx.Err() == nil {
		n.core.Log.Warn("some blobs are not encrypted; restart the coordinator to retry", "error", err)
	}
	if count > 0 {
		n.core.Log.Info("blobs that were stored before encryption was enabled are now encrypted", "blobs", count)
	}
}
