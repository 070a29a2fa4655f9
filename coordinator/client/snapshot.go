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

// Snapshot is a snapshot of the cluster as it comes in. Its caller closes it.
type Snapshot struct {
	wire.SnapshotPoint
	Hashes []string  // of all blobs, ascending
	State  io.Reader // JSON lines
	io.Closer
}

// Snapshot begins a snapshot of the cluster as it is now.
func (c *Client) Snapshot(ctx context.Context) (*Snapshot, error) {
	r, err := c.send(ctx, call{method: http.MethodGet, path: "/v1/snapshot"}) //nolint:bodyclose // the caller closes what is returned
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

// NoteBackup tells the cluster of a backup that was saved whole.
func (c *Client) NoteBackup(ctx context.Context, b wire.Backup) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/snapshot/saved", b, nil)
	return err
}

// NoteIncompleteBackup tells the cluster of a backup that lacks blobs.
func (c *Client) NoteIncompleteBackup(ctx context.Context, b wire.Backup) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/snapshot/incomplete", b, nil)
	return err
}

// CheckRestore asks whether a snapshot may be restored here: the cluster must be empty.
func (c *Client) CheckRestore(ctx context.Context) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/snapshot/restore?check=true", nil, nil)
	return err
}

// Restore makes the state of an empty cluster that of a snapshot, whose blobs are there
// already. Its text has a hash and a size; open gives it anew for each try.
func (c *Client) Restore(ctx context.Context, index uint64, hash string, size int64, open func() (io.ReadCloser, error)) (r wire.RestoreReply, err error) {
	answer, err := c.send(ctx, call{
		method: http.MethodPost, path: fmt.Sprintf("/v1/snapshot/restore?index=%d&sha256=%s", index, escapePath(hash)), length: size,
		body: func() (io.Reader, error) { return open() },
	})
	if err != nil {
		return r, err
	}
	defer answer.Body.Close() //nolint:errcheck // read only
	if err := json.NewDecoder(answer.Body).Decode(&r); err != nil {
		return r, fmt.Errorf("restore: decode response: %w", err)
	}
	return r, nil
}
