package table

import (
	"archive/zip"
	"bufio"
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"cohort/dataplane/atrest"
	"cohort/dataplane/lake"
)

// decodeStored decodes a format that is not read from start to end. The file is first copied to a temporary
// one. It is closed, and gone, when nothing refers to it any more: a column may be read again after all rows
// have been sent.
func (f *File) decodeStored(s *sender, in io.Reader, decode func(*sender, *spooled) error) error {
	copied, err := copyToTemp(in)
	if err != nil {
		return err
	}
	return decode(s, copied)
}

// decodeZip sends the rows of an Excel workbook, or of the files in an archive.
func (f *File) decodeZip(s *sender, c *spooled) error {
	all, err := zip.NewReader(c, c.size)
	if err != nil {
		return f.fault("the archive is corrupt (%v)", err)
	}
	if _, err := all.Open("[Content_Types].xml"); err == nil {
		return f.decodeExcel(s, c)
	}
	if f.packed {
		return f.fault("nested archives are not supported: unpack the outer archive first")
	}
	return f.decodeArchive(s, all)
}

// spooled is a copy of a file that can be read at any place. It is encrypted, since it has students.
type spooled struct {
	*atrest.Temp
	size int64
}

func copyToTemp(in io.Reader) (*spooled, error) {
	temp, err := atrest.CopyToTemp("", in)
	if err != nil {
		return nil, err
	}
	return &spooled{temp, temp.Size()}, nil
}

// decodeArchive sends the rows of all files in a zip archive, by name. Each is a file of its own:
// its name is the column $file.
func (f *File) decodeArchive(s *sender, all *zip.Reader) error {
	var files []*zip.File
	var left []string
	for _, z := range all.File {
		switch {
		case strings.HasSuffix(z.Name, "/"), strings.HasPrefix(z.Name, "__MACOSX/"), z.UncompressedSize64 == 0:
		case IsLog(z.Name):
			files = append(files, z)
		default:
			left = append(left, path.Base(z.Name))
		}
	}
	if len(files) == 0 {
		return f.fault("the archive contains no files")
	}
	slices.SortFunc(files, func(a, b *zip.File) int { return strings.Compare(a.Name, b.Name) })
	others := []string{}
	for _, z := range files {
		err := decodeEntry(s, f.entry(z, true), z)
		if errors.Is(err, errOther) {
			others = append(others, path.Base(z.Name))
			continue
		}
		if err != nil {
			return err
		}
	}
	if len(others) == len(files) {
		return decodeEntry(s, f.entry(files[0], false), files[0]) // its error says what it lacks
	}
	return s.sendForm(leftOut("file", append(others, left...)))
}

// errOther says that a file in an archive is no log.
var errOther = errors.New("the file has neither students nor answers")

// entry returns a file in an archive.
func (f *File) entry(z *zip.File, among bool) *File {
	part := *f
	part.Name, part.packed, part.among = f.Name+"/"+z.Name, true, among
	part.Open = func(context.Context) (io.ReadCloser, error) { return z.Open() }
	return &part
}

// checkOther returns errOther for a table in an archive that has neither students nor answers: texts about the data, and
// tables of questions, lie beside logs.
func (f *File) checkOther(header []string, names [NumFields]string) error {
	if !f.among || f.Plain || arePositions(names) {
		return nil
	}
	if f.header != nil {
		c := GuessColumns(header)
		names[FieldStudent], names[FieldCorrect] = c.Student, c.Correct.Column
		if _, wide := GuessWide(header); wide {
			return nil
		}
	}
	known := false
	for _, field := range []Field{FieldStudent, FieldCorrect} {
		for part := range strings.SplitSeq(names[field], " + ") {
			if known = known || part != ""; matchColumn(part, header) >= 0 {
				return nil
			}
		}
	}
	if known || f.header != nil {
		return errOther
	}
	return nil
}

// IsLog reports whether a file in a folder may be a log, by its name: it is neither hidden nor of a kind
// that lies beside logs.
func IsLog(name string) bool {
	base := path.Base(name)
	for _, prefix := range []string{".", "_", "~", "readme", "license", "licence"} {
		if strings.HasPrefix(strings.ToLower(base), prefix) {
			return false
		}
	}
	switch strings.ToLower(path.Ext(base)) {
	case ".md", ".pdf", ".html", ".htm", ".doc", ".docx", ".ppt", ".pptx", ".png", ".jpg", ".jpeg", ".gif", ".db", ".ini", ".crc",
		".py", ".r", ".ipynb", ".sql", ".sh", ".yaml", ".yml", ".xml":
		return false
	}
	return true
}

// decodeEntry sends the rows of a file in an archive.
func decodeEntry(s *sender, part *File, z *zip.File) error {
	rc, err := z.Open()
	if err != nil {
		return part.zipError(err)
	}
	defer rc.Close() //nolint:errcheck // read only
	in, err := unpack(bufio.NewReaderSize(lake.ContextReader(s.ctx, rc), readAhead))
	if err == nil {
		err = part.decodeFormat(s, in)
	}
	return part.zipError(part.readError(err))
}

func (f *File) zipError(err error) error {
	switch {
	case errors.Is(err, zip.ErrAlgorithm):
		return f.fault("the archive is encrypted or uses an unsupported compression method: save it as an ordinary zip file")
	case errors.Is(err, zip.ErrChecksum), errors.Is(err, zip.ErrFormat):
		return f.fault("the archive is corrupt (%v)", err)
	}
	return err
}
