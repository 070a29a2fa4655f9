package routes

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// blobHash returns the hash in a request's path.
func blobHash(r *http.Request) (string, error) {
	hash := r.PathValue("hash")
	if !lake.ValidHash(hash) {
		return "", &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("%q is not a SHA-256 hash in lower-case hexadecimal", hash)}
	}
	return hash, nil
}

// serveBlobs serves the blobs of a store below a path.
func (a *api) serveBlobs(path string, store lake.Blobs, handle func(string, handler)) {
	get := func(w http.ResponseWriter, r *http.Request) error { return a.getBlob(store, w, r) }
	handle("GET "+path+"/{hash}", get)
	handle("HEAD "+path+"/{hash}", get)
	handle("PUT "+path+"/{hash}", func(w http.ResponseWriter, r *http.Request) error { return putBlob(store, w, r) })
}

// handleOnHealthyDisk is handle for a route that writes to the disk. If this coordinator cannot, another one serves the request.
func (a *api) handleOnHealthyDisk(pattern string, h handler) {
	h = a.recordRequests(pattern, h)
	a.guard(pattern, func(w http.ResponseWriter, r *http.Request) error {
		if a.BlobProxy != nil && r.Header.Get(headerForwarded) == "" {
			if base := a.BlobProxy(r.Context(), r.ContentLength); base != "" {
				return a.forwardTo(r.Context(), base, w, r)
			}
		}
		return h(w, r)
	})
}

// blobPiece is how many bytes of a blob are sent at a time. Each piece costs several system calls, and wakes the receiver.
const blobPiece = 128 << 10

func (a *api) getBlob(store lake.Blobs, w http.ResponseWriter, r *http.Request) error {
	hash, err := blobHash(r)
	if err != nil {
		return err
	}
	if r.Method == http.MethodHead {
		has, err := store.Has(r.Context(), hash)
		if err == nil && !has {
			err = notFound("blob", hash)
		}
		return err
	}
	b, err := store.Get(r.Context(), hash)
	if err != nil {
		return err
	}
	defer b.Close() //nolint:errcheck // read only
	w.Header().Set("Content-Type", "application/octet-stream")
	_, err = io.CopyBuffer(struct{ io.Writer }{w}, b, make([]byte, blobPiece)) // the struct hides ReadFrom, which would ignore the buffer
	if errors.Is(err, lake.ErrCorrupt) {
		// All bytes were sent. Cutting the response off would look like a lost connection, which
		// clients retry for ever; so they check the hash of what they get.
		a.Logger.Error("a blob is corrupt", "hash", hash, "error", err)
		return nil
	}
	if err != nil {
		level := slog.LevelWarn
		if r.Context().Err() != nil { // the client has disconnected, as an import does after it has sampled a column
			level = slog.LevelDebug
		}
		a.Logger.Log(r.Context(), level, "a blob transfer was interrupted", "hash", hash, "error", err)
		panic(http.ErrAbortHandler) // so that the client notices that the blob is incomplete
	}
	return nil
}

func putBlob(store lake.Blobs, w http.ResponseWriter, r *http.Request) error {
	hash, err := blobHash(r)
	if err != nil {
		return err
	}
	got, size, err := store.Put(r.Context(), r.Body)
	if err != nil {
		return err
	}
	if got != hash {
		return &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("the uploaded content has the hash %s, not %s", got, hash)}
	}
	return writeAnswer(w, 0, map[string]any{"hash": got, "size": size})
}

// pageBlobs is the most hashes in a page of listCopies.
const pageBlobs = 1000

func (a *api) listCopies(w http.ResponseWriter, r *http.Request) error {
	page, err := a.Copies.List(r.URL.Query().Get("after"), pageBlobs)
	if err != nil {
		return err
	}
	return writeAnswer(w, 0, page)
}

func (a *api) digestCopies(w http.ResponseWriter, _ *http.Request) error {
	digests, err := a.Copies.Digests()
	if err != nil {
		return err
	}
	return writeAnswer(w, 0, digests)
}
