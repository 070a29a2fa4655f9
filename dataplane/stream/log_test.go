package stream_test

import (
	"testing"

	"cohort/dataplane/stream"
)

func TestReadLog_SaysThatFirstLinesAreLost(t *testing.T) {
	t.Parallel()
	s, err := stream.NewServer(stream.ServerConfig{Name: "c1", Dir: t.TempDir(), Logger: discard()})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Follow(t.Context(), map[string]string{"c1": ""}); err != nil {
		t.Fatal(err)
	}
	c := connect(t, s)
	defer c.Close()
	if err := c.LimitLogLines(t.Context(), 3); err != nil {
		t.Fatal(err)
	}
	a := stream.StartAppender(t.Context(), s, c, discard())
	defer a.Close()

	a.Append("j", "j/short/0", []string{"a", "b"})
	a.Append("j", "j/long/0", []string{"1", "2", "3", "4", "5"})

	holds(t, c, "j", []string{"a", "b", "(earlier lines left out: the log keeps the last 3 lines of a task)", "4", "5"})
}
