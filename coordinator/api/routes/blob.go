package routes

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"

	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

func (a *api) blobRoutes() []route.Route {
	const users = route.Researchers | route.Worker | route.Coordinator
	get, put := a.blobHandlers(a.Blobs)
	all := []route.Route{
		route.Anywhere("GET /v1/blobs/{hash}", users, route.Raw(nil, route.Octets, get), "Download a blob").With(route.ReadsStudents | route.NeedsDisk),
		route.Anywhere("HEAD /v1/blobs/{hash}", users, route.Raw(nil, nil, get), "Check whether a blob exists").With(route.NeedsDisk),
		route.Anywhere("PUT /v1/blobs/{hash}", users, put, "Upload a blob under the SHA-256 hash of its content").With(route.Large | route.NeedsDisk),
	}
	if a.Copies == nil {
		return all
	}
	get, put = a.blobHandlers(a.Copies)
	return append(all,
		route.Anywhere("GET /v1/copies", route.Coordinator, route.NoBody(a.listCopies),
			"List the blobs stored on this coordinator", route.Param("after", "", "Pagination: the last hash of the previous page.")),
		route.Anywhere("GET /v1/copies-digests", route.Coordinator, route.NoBody(a.digestCopies),
			"Get a digest of this coordinator's blobs for each two-digit hash prefix"),
		route.Anywhere("GET /v1/copies/{hash}", route.Coordinator, route.Raw(nil, route.Octets, get), "Download a blob from this coordinator's own storage"),
		route.Anywhere("HEAD /v1/copies/{hash}", route.Coordinator, route.Raw(nil, nil, get), "Check whether this coordinator stores a blob"),
		route.Anywhere("PUT /v1/copies/{hash}", route.Coordinator, put, "Store a blob on this coordinator only").With(route.Large),
	)
}

func (a *api) blobHandlers(store lake.Blobs) (get route.Func, put route.Handler) {
	get = func(w http.ResponseWriter, r *http.Request) error { return a.getBlob(store, w, r) }
	return get, route.Raw(route.Octets, route.AnyJSON, func(w http.ResponseWriter, r *http.Request) error { return putBlob(store, w, r) })
}

// onHealthyDisk returns a handler that calls h, or forwards the request if this coordinator cannot write to its disk.
func (a *api) onHealthyDisk(h route.Func) route.Func {
	return func(w http.ResponseWriter, r *http.Request) error {
		if r.Header.Get(headerForwarded) == "" {
			if base := a.Local.BlobProxy(r.Context(), r.ContentLength); base != "" {
				return a.forwardTo(r.Context(), base, w, r)
			}
		}
		return h(w, r)
	}
}

// blobHash returns the hash in a request's path.
func blobHash(r *http.Request) (string, error) {
	hash := r.PathValue("hash")
	if !lake.ValidHash(hash) {
		return "", &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("%q is not a SHA-256 hash in lower-case hexadecimal", hash)}
	}
	return hash, nil
}

// blobBufferBytes is the buffer size for sending a blob, in bytes. Each write costs several system calls and wakes the
// receiver.
const blobBufferBytes = 128 << 10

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
	_, err = io.CopyBuffer(struct{ io.Writer }{w}, b, make([]byte, blobBufferBytes)) // the struct hides ReadFrom, which would ignore the buffer
	if errors.Is(err, lake.ErrCorrupt) {
		// All bytes were already sent. Aborting the response would look like a lost connection, which clients retry
		// forever. Instead, clients detect the corruption by checking the hash.
		a.Logger.Error("a blob is corrupt", "hash", hash, "error", err)
		return nil
	}
	if err != nil {
		level := slog.LevelWarn
		if r.Context().Err() != nil { // the client has disconnected, which is normal for an import stage that only samples the file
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
	return route.WriteJSON(w, 0, map[string]any{"hash": got, "size": size})
}

// maxBlobsPerPage is the maximum number of hashes that listCopies returns per page.
const maxBlobsPerPage = 1000

func (a *api) listCopies(r *http.Request) ([]string, error) {
	return a.Copies.List(r.URL.Query().Get("after"), maxBlobsPerPage)
}

func (a *api) digestCopies(*http.Request) (map[string]string, error) { return a.Copies.Digests() }
