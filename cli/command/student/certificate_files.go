package student

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/coordinator/wire"
)

// certificatesPerReport is the number of students between two progress messages.
const certificatesPerReport = 1_000

// certificateFile is an element of the JSON output of "student certificate --file".
type certificateFile struct {
	Student string `json:"student"`
	File    string `json:"file,omitempty"`
	Error   string `json:"error,omitempty"` // why the student has no certificate
}

// writeCertificates writes the available certificates of the students in --file into the directory --to.
func (p *program) writeCertificates(c *cli.Context) error {
	dir := c.String("to")
	if dir == "" || dir == "-" {
		return exitcode.Usagef("--file requires --to DIRECTORY")
	}
	ids, err := p.readStudentList(c)
	if err != nil {
		return err
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil { // the file names reveal the IDs
		return fmt.Errorf("--to: %w", err)
	}
	files := make([]certificateFile, len(ids))
	var missing missingCertificates
	for k, id := range ids {
		if k > 0 && k%certificatesPerReport == 0 {
			p.reportStudents("requested the certificates of", k, len(ids))
		}
		signed, err := api.Erasure(c.Context, id)
		if missing.addStudent(id, err) {
			files[k] = certificateFile{Student: id, Error: err.Error()}
			continue
		}
		if err != nil {
			return fmt.Errorf("get the certificate of student %q: %w", id, err)
		}
		files[k] = certificateFile{Student: id, File: filepath.Join(dir, certificateFileName(id))}
		if err := saveCertificate(signed, files[k].File); err != nil {
			return err
		}
	}
	p.Inform("wrote %s to %s", humanize.Plural(len(ids)-len(missing.pending)-len(missing.unrequested), "certificate"), dir)
	if p.Format == "json" {
		if err := p.PrintJSON(files); err != nil {
			return err
		}
	}
	return missing.asError()
}

// missingCertificates lists the students without a certificate.
type missingCertificates struct {
	unrequested, pending []string
	reason               string // why the last pending student has no certificate
}

// addStudent adds a student if err means that there is no certificate, and reports whether it did.
func (m *missingCertificates) addStudent(id string, err error) bool {
	refusal, ok := errors.AsType[*wire.Error](err)
	switch {
	case ok && refusal.Code == wire.CodeNotFound:
		m.unrequested = append(m.unrequested, id)
	case ok && refusal.Code == wire.CodeConflict:
		m.pending = append(m.pending, id)
		m.reason = fmt.Sprintf("for %q, %s", id, refusal.Message)
	default:
		return false
	}
	return true
}

// asError returns nil if no certificate is missing. An unrequested erasure comes first, because waiting does not help.
func (m *missingCertificates) asError() error {
	switch {
	case len(m.unrequested) > 0:
		return &exitcode.Error{
			Code: exitcode.NotFound,
			Text: fmt.Sprintf(`no erasure was requested for %s: request it with "cohort student forget"`,
				quoteFirstNames(m.unrequested)),
		}
	case len(m.pending) > 0:
		return &exitcode.Error{Code: exitcode.Conflict, Text: fmt.Sprintf("repeat the command later for %s; %s",
			humanize.Plural(len(m.pending), "missing certificate"), m.reason)}
	}
	return nil
}

var (
	portableStudentID  = regexp.MustCompile(`^[a-z0-9@._-]{1,64}$`)
	unportableInIDName = regexp.MustCompile(`[^A-Za-z0-9@._-]+`)
)

// certificateFileName returns a name that is valid and distinct on all file systems, including those that ignore case. The prefix
// rules out hidden files, and the device names of Windows.
func certificateFileName(id string) string {
	if portableStudentID.MatchString(id) {
		return "student-" + id + ".json"
	}
	sum := sha256.Sum256([]byte(id))
	return fmt.Sprintf("student-%.64s+%x.json", unportableInIDName.ReplaceAllString(id, "_"), sum[:8])
}
