package stream_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/stream"
)

const (
	scriptTask = "j/script/0"
	trainTask  = "j/train/0"
	studentRow = "7,grace-0815,q3,1"
)

// scriptFilter treats the tasks of stages named script as private.
type scriptFilter struct {
	onKeep func() // called once, while lines are archived
}

func (*scriptFilter) IsPrivate(task string) bool { return strings.Contains(task, "/script/") }

func (f *scriptFilter) KeepLines(lines []stream.LogEntry) []stream.LogEntry {
	if f.onKeep != nil {
		f.onKeep()
		f.onKeep = nil
	}
	return slices.DeleteFunc(lines, func(line stream.LogEntry) bool { return line.Text == studentRow })
}

// erasableLogs is a trio whose server c1 writes and erases logs.
type erasableLogs struct {
	*trio
	conn     *stream.Conn
	appender *stream.Appender
	filter   scriptFilter
}

func newErasableLogs(t *testing.T) *erasableLogs {
	t.Helper()
	l := &erasableLogs{trio: newTrio(t)}
	s := l.open("c1")
	l.settle()
	l.conn = connect(t, s)
	t.Cleanup(l.conn.Close)
	l.appender = stream.StartAppender(t.Context(), s, l.conn, discard())
	t.Cleanup(l.appender.Close)
	return l
}

func (l *erasableLogs) writeLines(task string, lines ...string) {
	job, _, _ := strings.Cut(task, "/")
	l.appender.Append(job, task, lines)
	l.appender.Settle(l.t.Context())
}

// eraseLogs erases the logs, and waits until all running servers report clean disks.
func (l *erasableLogs) eraseLogs(erasure uint64) {
	l.t.Helper()
	await(l.t, "the erasure", func() error { return l.servers["c1"].EraseLogs(l.t.Context(), l.conn, erasure, &l.filter) })
	for name, s := range l.servers {
		await(l.t, "a clean disk on "+name, func() error { return s.CheckLogsErased(l.t.Context(), l.conn, erasure) })
	}
}

func (l *erasableLogs) expectLog(job string, want ...string) {
	l.t.Helper()
	var got []string
	await(l.t, "a readable log", func() (err error) {
		got, _, err = texts(l.t.Context(), l.conn, job)
		return err
	})
	if diff := cmp.Diff(want, got); diff != "" {
		l.t.Errorf("log of %s (-want +got):\n%s", job, diff)
	}
}

func (l *erasableLogs) expectRowOn(want ...string) {
	l.t.Helper()
	if got := l.serversWith(studentRow); !slices.Equal(got, want) {
		l.t.Errorf("servers with the row = %v, want %v", got, want)
	}
}

func (l *erasableLogs) keepJobs(jobs ...string) {
	l.t.Helper()
	await(l.t, "the deletion", func() error { return l.conn.DeleteLogs(l.t.Context(), func() []string { return jobs }) })
}

func TestEraseLogs_KeepsOtherLinesInOrder(t *testing.T) {
	t.Parallel()
	l := newErasableLogs(t)
	var want []string
	for k := range 210 {
		want = append(want, fmt.Sprint(k, strings.Repeat("<", 1000))) // as JSON, these lines exceed one message
	}
	l.writeLines(trainTask, want...)
	l.writeLines(scriptTask, "header", studentRow)
	l.writeLines(trainTask, studentRow, "before")
	l.filter.onKeep = func() { l.writeLines(trainTask, "during") }
	l.eraseLogs(1)
	l.writeLines(trainTask, "between")
	l.eraseLogs(2)
	l.writeLines(scriptTask, "after")
	l.eraseLogs(2)
	l.expectLog("j", append(want, stream.ErasedLine, "before", "during", "between", "after")...)
	l.expectRowOn()
}

func TestEraseLogs_KeepsPositionOfReader(t *testing.T) {
	t.Parallel()
	l := newErasableLogs(t)
	l.writeLines(trainTask, "one", "two", "three")
	before, _, err := l.conn.ReadLog(t.Context(), "j", 0, 10, 0)
	if err != nil {
		t.Fatal(err)
	}
	l.eraseLogs(1)
	after, _, err := l.conn.ReadLog(t.Context(), "j", before[1].Seq, 1, 0)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(before[1:2], after); diff != "" {
		t.Errorf("page (-want +got):\n%s", diff)
	}
}

func TestEraseLogs_RemovesLinesThatWereAlreadyDeleted(t *testing.T) {
	t.Parallel()
	l := newErasableLogs(t)
	l.writeLines(trainTask, "one")
	l.writeLines("deleted/script/0", studentRow)
	l.writeLines("other/train/0", "two")
	l.keepJobs("j", "other")
	l.expectRowOn("c1")
	if err := l.servers["c1"].CheckLogsErased(t.Context(), l.conn, 1); err == nil {
		t.Error("CheckLogsErased before the erasure = nil, want an error")
	}
	l.eraseLogs(1)
	l.expectRowOn()

	l.keepJobs("j")
	l.expectLog("j", "one")
	l.expectLog("other")
}

func TestEraseLogs_CompletesInterruptedReplacement(t *testing.T) {
	t.Parallel()
	l := newErasableLogs(t)
	l.writeLines(trainTask, "one", "two")
	l.eraseLogs(1)
	if err := l.conn.DeleteLogStream(t.Context()); err != nil {
		t.Fatal(err)
	}
	l.eraseLogs(1)
	l.writeLines(trainTask, "three")
	l.expectLog("j", "one", "two", "three")
}

func TestAppendPrivate_DropsLinesThatMissedTheirErasure(t *testing.T) {
	t.Parallel()
	l := newErasableLogs(t)
	l.eraseLogs(5)
	l.appender.AppendPrivate("j", scriptTask, 4, []string{studentRow, studentRow})
	l.appender.AppendPrivate("j", scriptTask, 5, []string{"current"})
	l.appender.Settle(t.Context())
	l.expectLog("j", stream.ErasedLine, "current")
	l.expectRowOn()
}

func TestEraseLogs_CleansServerThatWasDown(t *testing.T) {
	t.Parallel()
	l := newErasableLogs(t)
	l.writeLines(trainTask, "alone")
	l.eraseLogs(1)
	l.writeLines(scriptTask, studentRow)
	l.open("c2")
	l.open("c3")
	l.settle()
	l.eraseLogs(1)
	l.expectLog("j", "alone", studentRow)
	await(t, "three copies", func() error {
		if got := l.serversWith(studentRow); len(got) < 3 {
			return fmt.Errorf("only %v have the row", got)
		}
		return nil
	})

	l.stop("c3")
	l.eraseLogs(2)
	l.expectRowOn("c3")
	l.writeLines(scriptTask, "later")
	l.open("c3")
	l.settle()
	l.eraseLogs(2)
	l.expectRowOn()
	l.expectLog("j", "alone", stream.ErasedLine, "later")
}
