package routes

import (
	"compress/gzip"
	"encoding/json"
	"net"
	"net/http"
	"strconv"
	"strings"

	"cohort/coordinator/wire"
)

// packedFrom is the length in bytes from which on an answer is worth packing.
const packedFrom = 64 << 10

// writePacked writes a value as writeAnswer does, but a long one after gzip where the client is on another
// machine and reads that. On loopback packing takes longer than it saves.
func writePacked(w http.ResponseWriter, r *http.Request, index uint64, out any) error {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	ip := net.ParseIP(host)
	if ip == nil || ip.IsLoopback() || !strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		return writeAnswer(w, index, out)
	}
	text, err := json.Marshal(out)
	if err != nil {
		return err
	}
	if len(text) < packedFrom {
		return writeAnswer(w, index, json.RawMessage(text))
	}
	setAnswerHeaders(w, index)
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

// setAnswerHeaders sets the headers of a JSON answer.
func setAnswerHeaders(w http.ResponseWriter, index uint64) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set(wire.HeaderIndex, strconv.FormatUint(index, 10))
}
