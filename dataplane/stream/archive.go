package stream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"cohort/dataplane"
)

// The archive is the stream that has the log lines which erasures have kept. Each message is a page of one job's lines. Its
// subject is archive.logs.JOB.SEQ, where SEQ is the sequence number that the page's last line had in the log stream.
const (
	streamArchive   = "ARCHIVE"
	archivePrefix   = "archive."
	archiveSubjects = archivePrefix + ">"
	pageBytes       = 128 << 10 // JSON can make a text six times as long, and a page must fit into a message
)

// archiveConfig returns the configuration of the archive. logSize is the maximum size of the log stream.
func archiveConfig(replicas int, logSize int64) jetstream.StreamConfig {
	return jetstream.StreamConfig{
		Name: streamArchive, Subjects: []string{archiveSubjects}, Replicas: replicas, MaxBytes: logSize, MaxAge: logAge,
	}
}

// jobPatternOf returns the pattern that matches a subject and the same job's other subjects in that stream.
func jobPatternOf(subject string) string { return subject[:strings.LastIndexByte(subject, '.')] + ".*" }

// pageSubject returns the subject of a page. jobPattern is a result of dataplane.JobLogSubject.
func pageSubject(jobPattern string, last uint64) string {
	return archivePrefix + strings.TrimSuffix(jobPattern, "*") + strconv.FormatUint(last, 10)
}

// listPages returns the sequence number of the last line of each of a job's pages, in ascending order.
func (c *Conn) listPages(ctx context.Context, jobPattern string) (ends []uint64, err error) {
	held, err := c.countMessages(ctx, streamArchive, archivePrefix+jobPattern)
	if err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil, err
	}
	for subject := range held {
		last, err := strconv.ParseUint(subject[strings.LastIndexByte(subject, '.')+1:], 10, 64)
		if err != nil {
			return nil, fmt.Errorf("page %s: %w", subject, err)
		}
		ends = append(ends, last)
	}
	slices.Sort(ends)
	return ends, nil
}

// writePages appends a job's lines to the archive. The lines must be in order.
func (c *Conn) writePages(ctx context.Context, jobPattern string, lines []LogEntry) error {
	first, size := 0, 0
	for k, line := range lines {
		size += len(line.Task) + len(line.Text) + lineBytes
		if size < pageBytes && k < len(lines)-1 {
			continue
		}
		page, err := json.Marshal(lines[first : k+1])
		if err != nil {
			return err
		}
		if err := c.publish(ctx, &nats.Msg{Subject: pageSubject(jobPattern, line.Seq), Data: page}); err != nil {
			return err
		}
		first = k + 1
		size = 0
	}
	return nil
}

// readArchive returns up to limit archived lines of a job, starting at sequence number from. It omits expired lines.
func (c *Conn) readArchive(ctx context.Context, job string, from uint64, limit int) (lines []LogEntry, err error) {
	pattern := dataplane.JobLogSubject(job)
	ends, err := c.listPages(ctx, pattern)
	if err != nil {
		return nil, err
	}
	oldest := time.Now().Add(-logAge).UnixMilli()
	first, _ := slices.BinarySearch(ends, from)
	for _, last := range ends[first:] {
		page, err := c.readPage(ctx, pageSubject(pattern, last))
		if err != nil {
			return nil, err
		}
		page = slices.DeleteFunc(page, func(line LogEntry) bool { return line.Seq < from || line.Time < oldest })
		lines = append(lines, page...)
		if len(lines) >= limit {
			return lines[:limit], nil
		}
		from = last + 1 // pages overlap if two leaders have written them
	}
	return lines, nil
}

// readPage returns the lines of a page, or no lines if the page has been deleted.
func (c *Conn) readPage(ctx context.Context, subject string) (lines []LogEntry, err error) {
	archive, err := c.js.Stream(ctx, streamArchive)
	if err != nil {
		return nil, err
	}
	m, err := archive.GetLastMsgForSubject(ctx, subject)
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(m.Data, &lines); err != nil {
		return nil, fmt.Errorf("page %s: %w", subject, err)
	}
	return lines, nil
}
