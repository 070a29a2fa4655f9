package serve_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
	"cohort/worker/serve"
)

func openStream(t *testing.T, r *serve.Replica) io.ReadWriter {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+r.Addr()+"/v1/step", nil)
	noError(t, err)
	req.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {wire.StepProtocol}}
	reply, err := http.DefaultTransport.RoundTrip(req)
	noError(t, err)
	t.Cleanup(func() { _ = reply.Body.Close() })
	conn, ok := reply.Body.(io.ReadWriter)
	if !ok {
		t.Fatalf("got status %d, want 101", reply.StatusCode)
	}
	return conn
}

func exchange(t *testing.T, conn io.ReadWriter, payload []byte) (status int, body string) {
	t.Helper()
	noError(t, wire.WriteFrame(conn, 0, append(make([]byte, wire.FrameHeaderSize), payload...)))
	status, text, err := wire.ReadFrame(conn, 1<<20)
	noError(t, err)
	return status, string(text)
}

func TestStream_RespondsLikePost(t *testing.T) {
	k := storeModel(t, unchanged)
	streamed, posted := startReplica(t, k.config(t)), startReplica(t, k.config(t))
	conn, one := openStream(t, streamed), []wire.StepAttempt{{Skill: "7", Correct: true}}
	for _, c := range []struct {
		q    wire.StepRequest
		want int
	}{
		{wire.StepRequest{Student: "a", Attempts: one}, http.StatusOK},
		{wire.StepRequest{Student: "b", From: 1, Attempts: one}, http.StatusConflict},
		{wire.StepRequest{Attempts: one}, http.StatusBadRequest},
		{wire.StepRequest{Student: "a", From: 1, Attempts: one, Ask: []wire.Question{{Skill: "7"}}, Recall: 1}, http.StatusOK},
	} {
		want, _, err := sendStep(posted, c.q)
		noError(t, err)
		if status, body := exchange(t, conn, wire.AppendStep(nil, &c.q)); status != c.want || body != want.body {
			t.Errorf("%+v: got %d %s, want %d %s", c.q, status, body, c.want, want.body)
		}
	}
	metrics, err := sendRequest(http.MethodGet, "http://"+streamed.Addr()+"/metrics", "", "")
	if want := `code="200",model="m",path="/v1/step",version="3"} 2`; err != nil || !strings.Contains(metrics.body, want) {
		t.Errorf("got error %v and the metrics %s, want %s", err, metrics.body, want)
	}
}

func TestStream_AcceptsLongSteps(t *testing.T) {
	conn := openStream(t, startReplica(t, storeModel(t, unchanged).config(t)))
	payload := make([]byte, wire.MaxLongStep) // a replica ignores the bytes after the last field
	copy(payload, wire.AppendStep(nil, &wire.StepRequest{Student: "a"}))
	if status, body := exchange(t, conn, payload); status != http.StatusOK {
		t.Errorf("got %d %s, want 200", status, body)
	}
}

func TestStream_RejectsBadSteps(t *testing.T) {
	r := startReplica(t, storeModel(t, unchanged).config(t))
	conn := openStream(t, r)
	tooMany := wire.AppendStep(nil, &wire.StepRequest{Student: "a", Ask: make([]wire.Question, scoring.MaxSequences+1)})
	for _, payload := range [][]byte{nil, tooMany[:20], tooMany} {
		if status, body := exchange(t, conn, payload); status != http.StatusBadRequest {
			t.Errorf("%d bytes: got %d %.100s, want 400", len(payload), status, body)
		}
	}
	if a, err := sendRequest(http.MethodGet, "http://"+r.Addr()+"/v1/step", "", ""); err != nil || a.status != http.StatusMethodNotAllowed {
		t.Errorf("got %+v and error %v without an upgrade, want 405", a, err)
	}
}

// Close fails if it must wait for an idle stream.
func TestClose_EndsIdleStreams(t *testing.T) {
	r := startReplica(t, storeModel(t, unchanged).config(t))
	conn := openStream(t, r)
	exchange(t, conn, wire.AppendStep(nil, &wire.StepRequest{Student: "a"}))
	noError(t, r.Close())
	if _, _, err := wire.ReadFrame(conn, 0); err == nil {
		t.Error("got a frame, want a closed stream")
	}
}
