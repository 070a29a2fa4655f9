package stage

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

// collectingConsole returns a console that appends the lines of its standard output to lines.
func collectingConsole(lines *[]string) *console {
	return newConsole([][]byte{[]byte("s3cr3t")}, func(logged []string) {
		for _, line := range logged {
			*lines = append(*lines, strings.TrimPrefix(line, wire.StdoutPrefix))
		}
	})
}

func TestConsole_LogsWhatATerminalShows(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		output string
		want   []string
	}{
		"colours":             {"\x1b[1;31mred\x1b(B\x1b[m text\n", []string{"red text"}},
		"title and link":      {"\x1b]0;title\aa \x1b]8;;http://x\x1b\\link\x1b]8;;\x1b\\\n", []string{"a link"}},
		"unfinished sequence": {"a\x1b]0;title\nb\n", []string{"a", "b"}},
		"coloured secret":     {"s3c\x1b[0mr3t\n", []string{"***"}},
		"CRLF":                {"a\r\nb\r\n", []string{"a", "b"}},
		"return first":        {"\r1\r2\r3\nend\n", []string{"3", "end"}},
		"return last":         {"1\r2\r3\r", []string{"3"}},
		"cleared by spaces":   {"\rbar\r   \repoch\n", []string{"epoch"}},
		"cleared by sequence": {"bar\r\x1b[K\nbar\x1b[2K\nkept\x1b[K\n", []string{"kept"}},
		"nested bars":         {"\router\n\rinner 1\x1b[A\n\rinner 2\x1b[A\repoch\n", []string{"outer", "epoch"}},
		"many redraws":        {strings.Repeat("\rbatch", 2*burst) + "\nepoch\n", []string{"batch", "epoch"}},
	} {
		for _, size := range []int{1, len(c.output)} {
			t.Run(fmt.Sprint(name, "/writes of ", size), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var got []string
					console := collectingConsole(&got)
					for k := 0; k < len(c.output); k += size {
						fmt.Fprint(console.out, c.output[k:k+size])
					}
					console.close()
					if diff := cmp.Diff(c.want, got); diff != "" {
						t.Errorf("lines (-want +got):\n%s", diff)
					}
				})
			})
		}
	}
}

func TestConsole_LogsARedrawnLineEveryTenSeconds(t *testing.T) {
	t.Parallel()
	var got []string
	c := collectingConsole(&got)
	now := c.refilled
	c.now = func() time.Time { return now }
	for second := range 25 {
		fmt.Fprintf(c.out, "%d\r", second)
		now = now.Add(time.Second)
	}
	now = now.Add(time.Minute)
	fmt.Fprint(c.out, "done\r\n")
	if diff := cmp.Diff([]string{"10", "20", "done"}, got); diff != "" {
		t.Errorf("lines (-want +got):\n%s", diff)
	}
}

func TestConsole_LogsAProgressBarThatHasStalled(t *testing.T) {
	t.Parallel()
	for _, output := range []string{"1\r2\r", "\r1\r2"} {
		synctest.Test(t, func(t *testing.T) {
			var got []string
			c := collectingConsole(&got)
			fmt.Fprint(c.out, output)
			<-time.After(3 * redrawInterval)
			c.mu.Lock()
			if diff := cmp.Diff([]string{"2"}, got); diff != "" {
				t.Errorf("%q: lines (-want +got):\n%s", output, diff)
			}
			c.mu.Unlock()
			fmt.Fprint(c.out, "\r3")
			c.close()
			if diff := cmp.Diff([]string{"2", "3"}, got); diff != "" {
				t.Errorf("%q: lines at the end (-want +got):\n%s", output, diff)
			}
		})
	}
}
