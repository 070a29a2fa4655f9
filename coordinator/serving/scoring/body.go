package scoring

import (
	"bytes"
	"io"
	"net/http"
)

// trustedAfter is how many bytes of a body must arrive before ReadBody trusts Content-Length and allocates that much
// memory.
const trustedAfter = 1 << 20

// ReadBody reads a request's body. The error is an *http.MaxBytesError if the body is longer than MaxBody. A large body
// of known length is read into a preallocated buffer, because io.ReadAll would need more than twice the memory.
func ReadBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	body := http.MaxBytesReader(w, r.Body, MaxBody)
	if r.ContentLength <= trustedAfter {
		return io.ReadAll(body)
	}
	if r.ContentLength > MaxBody {
		_, err := io.Copy(io.Discard, body) // drain the body, because many clients read the response only after they have sent the whole request
		return nil, err
	}

	// Read the start before allocating, so that a false Content-Length alone cannot reserve much memory.
	start := make([]byte, trustedAfter)
	if _, err := io.ReadFull(body, start); err != nil {
		return nil, err
	}
	capacity := r.ContentLength + bytes.MinRead // with less spare room, ReadFrom would grow the buffer
	buffer := bytes.NewBuffer(make([]byte, 0, capacity))
	buffer.Write(start)
	_, err := buffer.ReadFrom(body)
	return buffer.Bytes(), err
}

// TrimBOM returns a body without the UTF-8 byte order mark that some programs write.
func TrimBOM(body []byte) []byte { return bytes.TrimPrefix(body, []byte("\uFEFF")) }
