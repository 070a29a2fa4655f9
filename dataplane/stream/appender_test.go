package stream_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/dataplane/stream"
)

func TestAppender_BuffersDuringOutageAndDropsOldestLines(t *testing.T) {
	t.Parallel()
	s, err := stream.NewServer(stream.ServerConfig{Name: "c1", Dir: t.TempDir(), Logger: discard()})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	c := connect(t, s)
	defer c.Close()
	a := stream.StartAppender(t.Context(), s, c, discard())
	defer a.Close()
	const sent = 3000 // this many lines of 16 KiB overflow the appender's queue
	for k := range sent {
		a.Append("j", "j/train/0", []string{fmt.Sprintf("%d %s", k, strings.Repeat("x", 16<<10))})
	}
	if err := s.Follow(t.Context(), map[string]string{"c1": ""}); err != nil {
		t.Fatal(err)
	}
	a.Settle(t.Context())
	lines, _, err := texts(t.Context(), c, "j")
	if err != nil {
		t.Fatal(err)
	}
	var lost int
	if _, err := fmt.Sscanf(lines[0], "(%d lines left out)", &lost); err != nil || lost == 0 {
		t.Fatalf("the log begins with %.40q", lines[0])
	}
	if lost+len(lines)-1 != sent {
		t.Errorf("%d lines were left out, %d are there, %d were sent", lost, len(lines)-1, sent)
	}
	if first := fmt.Sprint(lost, " x"); !strings.HasPrefix(lines[1], first) {
		t.Errorf("the first line kept is %.40q, want %q", lines[1], first)
	}
}
