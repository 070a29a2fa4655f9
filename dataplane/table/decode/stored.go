package decode

import (
	"archive/zip"
	"cmp"
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/dirzip"
	"cohort/dataplane/table/listing"
	"cohort/dataplane/table/schema"
)

// decodeSpooled decodes a format that needs random access. It first copies the file to a temporary file. That file is
// closed and deleted only when it becomes unreachable, because a column may be reread after all rows have been sent.
func (f *File) decodeSpooled(s *sender, in io.Reader, decode func(*sender, *spooled) error) error {
	copied, err := copyToTemp(in)
	if err != nil {
		return err
	}
	err = decode(s, copied)
	return cmp.Or(copied.failure.get(), err)
}

// maxArchiveDepth permits one archive inside another, because the client uploads a directory as an archive.
const maxArchiveDepth = 2

// decodeZip sends the rows of an Excel workbook, or of the files in an archive.
func (f *File) decodeZip(s *sender, c *spooled) error {
	archive, err := zip.NewReader(c, c.size)
	if err != nil {
		return f.fault("the archive is corrupt (%v)", err)
	}
	if _, err := archive.Open("[Content_Types].xml"); err == nil { // every workbook has this entry
		return f.decodeExcel(s, c)
	}
	if f.depth == maxArchiveDepth {
		return f.fault("the archives are nested too deeply: unpack the outer archive first")
	}
	if s.search != nil {
		return f.searchArchive(s, archive)
	}
	if err := dirzip.CheckSize(archive); err != nil {
		return f.fault("%v", err)
	}
	return f.decodeArchive(s, archive)
}

// spooled is a temporary copy of a file that supports random access. It is encrypted, because it contains student data.
type spooled struct {
	*atrest.Temp
	size    int64
	failure readFailure
}

// ReadAt implements io.ReaderAt, and records a failure of the disk.
func (c *spooled) ReadAt(p []byte, offset int64) (int, error) {
	if offset < 0 || offset >= c.size { // only a corrupt file refers to such an offset
		return 0, io.EOF
	}
	n, err := c.Temp.ReadAt(p, offset)
	c.failure.record(err)
	return n, err
}

func copyToTemp(in io.Reader) (*spooled, error) {
	temp, err := atrest.CopyToTemp("", in)
	if err != nil {
		return nil, err
	}
	return &spooled{Temp: temp, size: temp.Size()}, nil
}

// decodeArchive sends the rows of the logs in a zip archive. Each entry is a separate file whose name is the value of
// $file.
func (f *File) decodeArchive(s *sender, archive *zip.Reader) error {
	entries := map[string]*zip.File{}
	selected, err := f.selectEntries(s.ctx, archive, entries)
	if err != nil {
		return err
	}
	if err := f.checkSingleFile(selected); err != nil {
		return err
	}
	if len(selected.Data) == 0 && f.member == nil {
		return NoFilesError(f.Name, "the archive contains no files to read", selected.Skipped)
	}

	dir := &Directory{}
	for _, skip := range selected.Skipped {
		dir.Skipped = append(dir.Skipped, listing.Skip{Name: f.Name + "/" + skip.Name, Cause: skip.Cause})
	}
	for _, name := range selected.Data {
		dir.Files = append(dir.Files, f.entry(entries[name]))
	}
	file := *f
	file.directory = dir
	return file.decodeDirectory(s)
}

// selectEntries selects the files to read from an archive. It also adds every entry to entries, keyed by its name in
// the selection.
func (f *File) selectEntries(ctx context.Context, archive *zip.Reader, entries map[string]*zip.File) (listing.Selection, error) {
	if f.Rules.Before(schema.ExportRules) {
		return selectEntriesByEarlierRules(archive, entries), nil
	}
	names := make([]string, len(archive.File))
	for k, z := range archive.File {
		name := strings.ReplaceAll(z.Name, `\`, "/")
		name = strings.TrimPrefix(name, "./")
		names[k] = strings.TrimLeft(name, "/")
	}
	root := listing.ArchiveRoot(names)
	l := listing.Listing{
		Root:  path.Join(f.Name, root),
		Rules: f.Rules,
		Open:  func(name string) (io.ReadCloser, error) { return f.entry(entries[name]).Open(ctx) },
	}

	var omitted []listing.Skip // see OmittedEntry
	for k, z := range archive.File {
		name := addEntry(entries, strings.TrimPrefix(names[k], root), z)
		l.Entries = append(l.Entries, listing.Entry{Name: name, Size: z.FileInfo().Size()})
		if cause, ok := strings.CutPrefix(z.Comment, omittedComment); ok && listing.Cause(cause).IsByName() {
			omitted = append(omitted, listing.Skip{Name: name, Cause: listing.Cause(cause)})
		}
	}
	selected, err := l.Select()
	selected.Skipped = append(selected.Skipped, omitted...)
	return selected, err
}

// selectEntriesByEarlierRules is selectEntries for the rules before schema.ExportRules. It selects the non-empty
// entries by name only, and reports no skipped files.
func selectEntriesByEarlierRules(archive *zip.Reader, entries map[string]*zip.File) (selected listing.Selection) {
	for _, z := range archive.File {
		name := addEntry(entries, z.Name, z)
		if z.UncompressedSize64 > 0 && listing.IsLogByEarlierRules(z.Name) {
			selected.Data = append(selected.Data, name)
		}
	}
	slices.Sort(selected.Data)
	return selected
}

// addEntry adds a file to entries, and returns its key. An archive may contain duplicate names, so the key is the name
// followed by as many spaces as make it unique.
func addEntry(entries map[string]*zip.File, name string, z *zip.File) string {
	for entries[name] != nil {
		name += " "
	}
	entries[name] = z
	return name
}

// omittedComment is the prefix of the zip comment on entries created by OmittedEntry.
const omittedComment = "cohort left out: "

// OmittedEntry returns an empty entry that stands for a skipped file in an archive. The file is then counted in the result
// of an import without being uploaded.
func OmittedEntry(s listing.Skip) *zip.FileHeader {
	return &zip.FileHeader{Name: s.Name, Comment: omittedComment + string(s.Cause)}
}

// entry returns the File for an entry of the archive f. The entry inherits the settings of f, but has no random access.
func (f *File) entry(z *zip.File) File {
	part := *f
	part.Name = f.Name + "/" + z.Name
	part.depth = f.depth + 1
	part.member = nil
	part.OpenParts = nil
	part.Open = func(context.Context) (io.ReadCloser, error) {
		rc, err := z.Open()
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return entryReader{rc, &part}, part.zipError(err)
	}
	return part
}

// entryReader reads a file in an archive.
type entryReader struct {
	io.ReadCloser
	file *File
}

func (r entryReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	return n, r.file.zipError(err)
}

// zipError converts an error from reading an entry into an input error. If the disk has failed, decodeSpooled replaces it.
func (f *File) zipError(err error) error {
	switch {
	case err == nil, errors.Is(err, io.EOF):
		return err
	case errors.Is(err, zip.ErrAlgorithm):
		return f.fault("the archive is encrypted or uses an unsupported compression method: save it as an ordinary zip file")
	}
	return f.fault("the archive is corrupt (%v)", err)
}
