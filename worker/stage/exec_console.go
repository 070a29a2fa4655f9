package stage

import (
	"fmt"
	"sync"
	"time"

	"cohort/coordinator/wire"
)

// Limits on the logging of a command's output. A command may print endlessly, so excess output is dropped instead of
// blocking the command or being kept in memory.
const (
	maxLine   = 2 << 10   // bytes per line; the rest is truncated
	burst     = 400       // burst size in lines
	perSecond = 100       // sustained rate in lines per second
	burstSize = 256 << 10 // burst size in bytes
	sizeRate  = 64 << 10  // sustained rate in bytes per second
	keptLines = 20        // the last keptLines lines are always logged, even above the rate limit
)

// console converts a command's output to log lines. It redacts secrets and limits the rate.
type console struct {
	secrets  [][]byte             // longest first
	emit     func(lines []string) // logs lines
	now      func() time.Time
	out, err *outputStream

	mu            sync.Mutex // guards the fields below, and the fields of out and err
	refilled      time.Time  // time of the last call to refill
	lineAllowance float64    // lines that may be logged now
	byteAllowance float64    // bytes that may be logged now
	omitted       int        // number of lines dropped since the last logged line
	omittedTail   []string   // the last dropped lines, at most keptLines
	pending       []string   // lines to log with the next flush
}

// newConsole returns a console that logs with emit. Each call of emit gets at least one line.
func newConsole(secrets [][]byte, emit func(lines []string)) *console {
	c := &console{secrets: secrets, emit: emit, now: time.Now, lineAllowance: burst, byteAllowance: burstSize}
	c.refilled = c.now()
	longest := 0
	if len(secrets) > 0 {
		longest = len(secrets[0])
	}
	firstRedraw := c.refilled.Add(redrawInterval)
	c.out = &outputStream{console: c, prefix: wire.StdoutPrefix, maxLine: maxLine + longest, nextRedraw: firstRedraw}
	c.err = &outputStream{console: c, prefix: wire.StderrPrefix, maxLine: maxLine + longest, nextRedraw: firstRedraw}
	return c
}

// refill raises the allowances in proportion to the elapsed time.
func (c *console) refill() {
	now := c.now()
	passed := now.Sub(c.refilled).Seconds()
	c.refilled = now
	c.lineAllowance = min(burst, c.lineAllowance+passed*perSecond)
	c.byteAllowance = min(burstSize, c.byteAllowance+passed*sizeRate)
}

// hasAllowance reports whether another line may be logged.
func (c *console) hasAllowance() bool { return c.lineAllowance >= 1 && c.byteAllowance >= maxLine }

// add queues a line for logging, or counts it as dropped if the allowance is used up.
func (c *console) add(line string) {
	if !c.hasAllowance() {
		c.omitted++
		c.omittedTail = append(c.omittedTail, line)
		if len(c.omittedTail) > keptLines {
			c.omittedTail = c.omittedTail[1:]
		}
		return
	}
	if c.omitted > 0 {
		c.pending = append(c.pending, fmt.Sprintf("(%d lines left out)", c.omitted))
		c.omitted = 0
		c.omittedTail = nil
	}
	c.lineAllowance--
	c.byteAllowance -= float64(len(line))
	c.pending = append(c.pending, line)
}

// flush logs the pending lines.
func (c *console) flush() {
	if len(c.pending) > 0 {
		c.emit(c.pending)
		c.pending = nil
	}
}

// close ends both streams, and logs the last dropped lines.
func (c *console) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, stream := range []*outputStream{c.out, c.err} {
		stream.endLine()
		stream.watchForStall()
	}
	if n := c.omitted - len(c.omittedTail); n > 0 {
		c.pending = append(c.pending, fmt.Sprintf("(%d lines left out)", n))
	}
	c.pending = append(c.pending, c.omittedTail...)
	c.flush()
}
