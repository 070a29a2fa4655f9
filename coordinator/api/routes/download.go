package routes

import (
	"compress/gzip"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"

	"cohort/dataplane/format/predictions"
)

// streamDownload responds with the file that write produces. If write fails, it aborts the response. content names the file in the log.
// The caller must have set Content-Type.
func (a *api) streamDownload(w http.ResponseWriter, r *http.Request, content string, write func(io.Writer) error) {
	if err := writeFramed(w, r, write); err != nil {
		a.Logger.Warn("a download was interrupted", "content", content, "error", err)
		panic(http.ErrAbortHandler) // so that the client notices that the response is incomplete
	}
}

// writeFramed wraps a response in gzip if the client accepts it. A proxy that uses HTTP/1.0 cannot tell a lost connection from the
// end of a response, but the client notices the missing gzip trailer.
func writeFramed(w http.ResponseWriter, r *http.Request, write func(io.Writer) error) error {
	w.Header().Add("Vary", "Accept-Encoding")
	if !acceptsGzip(r) {
		return write(w)
	}
	w.Header().Set("Content-Encoding", "gzip")
	framed, err := gzip.NewWriterLevel(w, chooseGzipLevel(w.Header().Get("Content-Type")))
	if err != nil {
		return err
	}
	if err := write(framed); err != nil {
		return err // without Close, which would mark the file as complete
	}
	return framed.Close()
}

// chooseGzipLevel returns the compression level for a download. Parquet files and stored predictions are already compressed,
// and need only the trailer.
func chooseGzipLevel(mediaType string) int {
	if mediaType == predictionFormats[predictions.CSV] || mediaType == predictionFormats[predictions.JSON] {
		return gzip.BestSpeed
	}
	return gzip.NoCompression
}

// acceptsGzip reports whether the header Accept-Encoding lists gzip with a weight other than 0 (RFC 9110, section 12.5.3).
func acceptsGzip(r *http.Request) bool {
	for entry := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		if coding, params, _ := mime.ParseMediaType(entry); coding == "gzip" {
			weight, err := strconv.ParseFloat(params["q"], 64)
			return err != nil || weight > 0
		}
	}
	return false
}
