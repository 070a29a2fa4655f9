package routes

import (
	"compress/gzip"
	"encoding/json"
	"net"
	"net/http"

	"cohort/coordinator/service/route"
)

// minCompressedBytes is the minimum response size, in bytes, that is worth compressing.
const minCompressedBytes = 64 << 10

// writeCompressed is like route.WriteJSON, but it compresses large responses for remote clients that accept gzip. On
// loopback, compression costs more time than it saves.
func writeCompressed(w http.ResponseWriter, r *http.Request, index uint64, out any) error {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	ip := net.ParseIP(host)
	if ip == nil || ip.IsLoopback() || !acceptsGzip(r) {
		return route.WriteJSON(w, index, out)
	}
	text, err := json.Marshal(out)
	if err != nil {
		return err
	}
	if len(text) < minCompressedBytes {
		return route.WriteJSON(w, index, json.RawMessage(text))
	}
	route.SetJSONHeaders(w, index)
	w.Header().Set("Content-Encoding", "gzip")
	w.Header().Set("Vary", "Accept-Encoding")
	packer, err := gzip.NewWriterLevel(w, gzip.BestSpeed)
	if err != nil {
		return err
	}
	if _, err := packer.Write(text); err != nil {
		return err
	}
	return packer.Close()
}
