package cuda

import (
	"errors"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"testing"
)

// Traffic counts the writes to the two pipes between a parent and its child.
type Traffic struct {
	Sends atomic.Int64 // writes to the request pipe
	Waits atomic.Int64 // replies, for each of which the parent has blocked
}

type countingWriter struct {
	io.Writer
	writes *atomic.Int64
}

func (w countingWriter) Write(b []byte) (int, error) {
	w.writes.Add(1)
	return w.Writer.Write(b)
}

// ThroughPipes returns a device that reaches d through the parent's and the child's code and through real pipes. The
// child is a goroutine, so that d can be any device. It ends with the test. Do not close the device.
func ThroughPipes(t *testing.T, d Device) (Device, *Traffic) {
	t.Helper()
	fromParent, toChild, requestErr := os.Pipe()
	fromChild, toParent, replyErr := os.Pipe()
	if err := errors.Join(requestErr, replyErr); err != nil {
		t.Fatal(err)
	}
	traffic := &Traffic{}
	child := server{device: d, staging: make([]byte, stagingBytes)}
	var serving sync.WaitGroup
	serving.Go(func() {
		if err := child.serve(fromParent, countingWriter{toParent, &traffic.Waits}); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(func() {
		_ = toChild.Close()
		serving.Wait()
		_ = errors.Join(fromParent.Close(), fromChild.Close(), toParent.Close())
	})
	requests := newRequestWriter(countingWriter{toChild, &traffic.Sends})
	return &process{requests: requests, replies: fromChild, staging: child.staging, limits: d.Limits()}, traffic
}
