package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"cohort/coordinator/wire"
)

// Snapshot is a cluster snapshot that is being downloaded. The caller must close it.
type Snapshot struct {
	wire.SnapshotPoint
	Hashes []string  // hashes of all blobs, in ascending order
	State  io.Reader // JSON lines
	io.Closer
}

// Snapshot starts downloading a snapshot of the cluster's current state.
func (c *Client) Snapshot(ctx context.Context) (*Snapshot, error) {
	r, err := c.send(ctx, call{method: http.MethodGet, path: "/v1/snapshot"}) //nolint:bodyclose // the caller closes the body
	if err != nil {
		return nil, err
	}
	lines := bufio.NewReader(r.Body)
	s := &Snapshot{State: lines, Closer: r.Body}
	if err := s.readHead(lines); err != nil {
		return nil, errors.Join(fmt.Errorf("read snapshot: %w", err), r.Body.Close())
	}
	return s, nil
}

func (s *Snapshot) readHead(lines *bufio.Reader) error {
	text, err := lines.ReadBytes('\n')
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &s.SnapshotPoint); err != nil {
		return err
	}
	for range s.Blobs {
		hash, err := lines.ReadString('\n')
		if err != nil {
			return err
		}
		s.Hashes = append(s.Hashes, strings.TrimSuffix(hash, "\n"))
	}
	return nil
}

// NoteBackup tells the cluster that a complete backup was saved.
func (c *Client) NoteBackup(ctx context.Context, b wire.Backup) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/snapshot/saved", b, nil)
	return err
}

// NoteIncompleteBackup tells the cluster that a backup was saved with blobs missing.
func (c *Client) NoteIncompleteBackup(ctx context.Context, b wire.Backup) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/snapshot/incomplete", b, nil)
	return err
}

// CheckRestore returns an error unless a snapshot can be restored, which requires an empty cluster.
func (c *Client) CheckRestore(ctx context.Context) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/snapshot/restore?check=true", nil, nil)
	return err
}

// Restore installs a snapshot's state in an empty cluster. The snapshot's blobs must already be uploaded. open returns
// the serialized state, and is called again for each retry. hash and size describe that content.
func (c *Client) Restore(ctx context.Context, index uint64, hash string, size int64, open func() (io.ReadCloser, error)) (r wire.RestoreReply, err error) {
	resp, err := c.send(ctx, call{
		method: http.MethodPost, path: fmt.Sprintf("/v1/snapshot/restore?index=%d&sha256=%s", index, escapePath(hash)), length: size,
		body: func() (io.Reader, error) { return open() }, isSingleUse: true,
	})
	if err != nil {
		return r, err
	}
	defer resp.Body.Close() //nolint:errcheck // read only
	if err := json.NewDecoder(resp.Body).Decode(&r); err != nil {
		return r, fmt.Errorf("restore: decode response: %w", err)
	}
	return r, nil
}
