package wire_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/coordinator/wire"
)

// normalized replaces the nil lists that mean the same as empty lists.
func normalized(q wire.StepRequest) wire.StepRequest {
	q.Attempts, q.Ask = append([]wire.StepAttempt{}, q.Attempts...), append([]wire.Question{}, q.Ask...)
	q.Unfinished = append([]string(nil), q.Unfinished...)
	for k := range q.Ask {
		q.Ask[k].Skills = "" // a replica reads only the input skill
	}
	return q
}

// rapid.Make fills every field, so this test fails if a new field is missing from the binary form.
func TestParseStep_InvertsAppendStep(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := rapid.Make[wire.StepRequest]().Draw(t, "request")
		if rapid.Bool().Draw(t, "all masteries") {
			q.Masteries = nil
		}
		text := wire.AppendStep(nil, &q)
		got, err := wire.ParseStep(append(text, "a later field"...))
		if diff := cmp.Diff(normalized(q), got); diff != "" || err != nil {
			t.Fatalf("got error %v; request (-want +got):\n%s", err, diff)
		}
		if _, err := wire.ParseStep(text[:rapid.IntRange(0, len(text)-1).Draw(t, "cut")]); err == nil {
			t.Fatal("got no error for a truncated request")
		}
	})
}

func TestAppendStep_ReplacesInvalidBytesLikeJSON(t *testing.T) {
	q, want := wire.StepRequest{Ask: []wire.Question{{Skill: "a\xff\xfeé\xc3"}}}, wire.StepRequest{}
	text, err := json.Marshal(q)
	got, err2 := wire.ParseStep(wire.AppendStep(nil, &q))
	if err := errors.Join(err, err2, json.Unmarshal(text, &want)); err != nil || !cmp.Equal(want.Ask, got.Ask) {
		t.Errorf("got %q and error %v, want %q", got.Ask, err, want.Ask)
	}
}

func TestReadFrame_ChecksTheLength(t *testing.T) {
	var sent bytes.Buffer
	if err := wire.WriteFrame(&sent, 409, append(make([]byte, wire.FrameHeaderSize), "body"...)); err != nil {
		t.Fatal(err)
	}
	if status, body, err := wire.ReadFrame(bytes.NewReader(sent.Bytes()), 4); status != 409 || string(body) != "body" || err != nil {
		t.Errorf("got %d, %q and error %v, want 409 and the body", status, body, err)
	}
	if _, _, err := wire.ReadFrame(bytes.NewReader(sent.Bytes()), 3); !errors.Is(err, wire.ErrFrameTooLong) {
		t.Errorf("got %v for a long frame, want ErrFrameTooLong", err)
	}
	if _, _, err := wire.ReadFrame(bytes.NewReader(sent.Bytes()[:sent.Len()-1]), 4); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v for a truncated frame, want io.ErrUnexpectedEOF", err)
	}
}

func FuzzParseStep(f *testing.F) {
	f.Add(wire.AppendStep(nil, &wire.StepRequest{
		Student: "ann", From: 3, Attempts: []wire.StepAttempt{{Skill: "a", Elapsed: -1}}, Ask: []wire.Question{{Item: "q"}}, Masteries: []string{"a"},
	}))
	f.Add([]byte("\x00\x00\x00\x00\x00\x00\x00\x00\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"))
	f.Add([]byte("\x00\x00\x00\x01\x00\x00a"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if _, payload, err := wire.ReadFrame(bytes.NewReader(text), 1024); err == nil && !bytes.HasPrefix(text[wire.FrameHeaderSize:], payload) {
			t.Errorf("got the payload %q, want the bytes after the header", payload)
		}
		q, err := wire.ParseStep(text)
		if n := len(q.Attempts) + len(q.Ask) + len(q.Masteries); n > 2*len(text) {
			t.Errorf("got %d elements from %d bytes", n, len(text))
		}
		if _, again := wire.ParseStep(wire.AppendStep(nil, &q)); err == nil && again != nil {
			t.Errorf("got %v after encoding %+v again", again, q)
		}
	})
}
