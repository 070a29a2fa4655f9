package supervise

import (
	"errors"
	"io"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// The size of a command's terminal. Progress bars print nothing on a terminal without a size.
const (
	terminalRows    = 50
	terminalColumns = 160
)

// throughTerminal returns a pseudo-terminal whose output goes to w. Programs buffer their output to a terminal by line, as in a
// shell, whereas they lose a pipe's whole buffer at a timeout. The caller must call finish once the command has ended. On a
// system without pseudo-terminals, the result is w itself.
func throughTerminal(w io.Writer) (terminal io.Writer, finish func()) {
	master, slave, err := openTerminal()
	if err != nil {
		return w, func() {}
	}
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		_, _ = io.Copy(w, master) // ends with EIO when no process has the terminal open
	}()
	return slave, func() {
		_ = slave.Close()
		_ = master.SetReadDeadline(time.Now().Add(exitWait)) // a process may have escaped the supervisor
		<-copied
		_ = master.Close()
	}
}

// openTerminal opens a pseudo-terminal that passes output on unchanged.
func openTerminal() (master, slave *os.File, err error) {
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, nil, err
	}
	master = os.NewFile(uintptr(fd), "/dev/ptmx") //nolint:gosec // a descriptor is not negative
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	err = errors.Join(err, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0), unix.IoctlSetTermios(fd, unix.TCSETS, &unix.Termios{}))
	err = errors.Join(err, unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: terminalRows, Col: terminalColumns}))
	if err == nil {
		slave, err = os.OpenFile("/dev/pts/"+strconv.Itoa(number), os.O_WRONLY|unix.O_NOCTTY, 0)
	}
	if err != nil {
		return nil, nil, errors.Join(err, master.Close())
	}
	return master, slave, nil
}
