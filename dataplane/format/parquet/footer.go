package parquet

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"

	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/metadata"
	"github.com/apache/thrift/lib/go/thrift"
)

// readFooter reads the footer. The library panics if any column has a logical type that it does not know, such as
// VARIANT. In that case readFooter retries with the unknown types removed, so that the other columns can be read.
func (f *File) readFooter() error {
	open := func(o ...file.ReadOption) error {
		return recoverPanic(func() (err error) {
			f.meta, err = file.NewParquetReader(f.src.seeker(), o...)
			if err != nil {
				err = fmt.Errorf("%w: %w", errCorrupt, err)
			}
			return err
		})
	}
	err := open()
	if err == nil || f.src.err != nil {
		return err
	}
	return recoverPanic(func() error {
		known, ok := f.knownTypes()
		if !ok {
			return err
		}
		return open(file.WithMetadata(known))
	})
}

// knownTypes returns the footer with the logical types that the library does not know removed. It returns false if the
// footer has no such types or cannot be read.
//
//nolint:contextcheck // it decodes bytes in memory
func (f *File) knownTypes() (known *metadata.FileMetaData, ok bool) {
	var end [8]byte // the footer's length and Parquet's magic bytes
	if _, err := f.src.ReadAt(end[:], f.src.size-int64(len(end))); err != nil {
		return nil, false
	}
	data := make([]byte, min(int64(binary.LittleEndian.Uint32(end[:])), f.src.size))
	if _, err := f.src.ReadAt(data, f.src.size-int64(len(end)+len(data))); err != nil {
		return nil, false
	}
	footer := metadata.FileMetaData{}
	footer.FileMetaData = newOf(footer.FileMetaData)
	in := &thrift.TMemoryBuffer{Buffer: bytes.NewBuffer(data)}
	if err := footer.Read(context.Background(), thrift.NewTCompactProtocolConf(in, nil)); err != nil {
		return nil, false
	}
	for _, column := range footer.FileMetaData.Schema {
		if t := column.LogicalType; t != nil && t.CountSetFieldsLogicalType() == 0 {
			column.LogicalType = nil
			ok = true
		}
	}
	data, err := footer.Serialize(context.Background())
	if err != nil || !ok {
		return nil, false
	}
	known, err = metadata.NewFileMetaData(data, nil)
	return known, err == nil
}

// newOf returns a new value of the type that its argument points to. It is needed because the library does not export
// the type's name.
func newOf[T any](*T) *T { return new(T) }
