package client_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"cohort/coordinator/client"
)

// expectDownloads serves a body as a complete response, as a proxy does after it has lost an HTTP/1.0 connection, and reads it as each
// kind of download.
func expectDownloads(t *testing.T, encoding string, body []byte, want error) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Encoding", encoding)
		w.Header().Set("Transfer-Encoding", "chunked")
		_, _ = w.Write(body) // the client reports a failure
	}))
	defer server.Close()
	api := client.New([]string{server.URL}, client.Options{})
	defer api.Close()
	for name, open := range map[string]func() (io.ReadCloser, error){
		"answers":     func() (io.ReadCloser, error) { return api.ExportAnswers(t.Context(), "j", "csv", false) },
		"features":    func() (io.ReadCloser, error) { return api.ExportFeatures(t.Context(), "j", "users", "csv") },
		"scores":      func() (io.ReadCloser, error) { return api.Scores(t.Context(), "j", "csv") },
		"predictions": func() (io.ReadCloser, error) { return api.Predictions(t.Context(), "j") },
	} {
		file, err := open()
		if err == nil {
			_, err = io.ReadAll(file)
			err = errors.Join(err, file.Close())
		}
		if !errors.Is(err, want) {
			t.Errorf("%s of %d bytes: error = %v, want %v", name, len(body), err, want)
		}
	}
}

func TestDownload_DetectsEveryTruncation(t *testing.T) {
	t.Parallel()
	text := []byte("student\nann\n")
	var whole bytes.Buffer
	framed := gzip.NewWriter(&whole)
	_, _ = framed.Write(text) // Close returns the error
	if err := framed.Close(); err != nil {
		t.Fatal(err)
	}
	expectDownloads(t, "", text, nil) // from a proxy that decompresses
	expectDownloads(t, "gzip", whole.Bytes(), nil)
	for size := range whole.Len() {
		expectDownloads(t, "gzip", whole.Bytes()[:size], io.ErrUnexpectedEOF)
	}
}
