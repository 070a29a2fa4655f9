package team

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"slices"
)

// call is a leader's request for a pass. Without a Pass, it says that the leader's work has ended.
type call struct {
	ID    callID
	Pass  string
	Costs []int64

	request request
	done    chan struct{} // closed when the leader has all results
}

// callID identifies a call within a stage. Only one member can become the leader in a round.
type callID struct {
	Since  uint64 // see Leader.since
	Number int
}

// chunkBytes is the maximum size of the pieces in which a request is sent.
const chunkBytes = 1 << 20

// sendRequest sends a call to the other members, as a stream that ends with an empty chunk.
func (t *Team) sendRequest(ctx context.Context, c *call) error {
	if t.size == 1 {
		return nil
	}
	chunks := &chunkWriter{send: func(chunk []byte) error {
		_, err := t.broadcast(ctx, t.rank, chunk)
		return err
	}}
	w := bufio.NewWriterSize(chunks, chunkBytes)
	err := writeJSON(w, c)
	if err == nil && c.request != nil {
		err = c.request.write(w)
	}
	if err == nil {
		err = w.Flush()
	}
	if err != nil {
		return cmp.Or(chunks.err, err)
	}
	return chunks.send(nil)
}

// receiveRequest waits for the leader's next call. The caller must close its request, if it has one.
func (t *Team) receiveRequest(ctx context.Context, leader int, passes []Server) (*call, error) {
	chunks := &chunkReader{receive: func() ([]byte, error) { return t.broadcast(ctx, leader, nil) }}
	c := &call{}
	err := c.read(chunks, passes)
	if err == nil {
		_, err = io.Copy(io.Discard, chunks)
	}
	if err == nil {
		return c, nil
	}
	if c.request != nil {
		c.request.close()
	}
	return nil, cmp.Or(chunks.err, fmt.Errorf("read the request of another worker: %w", err))
}

func (c *call) read(r io.Reader, passes []Server) error {
	if err := readJSON(r, c); err != nil || c.Pass == "" {
		return err
	}
	k := slices.IndexFunc(passes, func(p Server) bool { return p.name() == c.Pass })
	if k < 0 {
		return fmt.Errorf("the pass %q is unknown", c.Pass)
	}
	c.request = passes[k].newRequest()
	return c.request.read(r)
}

// writeJSON writes a value with its length, so that readJSON reads nothing beyond it.
func writeJSON(w io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	size := binary.LittleEndian.AppendUint32(nil, uint32(len(text)))
	_, err = w.Write(append(size, text...))
	return err
}

func readJSON(r io.Reader, v any) error {
	var size uint32
	if err := binary.Read(r, binary.LittleEndian, &size); err != nil {
		return err
	}
	text, err := io.ReadAll(io.LimitReader(r, int64(size)))
	if err != nil {
		return err
	}
	return json.Unmarshal(text, v)
}

// chunkWriter sends a stream in chunks that are not empty.
type chunkWriter struct {
	send func(chunk []byte) error
	err  error // of send; an encoder may not wrap it, but the rounds must recognise a lost member
}

func (w *chunkWriter) Write(p []byte) (int, error) {
	for chunk := range slices.Chunk(p, chunkBytes) {
		if w.err = w.send(chunk); w.err != nil {
			return 0, w.err
		}
	}
	return len(p), nil
}

// chunkReader reads the stream of a chunkWriter.
type chunkReader struct {
	receive func() ([]byte, error)
	unread  []byte
	ended   bool
	err     error // see chunkWriter.err
}

func (r *chunkReader) Read(p []byte) (int, error) {
	if len(r.unread) == 0 && !r.ended && r.err == nil {
		r.unread, r.err = r.receive()
		r.ended = len(r.unread) == 0
	}
	if r.ended {
		return 0, cmp.Or(r.err, io.EOF)
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}
