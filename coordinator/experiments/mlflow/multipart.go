package mlflow

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"

	"cohort/coordinator/experiments/mlflow/artifact"
	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/dataplane/lake"
)

// A multipart upload has no state on the server. Each part's ETag lists the blobs that hold the part, and the client
// sends all ETags at the end. An upload therefore survives a leader change, and the parts of an aborted upload are
// garbage-collected like any unreferenced blob.

const (
	partsRoute = "/api/2.0/mlflow-artifacts/parts"
	maxParts   = 10_000
)

// multipart has the fields of all multipart upload calls.
type multipart struct {
	Name  string         `json:"path"` // path of the file on the client's machine
	Count integer        `json:"num_parts"`
	Parts []uploadedPart `json:"parts"`

	dir, origin, authorization string
}

type uploadedPart struct {
	Number integer `json:"part_number"`
	ETag   string  `json:"etag"`
}

func (q *multipart) readPath(r *http.Request) {
	scheme := "http"
	if r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https" {
		scheme = "https"
	}
	q.dir = r.PathValue("path")
	q.origin = scheme + "://" + r.Host
	q.authorization = r.Header.Get("Authorization")
}

// target returns the path of the artifact.
func (q *multipart) target() string {
	return strings.TrimPrefix(q.dir+"/"+path.Base(strings.ReplaceAll(q.Name, `\`, "/")), "/")
}

// createUpload tells the client to send its parts to the same coordinator, with the same token.
func (s *server) createUpload(_ context.Context, q *multipart) (any, error) {
	if _, err := s.checkWritable(q.target()); err != nil || q.Name == "" {
		return nil, cmp.Or(checkGiven("path", q.Name), err)
	}
	if q.Count < 1 || q.Count > maxParts {
		return nil, service.Invalid("Invalid value %d for parameter 'num_parts' supplied: it must be between 1 and %d", q.Count, maxParts)
	}
	headers := map[string]string{}
	credentials := make([]map[string]any, q.Count)
	if q.authorization != "" {
		headers["Authorization"] = q.authorization
	}
	for k := range credentials {
		credentials[k] = map[string]any{"url": q.origin + partsRoute, "part_number": k + 1, "headers": headers}
	}
	id, _ := newID()
	return map[string]any{"upload_id": id, "credentials": credentials}, nil
}

func (s *server) uploadPart(w http.ResponseWriter, r *http.Request) error {
	parts, err := artifact.Write(r.Context(), s.Blobs, requestBody{r.Body})
	if err != nil {
		return err
	}
	names := mapEach(parts, func(p artifact.Part) string { return fmt.Sprint(p.Hash, "-", p.Size) })
	w.Header().Set("ETag", `"`+strings.Join(names, ".")+`"`)
	return route.WriteJSON(w, 0, struct{}{})
}

func parseETag(etag string) (parts []artifact.Part, ok bool) {
	for name := range strings.FieldsFuncSeq(etag, func(r rune) bool { return r == '"' || r == '.' }) {
		hash, digits, _ := strings.Cut(name, "-")
		size, err := strconv.ParseInt(digits, 10, 64)
		if err != nil || size < 1 || size > artifact.PartSize || !lake.ValidHash(hash) {
			return nil, false
		}
		parts = append(parts, artifact.Part{Hash: hash, Size: size})
	}
	return parts, etag != ""
}

func (s *server) completeUpload(ctx context.Context, q *multipart) (any, error) {
	at, err := s.checkWritable(q.target())
	if err := cmp.Or(checkGiven("path", q.Name), err); err != nil {
		return nil, err
	}
	if len(q.Parts) == 0 {
		return nil, missingField("parts")
	}
	file := &tracking.File{Path: at}
	slices.SortFunc(q.Parts, func(a, b uploadedPart) int { return cmp.Compare(a.Number, b.Number) })
	for k, uploaded := range q.Parts {
		parts, ok := parseETag(uploaded.ETag)
		if !ok || uploaded.Number != integer(k+1) {
			return nil, service.Invalid("part %d is missing, or its etag differs from the one that its upload returned", k+1)
		}
		file.Parts = append(file.Parts, parts...)
	}
	if err := s.checkParts(ctx, file.Parts); err != nil {
		return nil, err
	}
	_, err = commitChange[any](ctx, s, tracking.Change{PutFile: file}, "")
	return struct{}{}, err
}

func abortUpload(context.Context, *multipart) (any, error) { return struct{}{}, nil }
